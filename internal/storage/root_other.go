//go:build !linux

package storage

import (
	"errors"
	"io/fs"
	"os"
	"time"
)

func (*Root) openAtOnce(string, int, fs.FileMode) (*os.File, error) {
	return nil, errors.ErrUnsupported
}

func (*Root) lookUpAtOnce(string) error { return errors.ErrUnsupported }

func setModifiedAtOnce(*os.File, time.Time) error { return errors.ErrUnsupported }

func renameBetween(_, _ *os.File, _, _ string) error { return errors.ErrUnsupported }

func renameExclusive(*os.Root, string, string) error { return errors.ErrUnsupported }

func dropCache(*os.File) {}
