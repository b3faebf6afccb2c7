package mover

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// Only renameFile and purgeFile move or delete a file that is stored under its final, non-temporary name. A write
// never overwrites such a file: it calls one of the two, through the callback storage.Content.Displace, to free the
// name. TestOnlyThePurgeDestroysFiles fails if another caller appears.

const (
	// slowestMove is the assumed minimum speed of a storage that cannot rename, in bytes per second.
	slowestMove = 5 << 20
	// movePasses is the number of times that a file's content is read or written in a move, if its storage cannot
	// rename.
	movePasses = 4
)

// renameFile renames a file of some size, and overwrites nothing.
func (del *deleter) renameFile(ctx context.Context, file, to storage.Stored, size int64) error {
	longest := del.cfg.Stall + movePasses*time.Duration(size/slowestMove)*time.Second
	return del.changeStorage(ctx, longest, func(ctx context.Context) error { return file.Rename(ctx, to) }, file)
}

// purgeFile destroys a file, if checkPurge allows it. The catalogue decides when to try: the file's trash_days have passed,
// an account has emptied it from the trash, or its RSE is short of space.
func (del *deleter) purgeFile(ctx context.Context, c *purgeCandidate) error {
	if err := del.checkPurge(ctx, c); err != nil {
		return err
	}
	// Behind a redirector (a server that forwards requests to data servers), several data servers may have a file of
	// this name.
	if c.exact {
		ctx = storage.OnlyLike(ctx, c.info)
	}
	return del.changeStorage(ctx, del.cfg.Stall, c.file.Delete, c.file)
}
