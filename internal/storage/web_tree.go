package storage

import (
	"context"
	"fmt"
	"net/url"
	"path"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/sync/errgroup"
)

// webFolders is the number of folders of a WebDAV server that are read concurrently.
const webFolders = 8

// webListing lists a WebDAV server one folder at a time, because few servers support recursive listings.
type webListing struct {
	server *web
	url    *url.URL // supplies the scheme and host for all requests
	root   string   // the path of the folder to list, with a trailing slash
	group  *errgroup.Group
	names  atomic.Int32 // whether the server percent-encodes the names in its listings, once that is known

	mu    sync.Mutex
	visit func(File) error
}

// openTree returns the files below a folder.
func (w *web) openTree(u *url.URL) *Tree {
	root := strings.TrimSuffix(path.Clean("/"+u.Path), "/") + "/"
	urlOf := func(name string) *url.URL {
		file := *u
		file.Path, file.RawPath = root+name, ""
		return &file
	}
	return &Tree{
		List: func(ctx context.Context, visit func(File) error) error {
			group, ctx := errgroup.WithContext(ctx)
			group.SetLimit(webFolders)
			l := &webListing{server: w, url: u, root: root, group: group, visit: visit}
			group.Go(func() error { return l.visitFolder(ctx, root) })
			return group.Wait()
		},
		Exists: func(ctx context.Context, name string) (bool, error) { return w.exists(ctx, urlOf(name)) },
		Size: func(ctx context.Context, name string) (int64, error) {
			return SizeOf(ctx, &webReplica{web: w, url: urlOf(name)})
		},
	}
}

// visitFolder visits the files of a folder and those below it.
func (l *webListing) visitFolder(ctx context.Context, name string) error {
	entries, err := l.listEntries(ctx, name)
	if isMissing(err) && name != l.root {
		return l.checkDeleted(ctx, name, err)
	}
	if err != nil {
		return fmt.Errorf("list %s: %w", name, err)
	}
	for _, entry := range entries {
		if !strings.HasPrefix(strings.TrimSuffix(entry.Href, "/")+"/", l.root) {
			return fmt.Errorf("the server lists %q, which is not below %s", entry.Href, l.root)
		}
		switch {
		case !entry.isFolder():
			err = l.visitFile(&entry)
		case strings.Trim(entry.Href, "/") == strings.Trim(name, "/"): // the folder itself
		case depthOf(entry.Href) <= depthOf(name): // a subfolder must be deeper than its parent, or the walk could loop
			err = fmt.Errorf("the server lists the folder %q as part of %s", entry.Href, name)
		case l.group.TryGo(func() error { return l.visitFolder(ctx, entry.Href) }):
		default: // all goroutines are busy, so list the folder in this one
			err = l.visitFolder(ctx, entry.Href)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// depthOf returns how many folders deep a path is.
func depthOf(name string) int {
	return strings.Count(strings.TrimSuffix(path.Clean(name), "/"), "/")
}

// checkDeleted handles a folder that its parent listed, but that the server then reported as missing. It lists the
// parent again, and returns nil if the folder is really gone. Otherwise it returns an error, because some servers
// also report a folder as missing if they may not read it.
func (l *webListing) checkDeleted(ctx context.Context, name string, missing error) error {
	name = strings.TrimSuffix(name, "/")
	siblings, err := l.listEntries(ctx, path.Dir(name))
	if err != nil && !isMissing(err) {
		return fmt.Errorf("list %s: %w", path.Dir(name), err)
	}
	for _, s := range siblings {
		if strings.TrimSuffix(s.Href, "/") == name {
			return fmt.Errorf("%w, but its parent has it", missing)
		}
	}
	return nil
}

func (l *webListing) visitFile(entry *properties) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.visit(File{Path: strings.TrimPrefix(entry.Href, l.root), Modified: entry.modifiedTime()})
}
