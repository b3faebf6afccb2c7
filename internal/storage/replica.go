package storage

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/url"
	"path"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Replica is a file at the place that a PFN names.
type Replica interface {
	// Open reads the file. The error is ErrMissing if the storage says that there is none. With exact, it returns only that very file:
	// not one to which a server redirects, such as the page of a login. On Linux, it then also reads a local file
	// from its disk, and not from the page cache.
	Open(ctx context.Context, exact bool) (io.ReadCloser, error)
	// Write writes the file, completely or not at all. It overwrites an existing file, unless the callback
	// c.Displace is set to move that file away first.
	Write(ctx context.Context, c Content) error
	// Delete deletes the file. One that does not exist is no error.
	Delete(ctx context.Context) error
	// Confirm double-checks an ErrMissing or ErrDamaged (shown) from opening or reading the file. It returns an error if
	// that result may be false, for example because the storage is briefly down or asks for a login.
	Confirm(ctx context.Context, shown error) error
	// IsFolder reports whether there is a folder in the place of the file.
	IsFolder(ctx context.Context) (bool, error)
}

var (
	// ErrMissing means that the storage itself reports a file as missing. It differs from fs.ErrNotExist, which is also
	// the error for a folder that is not mounted.
	ErrMissing = errors.New("no such file")
	// ErrDamaged means that a file was read, and has the wrong size or checksum.
	ErrDamaged = errors.New("the file is damaged")
	// ErrDeleting means that the storage did not respond to a DELETE, so the file may still be deleted at any moment.
	ErrDeleting = errors.New("the storage did not say whether it has deleted what was left, and may do so later")
)

// SameFile reports whether the URLs of two replicas name the same file, so that deleting one deletes both. It misses
// a match if a storage has several host names or ports.
func SameFile(a, b Replica) bool {
	switch one := a.(type) {
	case *webReplica:
		other, same := b.(*webReplica)
		return same && sameAddress(webAddress(one.url), webAddress(other.url))
	case *folderReplica:
		other, same := b.(*folderReplica)
		return same && one.path == other.path
	case *bucketReplica:
		other, same := b.(*bucketReplica)
		return same && one.client == other.client && one.name == other.name && one.key == other.key
	}
	return false
}

func sameAddress(a, b *url.URL) bool {
	port := func(u *url.URL) string {
		return cmp.Or(u.Port(), map[string]string{"http": "80", "https": "443"}[u.Scheme])
	}
	return strings.EqualFold(a.Hostname(), b.Hostname()) && port(a) == port(b) && path.Clean(a.Path) == path.Clean(b.Path)
}

// Content describes the data to write to a file.
type Content struct {
	Size    int64
	Adler32 string // "" if it is not known
	// From is the source replica.
	From Replica
	// Original is the file information of the source, if that is a user's local file being uploaded and not a
	// replica.
	Original fs.FileInfo
	// Open returns a reader for the data. It may be called several times.
	Open func() (io.ReadCloser, error)
	// Progress is called with the number of bytes that a server-to-server copy has transferred since the previous
	// call. An error aborts the copy.
	Progress func(bytes int64) error
	// Compare reads a file to its end, and returns ErrDamaged if it differs from this content.
	Compare func(io.Reader) error
	// Unconfirmed, if not nil, is set by a Write to a WebDAV server that has compared only the size of the stored file, because
	// the server reports no checksum.
	Unconfirmed *atomic.Bool
	// Mine reports whether this mover is still assigned to write the file. If not, another mover may have written the
	// file, and it must not be deleted.
	Mine func(ctx context.Context) bool
	// Displace, if set, is called to move an existing file away from the destination path, and returns an error if
	// that file must stay. Write then never overwrites or deletes a file at that path. It calls Displace when the
	// new content is complete and the path is occupied, and again if it is still occupied afterwards.
	Displace func(ctx context.Context) error

	// Resumable is set if the caller repeats the write after its process was killed. The temporary file then gets a
	// recognizable name, so that RemoveParts can delete it if it is left behind. In a local folder, Write also
	// deletes the file's older temporary files, and syncs the folder before it returns.
	Resumable bool
	// SyncLater makes a write with Resumable set skip the fsync of the parent folder. The caller must then sync the
	// folders with SyncNames, so that the new file names survive a crash.
	SyncLater bool
	// Writer, if set, identifies the writing process. A Resumable upload to a WebDAV server derives the name of its
	// temporary file from it, so that a retry overwrites the file that a killed upload left behind, even if the
	// server does not list that file. Two processes must never use the same value at the same time.
	Writer string

	// duplicate is set if the source file stays in place until its copy is verified. Deleting a broken copy then
	// loses no data, so Write may delete it instead of having the callback Displace move it aside.
	duplicate bool
}

func (c *Content) noteConfirmation(isConfirmed bool) {
	if c.Unconfirmed != nil {
		c.Unconfirmed.Store(!isConfirmed)
	}
}

