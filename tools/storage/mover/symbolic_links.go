package mover

import (
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"sync"
	"time"
)

// links resolves symbolic links on this host, and caches the results per folder. Each batch of jobs gets a new
// one.
type links struct {
	// roots are the prefixes of the RSEs, each with the file info of its folder, which is nil if the folder is
	// missing.
	roots []prefixFolder
	// folders caches each folder's path with symbolic links resolved. paths caches the paths by which a resolved
	// folder is reached from the RSEs' prefixes.
	folders, paths sync.Map
}

type prefixFolder struct {
	prefix string
	folder fs.FileInfo
}

// rootTime is the time limit for looking up the root folders (prefixes) of RSEs on this host. Their disks may hang.
const rootTime = 5 * time.Second

// newLinks returns a resolver of symbolic links for the given root folders of RSEs. It leaves out folders whose
// disks do not respond.
func (del *deleter) newLinks(roots []string) *links {
	l, resolved, asked := &links{}, make(chan prefixFolder, len(roots)), 0
	for _, root := range roots {
		if began, busy := del.resolving.LoadOrStore(root, time.Now()); busy && time.Since(began.(time.Time)) > rootTime {
			continue
		}
		asked++
		go func() {
			defer del.resolving.Delete(root)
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

// resolveFolder returns the real path of a folder.
func (l *links) resolveFolder(name string) string {
	if known, found := l.folders.Load(name); found {
		return known.(string)
	}
	resolved := l.resolveName(name)
	l.folders.Store(name, resolved)
	return resolved
}

// resolveParent resolves the symbolic links in the folders of a path, but not in its last component.
func (l *links) resolveParent(name string) string {
	if name == "/" {
		return name
	}
	return path.Join(l.resolveFolder(path.Dir(name)), path.Base(name))
}

// resolveName resolves the symbolic links in a path, including its last component. A link whose target is missing
// stays unresolved.
func (l *links) resolveName(name string) string {
	name = l.resolveParent(name)
	if info, err := os.Lstat(name); err != nil || info.Mode()&fs.ModeSymlink == 0 {
		return name
	}
	if resolved, err := filepath.EvalSymlinks(name); err == nil {
		return filepath.ToSlash(resolved)
	}
	return name
}

// findAliases returns the other file:// URLs by which RSEs can reach the local file name, through a symbolic link
// or a second mount of one of its folders.
func (l *links) findAliases(name string) (pfns []string) {
	if l == nil || name == "" {
		return nil
	}
	place := l.resolveParent(name)
	for _, folder := range l.pathsOf(path.Dir(place)) {
		if alias := path.Join(folder, path.Base(place)); alias != name {
			pfns = append(pfns, "file://"+alias)
		}
	}
	return pfns
}

// pathsOf returns every path below an RSE's prefix that leads to a folder. The argument must contain no symbolic
// links.
func (l *links) pathsOf(folder string) (paths []string) {
	if known, found := l.paths.Load(folder); found {
		return known.([]string)
	}
	if folder != "/" {
		for _, parent := range l.pathsOf(path.Dir(folder)) {
			paths = append(paths, path.Join(parent, path.Base(folder)))
		}
	}
	// The error can be ignored: info is then nil, for which os.SameFile is false for every RSE's folder.
	info, _ := os.Stat(folder)
	for _, root := range l.roots {
		if os.SameFile(root.folder, info) {
			paths = append(paths, root.prefix)
		}
	}
	l.paths.Store(folder, paths)
	return paths
}
