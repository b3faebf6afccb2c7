package filetree

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"slices"
)

// LinkLeadsOut describes a link for which Links.LeadsOut is true.
const LinkLeadsOut = SymbolicLink + " that leads out of the folder"

// Links judges the symbolic links that Walk skips. It is not safe for concurrent use.
type Links struct {
	// Stored are the folders and files that the caller stores. Their paths are absolute, and have no symbolic links.
	Stored []string

	// hasHung is set once the disk of a target has not answered. Further links would each wait for it again.
	hasHung bool
}

// LeadsOut reports whether a link leads to a path outside all of Stored, so that the caller does not store its data.
// That path need not exist, because its disk may be unmounted. A link that cannot be read counts too.
func (l *Links) LeadsOut(ctx context.Context, link string) bool {
	target, err := l.findTarget(ctx, link)
	if err != nil {
		return true
	}

	return !slices.ContainsFunc(l.Stored, func(stored string) bool {
		below, err := filepath.Rel(stored, target)
		return err == nil && filepath.IsLocal(below)
	})
}

// findTarget returns the path at which a link ends. If the link cannot be followed, it returns the path that the link names.
func (l *Links) findTarget(ctx context.Context, link string) (string, error) {
	if !l.hasHung { // Ask has a timeout of its own, so that a foreign disk does not end the run
		end, err := Ask(link, func() (string, error) { return filepath.EvalSymlinks(link) })
		if err == nil {
			return end, nil
		}
		l.hasHung = errors.Is(err, ErrNoAnswer)
	}

	named, err := Await(ctx, link, func() (string, error) { return os.Readlink(link) })
	if filepath.IsAbs(named) {
		return named, err
	}
	return filepath.Join(filepath.Dir(link), named), err
}
