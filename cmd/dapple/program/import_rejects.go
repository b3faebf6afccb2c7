package program

import (
	"errors"
	"fmt"
	"os"

	"github.com/dapple-catalogue/dapple/tools/importer"
)

// rejectsFile is the file of --rejects, which lists the refused items. Writes are not buffered, so the file lacks
// no item when an interrupted import resumes.
type rejectsFile struct {
	file *os.File // nil if --rejects was not given
	err  error    // the error of a failed write
}

func openRejects(name string) (*rejectsFile, error) {
	if name == "" {
		return &rejectsFile{}, nil
	}
	file, err := os.OpenFile(name, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o666)
	return &rejectsFile{file: file}, err
}

func (r *rejectsFile) add(refused importer.Refusal) {
	if r.file != nil {
		_, err := fmt.Fprintln(r.file, refused)
		r.err = errors.Join(r.err, err)
	}
}

// Close closes the file.
func (r *rejectsFile) Close() {
	if r.file != nil {
		r.file.Close()
	}
}
