package mover

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/storage"
)

// learnBad reports whether the replica was declared bad, and marks the job if so. Only a cluster without a trash
// is asked, because the jobs of others say so themselves.
func (m *Mover) learnBad(ctx context.Context, d *deletion) bool {
	if d.Trash == trashOn || d.Trash == trashOff {
		return false
	}
	file := client.DIDName{Scope: d.Scope, Name: d.Name}
	for bad, err := range m.cfg.Client.ListDeclarations(ctx, client.DeclarationQuery{State: "B", RSE: d.RSE, File: file}) {
		if err == nil && bad.Scope == d.Scope && bad.Name == d.Name {
			d.Unproven = true
			return true
		}
	}
	return false
}

// isBrokenLink reports whether a look at a file has failed because it is a symbolic link to nothing.
func isBrokenLink(pfn string, failure error) bool {
	var answered *fs.PathError // so the disk does not hang
	name := localPath(pfn)
	if name == "" || !errors.As(failure, &answered) {
		return false
	}
	if _, err := os.Readlink(name); err != nil {
		return false
	}
	_, err := os.Stat(name)
	return errors.Is(err, fs.ErrNotExist)
}

// brokenLink is described as an empty file.
type brokenLink struct{ storage.Stored }

func (brokenLink) Stat(context.Context) (storage.Info, error) { return storage.Info{}, nil }

// deleteLink has the gate delete a broken link, unless another replica has the same path. No content is lost with it.
func (m *Mover) deleteLink(ctx context.Context, d *deletion) error {
	_, err := m.gate(ctx, order{brokenLink{d.file}, func(ctx context.Context, _ storage.Info) (verdict, error) {
		shared, err := m.sharedWith(ctx, d)
		return verdict{destroy: shared == "", quick: true}, err
	}})
	return err
}
