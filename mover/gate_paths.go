package mover

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"net/http"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/files/marker"
	"github.com/dapple-catalogue/dapple/storage"
)

// pathUser is a replica whose file has some path.
type pathUser struct {
	client.DIDName
	PFN   string `json:"pfn"`
	RSE   string `json:"rse"`
	State string `json:"state"`
}

func (u pathUser) String() string { return u.Scope + ":" + u.Name + " at " + u.RSE }

// errOldNode is a route that the node's release lacks.
var errOldNode = errors.New("the node lacks a route of the trash")

// call sends a POST to a route that nodes have since the release with the trash.
func call(ctx context.Context, api *client.Client, route string, body, into any) error {
	err := api.Call(ctx, http.MethodPost, strings.Split(route, "/"), body, into)
	var answer *client.Error
	if errors.As(err, &answer) && answer.Status == http.StatusNotFound && isMissingRoute(answer) {
		return fmt.Errorf("%w: %w", errOldNode, err)
	}
	return err
}

// askPaths returns the replicas whose files have PFNs, and the prefixes of all file protocols. If the PFNs are those
// of an RSE, its other protocols count too.
func (m *Mover) askPaths(ctx context.Context, rse string, pfns []string) ([]pathUser, []string, error) {
	var answer struct {
		Replicas []pathUser `json:"replicas"`
		Folders  []string   `json:"folders"`
	}
	api := m.cfg.Client.Reading(client.Reads{Level: client.Linearizable})
	err := call(ctx, api, "deletions/paths", map[string]any{"rse": rse, "pfns": pfns}, &answer)
	return answer.Replicas, answer.Folders, err
}

// usersOf returns the replicas at any RSE that have the file of a PFN, also through symbolic links and second mounts.
func (m *Mover) usersOf(ctx context.Context, rse, pfn string) ([]pathUser, error) {
	users, folders, err := m.askPaths(ctx, rse, []string{pfn})
	if err != nil || marker.LocalPath(pfn) == "" {
		return users, err
	}
	linked, err := m.linkedUsers(ctx, m.newLinks(folders), pfn)
	return append(users, linked...), err
}

// linkedUsers returns the replicas that have the file of a PFN under another path, because of links or mounts.
func (m *Mover) linkedUsers(ctx context.Context, l *links, pfn string) ([]pathUser, error) {
	aliases := l.aliases(marker.LocalPath(pfn))
	if len(aliases) == 0 {
		return nil, nil
	}
	users, _, err := m.askPaths(ctx, "", aliases)
	return users, err
}

// otherUser returns a replica among users that is not the one of a job. Two sites may keep the same DID at the same
// path of their own hosts: Config.FolderRSEs tells them apart.
func (m *Mover) otherUser(ctx context.Context, users []pathUser, job client.Job) (*pathUser, error) {
	for _, user := range users {
		if user.Scope != job.Scope || user.Name != job.Name {
			return &user, nil
		}
		if user.RSE == job.RSE {
			continue
		}
		usable, err := m.cfg.UsablePFNs(ctx)
		if err != nil {
			return nil, err
		}
		if marker.LocalPath(user.PFN) == "" || len(usable(user.RSE, []string{user.PFN})) > 0 {
			return &user, nil
		}
	}
	return nil, nil
}

// inTrash reports whether a PFN is in a trash. Only an entry of the trash may take such a file away.
func inTrash(pfn string) bool { return strings.Contains(pfn+"/", "/"+storage.TrashFolder+"/") }

// links resolves symbolic links on this host, and remembers folders. It serves one batch of jobs.
type links struct {
	// roots are the prefixes of RSEs, each with its folder, which is nil if it is missing.
	roots []prefixFolder
	// folders has the real path of each folder, and paths the result of pathsOf.
	folders, paths sync.Map
}

type prefixFolder struct {
	prefix string
	folder fs.FileInfo
}

// rootTime is the time limit for resolving the prefixes of RSEs. Their disks may hang.
const rootTime = 5 * time.Second

