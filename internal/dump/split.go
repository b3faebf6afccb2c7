package dump

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
)

// Placeholder stands for the name of the RSE in the name of a file.
const Placeholder = "{rse}"

// Split writes the lines of a replica dump into one file per RSE, replacing Placeholder in name
// with the RSE. Each RSE in rses gets a file even if it has no replicas. The files appear only when
// the dump is complete.
func Split(from io.Reader, name string, rses []string) (err error) {
	files := make(map[string]*File, len(rses))
	defer func() {
		for _, f := range files {
			if err == nil {
				err = f.Close()
			} else {
				f.Discard()
			}
		}
	}()
	create := func(rse string) error {
		if !filepath.IsLocal(rse) {
			return fmt.Errorf("replica dump: the RSE %.100q cannot be part of a file name", rse)
		}
		f, err := Create(strings.ReplaceAll(name, Placeholder, rse))
		if err == nil {
			files[rse] = f
		}
		return err
	}
	for _, rse := range rses {
		if err := create(rse); err != nil {
			return err
		}
	}
	lines := bufio.NewReaderSize(from, maxLine)
	for {
		line, err := lines.ReadSlice('\n')
		switch {
		case errors.Is(err, io.EOF) && len(line) == 0:
			return nil
		case err != nil:
			return fmt.Errorf("replica dump: %w", err)
		}
		rse, _, _ := bytes.Cut(line, []byte{'\t'})
		// Create the output file for an RSE that is missing from rses, because it was added after the caller listed
		// them.
		if files[string(rse)] == nil {
			if err := create(string(rse)); err != nil {
				return err
			}
		}
		if _, err := files[string(rse)].Write(line); err != nil {
			return err
		}
	}
}
