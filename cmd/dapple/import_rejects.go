package main

import (
	"errors"
	"fmt"
	"os"

	"github.com/dapple-catalogue/dapple/importer"
)

// rejects is the file of --rejects. Each item is written at once, so that a resumed import never lacks
// one.
type rejects struct {
	file *os.File // nil for none
	err  error    // the error of a failed write
}

func openRejects(name string) (*rejects, error) {
	if name == "" {
		return &rejects{}, nil
	}
	file, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o666)
	return &rejects{file: file}, err
}

func (r *rejects) add(refused importer.Refusal) {
	if r.file != nil {
		_, err := fmt.Fprintln(r.file, refused)
		r.err = errors.Join(r.err, err)
	}
}

// Close closes the file.
func (r *rejects) Close() {
	if r.file != nil {
		r.file.Close()
	}
}
