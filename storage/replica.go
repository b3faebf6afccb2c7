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
)

// Replica is a file at the place that a PFN names.
type Replica interface {
	// Open reads the file. The error is ErrMissing if the storage says that there is none. With exact, it returns only that very file:
	// not one to which a server redirects, such as the page of a login.
	Open(ctx context.Context, exact bool) (io.ReadCloser, error)
	// Write writes the file, whole or not at all. It replaces one that is there: see Content.Displace.
	Write(ctx context.Context, c Content) error
	// Delete deletes the file. One that does not exist is no error.
	Delete(ctx context.Context) error
	// Confirm returns an error unless the storage can be believed that the file is missing (ErrMissing) or damaged
	// (ErrDamaged), as shown by Open and by reading: the storage may be away for a moment, or want a login.
	Confirm(ctx context.Context, shown error) error
	// IsFolder reports whether there is a folder in the place of the file.
	IsFolder(ctx context.Context) (bool, error)
}

var (
	// ErrMissing is a file that does not exist, by the word of its storage. It is not fs.ErrNotExist, which is also
	// the error for a folder that is not mounted.
	ErrMissing = errors.New("no such file")
	// ErrDamaged is a file that was read and is not what it should be.
	ErrDamaged = errors.New("the file is damaged")
	// ErrDeleting is a file that may be deleted at any moment, because the storage did not respond a DELETE.
	ErrDeleting = errors.New("the storage did not say whether it has deleted what was left, and may do so later")
)

// SameFile reports whether two replicas are one file, by their URLs: a deletion of one takes the other, too. It cannot
// tell if a storage has several names or ports.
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
	// Original describes the source if that is a file of this host, but no replica.
	Original fs.FileInfo
	// Open may be called several times.
	Open func() (io.ReadCloser, error)
	// Progress is told how many more bytes a direct copy has. It returns an error if the copy is to end.
	Progress func(bytes int64) error
	// Compare reads a file, and returns ErrDamaged if it is not the one that is written.
	Compare func(io.Reader) error
	// Mine reports whether the file is still the mover's to write. If it is not, another mover may have
	// written it, and nothing there may be deleted.
	Mine func(ctx context.Context) bool
	// Displace, if it is set, frees the file's name or refuses to. Write then never overwrites or
	// deletes a file of that name: it calls Displace when the new content is complete and the name is
	// in use, and again if the name is still in use afterwards.
	Displace func(ctx context.Context) error

	// Resumable is for a writer that repeats the work after it was killed. RemoveParts then finds what the write
	// has left. In a folder, Write itself deletes what earlier processes have left of the file, and the name of the
	// file is on the disk when Write returns.
	Resumable bool
	// SyncLater leaves it to the caller to write the name of a Resumable file to the disk, with SyncNames.
	SyncLater bool
	// Writer, if it is set, decides the name of a Resumable part on a WebDAV server, so that the next upload replaces
	// one that the server does not list. Two processes must never use one Writer at the same time.
	Writer string

	// duplicate is set if the content stays at its source until the copy is proven, so that a broken
	// upload may be deleted without Displace.
	duplicate bool
}

// Replicas finds files by their PFNs: in folders of this host by file://, by HTTP and WebDAV, and in object stores.
type Replicas struct {
	folders []*folder
	web     *web
	asked   sync.Map // folders whose file system has not responded yet

	mu     sync.Mutex
	stores map[string]*objectStore // by endpoint
}

// Schemes are those of the protocols that Replicas speaks, besides file.
var Schemes = [...]string{"dav", "davs", "http", "https", "s3", "s3s"}

// OpenReplicas opens the folders that file:// may use, as far as they are there: see Folders. It does not connect yet.
func OpenReplicas(folders []string, access WebAccess) (*Replicas, error) {
	r := &Replicas{web: newWeb(access), stores: map[string]*objectStore{}}
	for _, name := range folders {
		f, err := newFolder(name)
		if err != nil {
			return nil, err
		}
		r.folders = append(r.folders, f)
	}
	_, _ = r.Folders(context.Background()) // the next call says again what is missing
	return r, nil
}

// Close closes the folders.
func (r *Replicas) Close() {
	for _, f := range r.folders {
		f.close()
	}
}

// Find returns the file of the first PFN that can be used. S3 comes last, because it needs keys of its own.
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
			file, err := inFolders(r.folders, u)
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
