package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"syscall"

	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

// checkedPlace is the place of a node's scheduled backups. If it lies in the data folder, it refuses changes once
// another folder has that path. It also explains a read-only place.
type checkedPlace struct {
	storage.Place
	folder *pinned.Folder
}

func (p checkedPlace) Put(ctx context.Context, name string, write func(io.Writer) error) error {
	if err := p.check(); err != nil {
		return err
	}

	err := p.Place.Put(ctx, name, write)
	if errors.Is(err, syscall.EROFS) { // the share itself must not become a condition for starting
		return fmt.Errorf("%w (under systemd, name the local folder above the share in ReadWritePaths=, as docs/operate/backup-and-restore.md shows)", err)
	}
	return err
}

func (p checkedPlace) Delete(ctx context.Context, name string) error {
	if err := p.check(); err != nil {
		return err
	}
	return p.Place.Delete(ctx, name)
}

// check looks at the place only after a swap, because a share that hangs must not delay the node's start.
func (p checkedPlace) check() error {
	err := p.folder.Check()
	if err != nil && p.folder.Contains(p.Locate("")) {
		return err
	}
	return nil
}
