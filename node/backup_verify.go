package node

import (
	"context"
	"errors"
	"io"
	"os"

	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/pinned"
	"github.com/dapple-catalogue/dapple/node/backup"
)

// CheckBackup reads a complete backup and checks every byte. With a folder for temporary files, it also
// installs the state there, compares its digest, and checks the invariants of the catalogue.
func CheckBackup(ctx context.Context, from io.Reader, temporary string) (s backup.Summary, err error) {
	if temporary == "" {
		return backup.Verify(ctx, from)
	}
	b, err := backup.NewReader(ctx, from)
	if err != nil {
		return s, err
	}
	defer b.Close()
	dir, err := os.MkdirTemp(temporary, "dapple-verify-")
	if err != nil {
		return s, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	checkInvariants := func(m *fsm.Machine) error {
		v, err := m.View()
		if err != nil {
			return err
		}
		return errors.Join(invariants.Check(v), v.Close())
	}
	err = inFolder(pinned.Open, dir, func(folder *pinned.Folder) error { return withState(ctx, folder, b, checkInvariants) })
	return b.Summary(), err
}
