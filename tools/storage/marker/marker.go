// Package marker reads, writes and checks the file that identifies the storage of an RSE, in a folder or on a server.
// Without that file, the storage is away: its disk may be unmounted or replaced, so nothing may be written, deleted or
// declared lost there.
package marker

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net"
	"os"
	"path"
	"strings"
	"syscall"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/internal/storage"
)

const (
	// Path is the path of the marker, the file that identifies an RSE's storage, relative to the RSE's prefix. It is
	// in the trash folder, because no release of Dapple treats the files there as data.
	Path = storage.TrashFolder + "/marker"
	// Attribute names the RSE attribute that holds the id in the RSE's marker, the file that identifies its storage.
	Attribute = rseattr.StorageMarker
	// AwayAttribute is the RSE attribute that is set while the RSE's storage is known to lack its marker file, as
	// when its disk is not mounted.
	AwayAttribute = rseattr.StorageAway
	// SyncAdvice ends the messages about a marker that is missing or belongs to another RSE.
	SyncAdvice = "tools that sync the folder must exclude " + storage.TrashFolder

	idBytes = 16
)

var (
	// ErrAway is the error for a storage without the marker of its RSE, or whose disk or server fails.
	ErrAway = errors.New("the storage is away")
	// ErrEmpty is the error for a storage that has no readable marker and looks like an empty mount point,
	// although it should have files.
	ErrEmpty = errors.New("the disk may not be mounted")
)

// Storage is the storage of an RSE, as this process reaches it. If a local disk hangs, its methods hang too.
type Storage struct {
	RSE string
	// Root is the PFN of the RSE's prefix, with a slash at its end.
	Root string
	// ID is the id of the marker that the catalogue has recorded, or "" if the RSE has no marker.
	ID    string
	Files *storage.Replicas
	// HasFiles reports whether the catalogue has available replicas at the RSE. Only Check calls it.
	HasFiles func() bool
}

// Check returns an error if the storage must not be used now, and reports whether it has seen the marker.
// The error is ErrAway if the RSE has a marker, and the storage lacks it, fails to read it, or accepts no connection.
//
// If the catalogue records no marker, or a server denies this login access to it, Check can only guess: the error
// is ErrEmpty if the storage looks like an empty mount point. missing is the path of a file that should exist and
// was not found, or "".
func (s *Storage) Check(ctx context.Context, missing string) (seen bool, err error) {
	location := s.Location()
	if s.ID != "" {
		found, err := s.Read(ctx)
		switch network := new(net.OpError); {
		case err == nil && found == s.ID:
			return true, nil
		case err == nil:
			return false, fmt.Errorf("%w: %s lacks the marker of %s: mount its disk; for a new disk or a deleted marker, run %s; %s",
				ErrAway, location, s.RSE, shell.Command("dapple rse mark %s", s.RSE), SyncAdvice)
		case errors.As(err, &network) && network.Op == "dial" && ctx.Err() == nil &&
			!errors.As(err, new(*net.DNSError)) && !errors.Is(err, syscall.ENETUNREACH): // these two may be faults of this host
			return false, fmt.Errorf("%w: the server of %s cannot be reached: %w", ErrAway, s.RSE, network)
		case errors.Is(err, ErrAway):
			return false, fmt.Errorf("%w: mount the disk of %s", err, s.RSE)
		case ctx.Err() == nil && s.isFailing(err):
			return false, fmt.Errorf("%w: the marker of %s cannot be read: %w", ErrAway, s.RSE, err)
		case LocalPath(s.Root) != "" || !storage.IsRefused(err):
			return false, fmt.Errorf("the marker of %s cannot be read: %w", s.RSE, err)
		}
	}
	empty, err := s.Files.LooksEmpty(ctx, s.Root, missing)
	if empty && (missing != "" || s.HasFiles()) {
		err = fmt.Errorf("%w: %s is empty or lacks a folder, although the catalogue has files of %s there: "+
			"mount its disk; for a new disk, create the top folders of those files", ErrEmpty, location, s.RSE)
	}
	return false, err
}

// isFailing reports whether an error is the fault of the storage, and not of this process or its login.
func (s *Storage) isFailing(err error) bool {
	if LocalPath(s.Root) == "" {
		return storage.IsServerFault(err)
	}
	return IsDiskFault(err)
}

// IsDiskFault reports whether a system call on a local folder has failed, and neither the rights nor the resources of
// this process are the cause.
func IsDiskFault(err error) bool {
	code, failed := errors.AsType[syscall.Errno](err)
	return failed && !errors.Is(code, fs.ErrPermission) && code != syscall.EMFILE && code != syscall.ENFILE && code != syscall.ENOMEM
}

// Location returns the folder or the URL of the storage, for messages.
func (s *Storage) Location() string { return cmp.Or(LocalPath(s.Root), s.Root) }

