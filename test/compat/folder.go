package compat

import (
	"archive/tar"
	"compress/gzip"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"
)

// pack writes the files below dir into an archive.
func pack(dir, archive string) error {
	f, err := os.Create(archive)
	if err != nil {
		return err
	}
	z, err := gzip.NewWriterLevel(f, gzip.BestCompression)
	if err != nil {
		return err
	}
	t := tar.NewWriter(z)
	return errors.Join(t.AddFS(os.DirFS(dir)), t.Close(), z.Close(), f.Close())
}

// reserveBytes is the length to which cutReserves and unpack cut a node's reserve file. That file holds only zeros.
const reserveBytes = 1 << 20

// cutReserves shortens the reserve files of the nodes in dir, so that their archive stays small.
func cutReserves(dir string) error {
	names, err := filepath.Glob(filepath.Join(dir, "*", "reserve"))
	for _, name := range names {
		err = errors.Join(err, os.Truncate(name, reserveBytes))
	}
	return err
}

// unpack writes the files of an archive below dir, and returns the latest of their modification times.
func unpack(archive, dir string) (written time.Time, err error) {
	f, err := os.Open(archive)
	if err != nil {
		return written, err
	}
	defer f.Close()
	z, err := gzip.NewReader(f)
	if err != nil {
		return written, err
	}
	for t := tar.NewReader(z); ; {
		header, err := t.Next()
		if errors.Is(err, io.EOF) {
			return written, nil
		}
		if err != nil {
			return written, err
		}
		if header.ModTime.After(written) {
			written = header.ModTime
		}
		switch name := filepath.Join(dir, filepath.Clean("/"+header.Name)); {
		case header.FileInfo().IsDir():
			err = os.MkdirAll(name, 0o700)
		case filepath.Base(name) == "reserve":
			err = write(name, io.LimitReader(t, reserveBytes))
		default:
			err = errors.Join(write(name, t), os.Chtimes(name, header.ModTime, header.ModTime))
		}
		if err != nil {
			return written, err
		}
	}
}

func write(name string, from io.Reader) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		return err
	}
	f, err := os.OpenFile(name, os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, from)
	return errors.Join(err, f.Close())
}
