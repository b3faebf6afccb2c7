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
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// renamesInAdvice is the maximum number of renames that a run suggests.
const renamesInAdvice = 10

// renames collects the missing and the new files of a run, to find those that the user has renamed.
type renames struct {
	mu sync.Mutex
	// missing has each missing file by its content, or nil for a content that several of them have.
	missing map[contentKey]*file
	// added has the keys of the new files' DIDs.
	added keys
}

// contentKey finds a file by its MD5, which every file has once dapple add has read it.
type contentKey struct {
	md5   string
	bytes uint64
}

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
	content := contentKey{f.MD5, f.Bytes}
	if _, ambiguous := n.missing[content]; ambiguous {
		n.missing[content] = nil
	} else {
		n.missing[content] = new(*f)
	}
}

func (n *renames) addNew(files []client.DIDName) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, did := range files {
		n.added = append(n.added, keyOfDID(did))
	}
}

// adviseRename prints a dapple did rename command for each missing file or folder whose content this run has added
// under another name. It uses only content that exactly one missing and one new file have, because equal settings or
// licences say nothing about which folder became which. It reports whether it has printed a command.
func (r *run) adviseRename(ctx context.Context, to io.Writer) bool {
	n, commands := &r.renames, map[string]bool{}
	if len(n.missing) == 0 {
		return false
	}
	n.added.sort()
	// List the dataset again, so that the run need not hold the checksums of all new files.
	successors := map[*file][]client.DIDName{}
	for f, err := range r.listReplicas(ctx, []client.DIDName{r.dataset}) {
		if err != nil {
			return false
		}
		if old := n.missing[contentKey{f.MD5, f.Bytes}]; old != nil && n.added.has(keyOfDID(f.DID)) {
			successors[old] = append(successors[old], f.DID)
		}
	}
	for old, names := range successors {
		if len(names) == 1 {
			commands[r.renameCommand(old, names[0])] = true
		}
	}
	for _, command := range slices.Sorted(maps.Keys(commands))[:min(len(commands), renamesInAdvice)] {
		fmt.Fprintln(to, "new files equal missing ones; if you have renamed them, run this once their copies exist:", filetree.PrintableLine(command))
	}
	return len(commands) > 0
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
	return shell.Command("dapple did rename %s %s", old.DID.Scope+":"+from, renamed.Scope+":"+to)
}