// newLinks resolves the prefixes of RSEs. It leaves out those whose disks do not answer.
func (m *Mover) newLinks(roots []string) *links {
	l, resolved, asked := &links{}, make(chan prefixFolder, len(roots)), 0
	for _, root := range roots {
		if began, busy := m.resolving.LoadOrStore(root, time.Now()); busy && time.Since(began.(time.Time)) > rootTime {
			continue
		}
		asked++
		go func() {
			defer m.resolving.Delete(root)
			folder, _ := os.Stat(root)
			resolved <- prefixFolder{root, folder}
		}()
	}
	for late := time.After(rootTime); len(l.roots) < asked; {
		select {
		case root := <-resolved:
			l.roots = append(l.roots, root)
		case <-late:
			return l
		}
	}
	return l
}

// folder returns the real path of a folder.
func (l *links) folder(name string) string {
	if known, found := l.folders.Load(name); found {
		return known.(string)
	}
	resolved := l.resolve(name)
	l.folders.Store(name, resolved)
	return resolved
}

// place returns the real path of a name, which may be a link itself.
func (l *links) place(name string) string {
	if name == "/" {
		return name
	}
	return path.Join(l.folder(path.Dir(name)), path.Base(name))
}

// resolve returns the real path of the file to which a name leads, as far as it exists.
func (l *links) resolve(name string) string {
	name = l.place(name)
	if info, err := os.Lstat(name); err != nil || info.Mode()&fs.ModeSymlink == 0 {
		return name
	}
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return filepath.ToSlash(resolved)
	}
	return name
}

// aliases returns the other PFNs that RSEs have for a path, through a link or a second mount of one of its folders.
func (l *links) aliases(name string) (pfns []string) {
	if l == nil || name == "" {
		return nil
	}
	place := l.place(name)
	for _, folder := range l.pathsOf(path.Dir(place)) {
		if alias := path.Join(folder, path.Base(place)); alias != name {
			pfns = append(pfns, "file://"+alias)
		}
	}
	return pfns
}

// pathsOf returns the paths that a real folder has below the prefixes of RSEs.
func (l *links) pathsOf(folder string) (paths []string) {
	if known, found := l.paths.Load(folder); found {
		return known.([]string)
	}
	if folder != "/" {
		for _, parent := range l.pathsOf(path.Dir(folder)) {
			paths = append(paths, path.Join(parent, path.Base(folder)))
		}
	}
	info, _ := os.Stat(folder) // a missing folder is the same as no other
	for _, root := range l.roots {
		if os.SameFile(root.folder, info) {
			paths = append(paths, root.prefix)
		}
	}
	l.paths.Store(folder, paths)
	return paths
}

// isRegistered asks a node of an earlier release whether a PFN is that of a replica at any RSE. Such a node ends a PFN
// at a ?, so run1?old counts as a replica if run1 is one.
func (m *Mover) isRegistered(ctx context.Context, pfns []string) (bool, error) {
	rses, err := collect(m.cfg.Client.ListRSEs(ctx, ""))
	if err != nil {
		return false, err
	}
	pfns = spellings(pfns)
	lists := []iter.Seq2[map[string]client.DIDName, error]{m.cfg.Client.DIDsOfPFNs(ctx, pfns)}
	for _, rse := range rses {
		if rse.StagingArea { // the first list lacks them
			lists = append(lists, m.cfg.Client.DIDsOfPFNsAt(ctx, rse.RSE, pfns))
		}
	}
	for _, list := range lists {
		if found, err := collect(list); err != nil || len(found) > 0 {
			return err == nil, err
		}
	}
	return false, nil
}

// spellings returns PFNs as they are, without repeated slashes, and with one or two of their slashes doubled: a name
// may begin with a slash.
func spellings(pfns []string) []string {
	all := slices.Clone(pfns)
	for _, pfn := range pfns {
		scheme, rest, _ := strings.Cut(pfn, "://")
		parts := strings.Split(path.Clean(rest), "/")
		all = append(all, scheme+"://"+strings.Join(parts, "/"))
		for i := 1; i < len(parts); i++ {
			for j := i; j < len(parts); j++ {
				doubled := slices.Clone(parts)
				doubled[i], doubled[j] = "/"+parts[i], "/"+parts[j]
				all = append(all, scheme+"://"+strings.Join(doubled, "/"))
			}
		}
	}
	return all
}
