package addcmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/cmdline/locations"
	"github.com/dapple-catalogue/dapple/internal/files/filetree"
)

// renamesInAdvice is the maximum number of renames that a run suggests.
const renamesInAdvice = 10

// renames collects the missing and the new files of a run, to find those that the user has renamed.
type renames struct {
	mu sync.Mutex
	// missing has each missing file under two keys: with its base name, and without.
	missing map[contentKey]*file
	// added has the keys of the new files' DIDs.
	added keys
}

// contentKey finds a file by its MD5, which every file has once dapple add has read it.
type contentKey struct{ md5, base string }

func keyOfDID(did client.DIDName) key { return keyOf(did.Scope + ":" + did.Name) }

func (n *renames) addMissing(f *file) {
	if f.Bytes == 0 || f.MD5 == "" { // empty files are equal by chance
		return
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.missing == nil {
		n.missing = map[contentKey]*file{}
	}
	kept := *f
	n.missing[contentKey{f.MD5, ""}], n.missing[contentKey{f.MD5, path.Base(f.Path)}] = &kept, &kept
}

func (n *renames) addNew(files []client.DIDName) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, did := range files {
		n.added = append(n.added, keyOfDID(did))
	}
}

// adviseRename prints a dapple did rename command for each missing file or folder whose content this run has added
// under another name. It lists the dataset again, so that the run need not hold the checksums of all new files.
func (r *run) adviseRename(ctx context.Context, to io.Writer) {
	n, commands := &r.renames, map[string]bool{}
	if len(n.missing) == 0 {
		return
	}
	n.added.sort()
	for f, err := range r.listReplicas(ctx, []client.DIDName{r.dataset}) {
		if err != nil || len(commands) == renamesInAdvice {
			break
		}
		old := n.missing[contentKey{f.MD5, path.Base(f.Path)}]
		if old == nil {
			old = n.missing[contentKey{f.MD5, ""}]
		}
		if old != nil && n.added.has(keyOfDID(f.DID)) && f.Bytes == old.Bytes {
			commands[r.renameCommand(old, f.DID)] = true
		}
	}
	for _, command := range slices.Sorted(maps.Keys(commands)) {
		fmt.Fprintln(to, "new files equal missing ones; if you have renamed them, run this once their copies exist:", filetree.PrintableLine(command))
	}
}

// renameCommand returns the command for a file that has a new name. It names the outermost folder that is gone, if
// the rest of the two names is equal.
func (r *run) renameCommand(old *file, renamed client.DIDName) string {
	from, to := old.DID.Name, renamed.Name
	for folder := path.Dir(old.Path); path.Base(from) == path.Base(to) && path.Dir(from) != "." && path.Dir(to) != "."; folder = path.Dir(folder) {
		if _, err := os.Lstat(r.localPath(folder)); !errors.Is(err, fs.ErrNotExist) {
			break
		}
		from, to = path.Dir(from), path.Dir(to)
	}
	return "dapple did rename " + locations.Quote(old.DID.Scope+":"+from) + " " + locations.Quote(renamed.Scope+":"+to)
}
