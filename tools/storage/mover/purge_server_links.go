package mover

import (
	"context"
	"errors"
	"fmt"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// A server does not say that a file is a symbolic link. But it gives a link the content and the modification time of
// its target, so a copy that differs in either is no link to the file.

// possibleLinkError is a storage.ErrShared that the mover can neither prove nor rule out.
type possibleLinkError struct{}

func (possibleLinkError) Error() string {
	return "it may be a symbolic link to this file, and shows no other modification time"
}

func (possibleLinkError) Unwrap() error { return storage.ErrShared }

var errNoLink = errors.New("the copy is not a link")

// isCertainFault reports whether an error says more against a copy than that it may be a link.
func isCertainFault(err error) bool { return !errors.Is(err, possibleLinkError{}) }

// checkNotLinked returns an error if another copy may be a server's link to a candidate that still lies at its path.
// It applies only where last copies are kept, because only there is every copy read before it counts.
func (del *deleter) checkNotLinked(ctx context.Context, c *purgeCandidate, other remainingCopy, file storage.Stored) error {
	if !c.others.KeepsLastCopies || other.Tape || c.hasOtherContent() {
		return nil
	}

	var info storage.Info
	err := del.awaitWithin(ctx, del.cfg.Stall, func(ctx context.Context) (err error) {
		if !storage.MayBeLink(file) {
			return errNoLink
		}
		info, err = file.Stat(ctx)
		return err
	}, file)
	if errors.Is(err, errNoLink) {
		return nil
	}
	if err != nil {
		// The cause is not wrapped, because a verification would replace the look at a copy that is out of reach.
		del.silentLooks.noteResult(ctx, other.RSE, err)
		return fmt.Errorf("its modification time is unknown: %s", err.Error())
	}

	// Servers give times in seconds.
	isUnknown := info.Modified.IsZero() || c.info.Modified.IsZero()
	if isUnknown || info.Modified.Unix() == c.info.Modified.Unix() {
		return possibleLinkError{}
	}
	return nil
}

// hasOtherContent reports whether the candidate's size, or a checksum of its entry, differs from that of the other copies.
func (c *purgeCandidate) hasOtherContent() bool {
	if uint64(c.info.Size) != c.others.Bytes {
		return true
	}
	if c.outdated == nil {
		return false
	}

	differ := func(x, y string) bool { return x != "" && y != "" && x != y }
	old, present := toReported(sumsOf(c.outdated)), toReported(sumsOf(&c.others.DeletionJob))
	return differ(old.Adler32, present.Adler32) || differ(old.MD5, present.MD5) || differ(old.SHA256, present.SHA256)
}
