package copycmd

import (
	"bufio"
	"context"
	"encoding/gob"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"iter"
	"os"
	"path"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
)

// fileList stores the names of the files to download in a temporary file. Millions of names would not fit in
// memory. Nor can the listing be read as the download proceeds, because the server aborts a response that is read
// so slowly.
type fileList struct {
	file *os.File
	// collections are the datasets and containers that the user has named.
	collections []client.DIDName
	// patterns are the arguments that have a *, and are not the name of a DID.
	patterns []client.DIDName
}

// listFiles lists the files below the DIDs, each once. A file that cannot get a path in the target folder is
// reported as failed.
func (d *download) listFiles(ctx context.Context, dids []client.DIDName) (*fileList, error) {
	list := &fileList{}
	for _, did := range dids {
		if did.Name == "" { // a whole scope
			continue
		}
		found, err := d.api.GetDID(ctx, did)
		unknown := errors.Is(err, client.ErrNotFound) || errors.Is(err, client.ErrInvalid)
		switch {
		case unknown && strings.Contains(did.Name, "*"):
			list.patterns = append(list.patterns, did)
		case unknown && d.conditions != nil: // a prefix
		case err != nil:
			return nil, err
		case found.Type != "FILE":
			list.collections = append(list.collections, did)
		}
	}
	var err error
	if list.file, err = os.CreateTemp("", "dapple-get-"); err != nil {
		return nil, fmt.Errorf("keep the list of files: %w", err)
	}
	// Unlink the temporary file while it is open, so that a killed process leaves nothing behind. That fails on
	// Windows, where closing the list removes the file.
	_ = os.Remove(list.file.Name())
	if err := d.writeList(ctx, dids, list); err != nil {
		list.close()
		return nil, err
	}
	return list, nil
}

func (d *download) writeList(ctx context.Context, dids []client.DIDName, list *fileList) error {
	buffer := bufio.NewWriter(list.file)
	encoder, paths := gob.NewEncoder(buffer), pathOwners{maphash.MakeSeed(), map[uint64]uint64{}}
	for _, did := range dids {
		files := d.api.ListFiles(ctx, did)
		if d.conditions != nil {
			files = d.queryFiles(ctx, did, list)
		} else if slices.Contains(list.patterns, did) {
			files = d.matchFiles(ctx, did)
		}
		for f, err := range files {
			if err != nil {
				return err
			}
			name := client.DIDName{Scope: f.Scope, Name: f.Name}
			again, err := paths.reservePath(name)
			if again {
				continue
			}
			d.report.total.Add(1)
			if err != nil {
				d.report.addFailure(didText(name), err)
			} else if err := encoder.Encode(name); err != nil {
				return fmt.Errorf("keep the list of files: %w", err)
			}
		}
	}
	return buffer.Flush()
}

// matchFiles yields the scopes and names of the files that match a pattern, or an error if there are none.
func (d *download) matchFiles(ctx context.Context, pattern client.DIDName) iter.Seq2[client.File, error] {
	search := client.DIDSearch{Scope: pattern.Scope, Name: pattern.Name, Type: "file"}
	if d.IgnoreLost {
		search.Conditions = map[string]string{"availability.ne": "LOST"}
	}
	return func(yield func(client.File, error) bool) {
		matched := false
		for found, err := range d.api.SearchDIDs(ctx, search) {
			matched = true
			if !yield(client.File{Scope: found.Scope, Name: found.Name}, err) {
				return
			}
		}
		if !matched {
			yield(client.File{}, cli.WithCode(cli.ExitNotFound, fmt.Errorf("no file matches %s", didText(pattern))))
		}
	}
}

// visitBatches calls each with all file names of the list, up to batchFiles at a time.
func (l *fileList) visitBatches(each func([]client.DIDName) error) error {
	if _, err := l.file.Seek(0, io.SeekStart); err != nil {
		return err
	}
	decoder := gob.NewDecoder(l.file)
	var batch []client.DIDName
	for {
		var name client.DIDName
		err := decoder.Decode(&name)
		if err == nil {
			batch = append(batch, name)
		} else if !errors.Is(err, io.EOF) {
			return fmt.Errorf("read the list of files: %w", err)
		}
		if len(batch) == batchFiles || err != nil && len(batch) > 0 {
			if err := each(batch); err != nil {
				return err
			}
			batch = batch[:0]
		}
		if err != nil {
			return nil //nolint:nilerr // the end of the list
		}
	}
}

func (l *fileList) close() {
	_ = l.file.Close()
	_ = os.Remove(l.file.Name())
}

// targetPath converts a file's DID name to a path relative to the download folder. It drops a leading slash, which
// some naming conventions use.
func targetPath(name string) (string, error) {
	for part := range strings.SplitSeq(name, "/") {
		if part == ".." || isOwnName(part) {
			return "", fmt.Errorf("it is not downloaded, because its name contains %q", part)
		}
	}
	clean := path.Clean("/" + name)[1:]
	if _, err := filepath.Localize(clean); err != nil {
		return "", errors.New("it is not downloaded, because its name is not a valid path on this system")
	}
	return clean, nil
}

// pathOwners detects files of a download that would get the same local path. It gives each path to the first file
// that needs it, so that every run has the same result. It keeps only hashes: 16 bytes per file and folder.
type pathOwners struct {
	seed maphash.Seed
	// owners maps the hash of a local path to the hash of the DID that is downloaded to it, or to isFolder if the
	// path is a folder.
	owners map[uint64]uint64
}

const isFolder = 0

// reservePath reserves the target path of a file. It returns true if the same file was seen before, and an error if the
// path is invalid or belongs to another file.
func (p pathOwners) reservePath(name client.DIDName) (again bool, err error) {
	did := maphash.Comparable(p.seed, name)
	if _, again = p.owners[did]; again {
		return true, nil
	}
	if err = p.reserveNewPath(name.Name, did); errors.Is(err, errOwnPath) {
		return true, nil
	} else if err != nil {
		p.owners[did] = did // mark the file as seen, so that its error is reported only once
	}
	return false, err
}

var errOwnPath = errors.New("the file has its path")

func (p pathOwners) reserveNewPath(name string, did uint64) error {
	file, err := targetPath(name)
	if err != nil {
		return err
	}
	if runtime.GOOS == "darwin" || runtime.GOOS == "windows" { // their usual file systems ignore case
		file = strings.ToLower(file)
	}
	key := maphash.String(p.seed, file)
	if owner, taken := p.owners[key]; owner == did {
		return errOwnPath
	} else if taken {
		return conflictError("another file of this download needs the path " + file + ": get this one into another folder")
	}
	for folder := path.Dir(file); folder != "."; folder = path.Dir(folder) {
		above := maphash.String(p.seed, folder)
		if p.owners[above] != isFolder {
			return conflictError("another file of this download has the path of its folder " + folder + ": get this one into another folder")
		}
		p.owners[above] = isFolder
	}
	p.owners[key] = did
	return nil
}