// Replicas finds files by their PFNs: in folders of this host by file://, by HTTP and WebDAV, and in object stores.
type Replicas struct {
	folders []*folder
	fences  sync.Map // the paths that were passed to Fence
	web     *web
	asked   sync.Map // the folders whose query for free space has not returned yet

	mu     sync.Mutex
	stores map[string]*objectStore // by endpoint
}

// Schemes are the URL schemes that Replicas supports, besides file.
var Schemes = [...]string{"dav", "davs", "http", "https", "s3", "s3s"}

// OpenReplicas returns a Replicas whose file:// PFNs are confined to the given folders. A missing folder is no error;
// Folders reports it. OpenReplicas does not connect to any server.
func OpenReplicas(folders []string, access WebAccess) (*Replicas, error) {
	r := &Replicas{web: newWeb(access), stores: map[string]*objectStore{}}
	for _, name := range folders {
		f, err := newFolder(name)
		if err != nil {
			return nil, err
		}
		r.folders = append(r.folders, f)
	}
	// Open the local folders now. A missing folder is ignored here, because every call of Folders reports it.
	_, _ = r.Folders(context.Background())
	return r, nil
}

// Close closes the local folders that were opened for file:// PFNs.
func (r *Replicas) Close() {
	for _, f := range r.folders {
		f.close()
	}
}

// Find returns the file at the first usable PFN in a list of alternatives. It tries S3 PFNs last, because they need
// separate S3 credentials.
func (r *Replicas) Find(pfns []string) (Replica, error) {
	if len(pfns) == 0 {
		return nil, errors.New("no protocol of the RSE allows it")
	}
	var (
		object  *url.URL
		outside error
	)
	for _, pfn := range pfns {
		u, err := parsePFN(pfn)
		if err != nil {
			return nil, err
		}
		switch u.Scheme {
		case "file":
			file, err := r.inFolders(u)
			if err == nil {
				return file, nil
			}
			outside = cmp.Or(outside, err)
		case "http", "https", "dav", "davs":
			return &webReplica{web: r.web, url: u}, nil
		case "s3", "s3s":
			object = cmp.Or(object, u)
		}
	}
	if object != nil {
		return r.inBucket(object)
	}
	if outside != nil {
		return nil, outside
	}
	return nil, fmt.Errorf("%s: this mover knows only dav, davs, file, http, https, s3, s3s", pfns[0])
}

// parsePFN returns the URL of a PFN. A PFN is not escaped: all that follows the address is the path, also
// #, ? and %.
func parsePFN(pfn string) (*url.URL, error) {
	scheme, rest, _ := strings.Cut(pfn, "://")
	address, name, _ := strings.Cut(rest, "/")
	u, err := url.Parse(scheme + "://" + address)
	if err != nil {
		return nil, err
	}
	if strings.ContainsAny(scheme+address, "#?") {
		return nil, fmt.Errorf("the address of %s has a # or a ?: correct the protocol of its RSE", u.Hostname())
	}
	u.Path = "/" + name
	return u, nil
}

// TrashFolder is the folder below an RSE's prefix in which movers keep deleted files.
const TrashFolder = ".dapple-trash"

// ErrExists means that a name is in use and must not be overwritten.
var ErrExists = errors.New("the name is in use")

// Info describes a stored file. The times and the checksums are zero if the storage cannot tell.
type Info struct {
	Size     int64
	Modified time.Time
	// Clock is the time by the storage's own clock at which it gave this description.
	Clock time.Time
	// Adler32 has 8 and MD5 has 32 hexadecimal digits, in lower case.
	Adler32, MD5 string
}

// Stored is a Replica that can be described and renamed. Every Replica that Replicas.Find returns is
// a Stored file.
type Stored interface {
	Replica
	// Stat returns the size, times and checksums of the file with exactly this name, never those of a file with
	// another name. The error is ErrMissing if the storage says that there is no such file. If the name is a folder,
	// Stat fails.
	Stat(ctx context.Context) (Info, error)
	// Rename gives the file another name on the same storage, and makes the folders for it. The error
	// is ErrExists if that name is in use, and ErrMissing if there is no file. If the storage cannot
	// rename, the file is copied, compared and then deleted. After an error, it has at least one of the names.
	Rename(ctx context.Context, to Stored) error
}

var (
	_ Stored = (*folderReplica)(nil)
	_ Stored = (*webReplica)(nil)
	_ Stored = (*bucketReplica)(nil)

	errOtherStorage = errors.New("a file cannot be renamed to another storage")
)

// maxTwins is the maximum number of times that a write moves an existing file out of the way to use its name. Once
// may not be enough: behind a redirector, several data servers may each have a file of that name (twins).
const maxTwins = 8

// claimName calls create to store a file under its final name. If create returns ErrExists, claimName calls
// c.Displace to move the existing file out of the way, and tries again, up to maxTwins times.
func (c *Content) claimName(ctx context.Context, create func() error) error {
	for attempt := 0; ; attempt++ {
		err := create()
		if !errors.Is(err, ErrExists) || attempt == maxTwins {
			return err
		}
		if err := c.Displace(ctx); err != nil {
			return err
		}
	}
}