// LocalPath returns the path of a PFN on this host, or "" if it is not a file:// PFN.
func LocalPath(pfn string) string {
	rest, local := strings.CutPrefix(pfn, "file://")
	if !local {
		return ""
	}
	_, name, _ := strings.Cut(rest, "/")
	return path.Clean("/" + name)
}

// Read returns the id in the marker, the file that identifies the storage, or "" if there is none. The error is
// ErrAway if the storage is a local folder that is missing or does not respond.
func (s *Storage) Read(ctx context.Context) (string, error) {
	file, err := s.Files.Find([]string{s.Root + Path})
	if err != nil {
		return "", fmt.Errorf("%w: %w", ErrAway, err)
	}
	return parseMarker(file.Open(ctx, true))
}

// ReadFolder returns the id in a local folder's marker, the file that identifies an RSE's storage, or "" if there
// is none.
func ReadFolder(folder string) (string, error) { return parseMarker(os.Open(path.Join(folder, Path))) }

// parseMarker takes the result of opening a marker, and returns the marker's id. It returns "" for
// a file that is missing or is no marker.
func parseMarker(file io.ReadCloser, err error) (string, error) {
	if errors.Is(err, storage.ErrMissing) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return "", nil
	}
	if err != nil {
		return "", err
	}
	defer file.Close()
	start, err := io.ReadAll(io.LimitReader(file, 2*idBytes+1))
	id, _, _ := strings.Cut(string(start), "\n")
	if _, wrong := hex.DecodeString(id); err != nil || wrong != nil || len(id) != 2*idBytes {
		return "", err
	}
	return id, nil
}

// Ensure returns the id of the marker on the storage, and writes a marker if there is none. A marker that is there
// stays, because another catalogue may rely on it.
//
// A new marker gets newID. Some servers let the second of two concurrent writes replace the first, so all callers must
// pass the same id for a storage on a server.
func (s *Storage) Ensure(ctx context.Context, newID string) (string, error) {
	if id, err := s.Read(ctx); id != "" || err != nil {
		return id, err
	}
	return s.writeMarker(ctx, newID, func(context.Context) error { return storage.ErrExists })
}

// Replace writes a new marker (the file that identifies the storage) with a random id in place of any existing one,
// and returns that id.
func (s *Storage) Replace(ctx context.Context) (string, error) {
	return s.writeMarker(ctx, RandomID(), nil)
}

// RandomID returns a new, unique id for a marker, the file that identifies an RSE's storage.
func RandomID() string {
	random := make([]byte, idBytes)
	_, _ = rand.Read(random) // it never fails
	return hex.EncodeToString(random)
}

// writeMarker writes a marker file with the given id, and returns the id that it reads back. If a marker file
// already exists, it calls displace, which must either remove that file or return an error to abort the write.
func (s *Storage) writeMarker(ctx context.Context, id string, displace func(context.Context) error) (string, error) {
	file, err := s.Files.Find([]string{s.Root + Path})
	if err != nil {
		return "", err
	}
	if folder := LocalPath(s.Root); folder != "" {
		root, err := os.OpenRoot(folder)
		if err != nil {
			return "", err
		}
		defer func() { _ = root.Close() }() // a folder handle has nothing to flush; the marker file is synced when written
		if err := makeTrash(root); err != nil {
			return "", err
		}
		// Every OS user must be able to read the marker file, whatever the umask is. Ignore an error, because some file
		// systems have no permission bits.
		defer func() { _ = root.Chmod(Path, 0o644) }()
	}
	text := fmt.Sprintf("%s\nThis file identifies the storage of the RSE %s to Dapple. Do not delete or copy it.\n", id, s.RSE)
	err = file.Write(ctx, storage.Content{
		Size: int64(len(text)),
		Open: func() (io.ReadCloser, error) { return io.NopCloser(strings.NewReader(text)), nil },
		Compare: func(r io.Reader) error {
			return checksum.Check(r, checksum.Sums{Bytes: uint64(len(text))}, storage.ErrDamaged)
		},
		Progress: func(int64) error { return ctx.Err() },
		Mine:     func(context.Context) bool { return ctx.Err() == nil },
		Displace: displace,
	})
	if err != nil {
		return "", err
	}
	if found, err := s.Read(ctx); found != id {
		return "", cmp.Or(err, errors.New("the storage does not return the marker that was written"))
	}
	return id, nil
}

// makeTrash creates the trash folder if it is missing. The folder gets the owner and the mode of its parent, so
// that a mover that runs as another user has the same access to both.
func makeTrash(root *os.Root) error {
	parent, err := root.Stat(".")
	if err != nil {
		return err
	}
	if err = root.Mkdir(storage.TrashFolder, parent.Mode().Perm()); errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	copyOwner(root, storage.TrashFolder, parent)
	_ = root.Chmod(storage.TrashFolder, parent.Mode()) // some file systems have no modes
	return nil
}
