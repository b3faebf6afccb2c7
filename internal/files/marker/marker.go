// Package marker reads and writes the file that identifies the storage of an RSE. Without that file, the storage is
// away: its disk may be unmounted or replaced, so nothing may be written, deleted or declared lost there.
package marker

import (
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strings"
	"syscall"
)

const (
	// Path is the path of the marker below the prefix of an RSE. Every release skips the trash folder.
	Path = ".dapple-trash/marker"
	// Attribute is the attribute of an RSE that has the id of its marker.
	Attribute = "storage_marker"
	// AwayAttribute is the attribute of an RSE that is recorded as away.
	AwayAttribute = "storage_away"

	idBytes = 16
)

// ErrAway is a storage without the marker of its RSE.
var ErrAway = errors.New("the storage is away")

// Parse returns the id in a marker file, or "" if the file is no marker.
func Parse(r io.Reader) (string, error) {
	start, err := io.ReadAll(io.LimitReader(r, 2*idBytes+1))
	id, _, _ := strings.Cut(string(start), "\n")
	if _, wrong := hex.DecodeString(id); err != nil || wrong != nil || len(id) != 2*idBytes {
		return "", err
	}
	return id, nil
}

// Read returns the id of the marker in a local folder, or "" if there is none.
func Read(folder string) (string, error) {
	file, err := os.Open(filepath.Join(folder, Path))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	return Parse(file)
}

// Check returns ErrAway unless the id that was found at a location is the one that the catalogue has for its RSE.
func Check(rse, location, recorded, found string) error {
	if found == recorded {
		return nil
	}
	state := "lacks the marker"
	if found != "" {
		state = "has another marker than that"
	}
	return fmt.Errorf("%w: %s %s of %s: mount its disk; for a new disk or a deleted marker, run dapple rse mark %[4]s", ErrAway, location, state, rse)
}

// Ensure returns the id of the marker in a local folder, and writes a marker if there is none. A marker that is there
// stays, because another catalogue may rely on it.
func Ensure(folder, rse string) (string, error) {
	if id, err := Read(folder); id != "" || err != nil {
		return id, err
	}
	return write(folder, rse, os.O_EXCL)
}

// Replace writes a marker with a new id into a local folder, and returns that id.
func Replace(folder, rse string) (string, error) { return write(folder, rse, os.O_TRUNC) }

// makeTrash creates a missing trash folder with the owner and the mode of its parent, so that a mover under another
// account can use both.
func makeTrash(root *os.Root) error {
	parent, err := root.Stat(".")
	if err != nil {
		return err
	}
	trash := path.Dir(Path)
	if err = root.Mkdir(trash, parent.Mode().Perm()); errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	copyOwner(root, trash, parent)
	_ = root.Chmod(trash, parent.Mode()) // some file systems have no modes
	return nil
}

func write(folder, rse string, flag int) (string, error) {
	root, err := os.OpenRoot(folder)
	if err != nil {
		return "", err
	}
	defer func() { _ = root.Close() }() // the file is synced by itself
	if err := makeTrash(root); err != nil {
		return "", err
	}
	file, err := root.OpenFile(Path, os.O_WRONLY|os.O_CREATE|flag, 0o644)
	if err != nil {
		return "", err
	}
	_ = file.Chmod(0o644) // whatever the umask is; some file systems have no modes
	random := make([]byte, idBytes)
	_, _ = rand.Read(random) // it never fails
	id := hex.EncodeToString(random)
	_, err = fmt.Fprintf(file, "%s\nThis file identifies the storage of the RSE %s to Dapple. Do not delete or copy it.\n", id, rse)
	if err = errors.Join(err, file.Sync(), file.Close()); err != nil { // an empty file would block the next attempt
		return "", errors.Join(err, root.Remove(Path))
	}
	return id, nil
}
