package node

import (
	"context"
	"io"

	"github.com/dapple-catalogue/dapple/internal/files/pinned"
	"github.com/dapple-catalogue/dapple/internal/process/halt"
	"github.com/dapple-catalogue/dapple/storage"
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
	return halt.ExplainReadOnly(p.Place.Put(ctx, name, write))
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
