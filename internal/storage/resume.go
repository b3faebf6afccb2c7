package storage

import (
	"context"
	"crypto/sha1"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"path"
	"strings"
	"sync"
	"uuid"
)

// OpenAt opens a file for reading from an offset, which must be below the file's size. It also returns the offset at
// which the content really begins: 0 if the storage sends only whole files.
func OpenAt(ctx context.Context, file Replica, offset int64) (io.ReadCloser, int64, error) {
	if web, is := file.(*webReplica); is && offset > 0 {
		response, err := web.sendWithoutBody(ctx, http.MethodGet, web.url, http.Header{"Range": {fmt.Sprintf("bytes=%d-", offset)}})
		switch {
		case err != nil && !hasWebStatus(err):
			return nil, 0, err
		case err != nil: // the server refused the range request; request the whole file, which reports any lasting error
		case response.StatusCode == http.StatusOK:
			return response.Body, 0, nil
		case response.StatusCode == http.StatusPartialContent && strings.HasPrefix(response.Header.Get("Content-Range"), fmt.Sprintf("bytes %d-", offset)):
			return response.Body, offset, nil
		default:
			_ = response.Body.Close()
		}
	}
	body, err := file.Open(ctx, false)
	if seeker, can := body.(io.Seeker); err == nil && can && offset > 0 {
		if _, err := seeker.Seek(offset, io.SeekStart); err == nil {
			return body, offset, nil
		}
	}
	return body, 0, err
}

// The name of a resumable write's temporary file contains a UUID. The UUID's first tagBytes bytes derive from the
// file's final name. The rest differs between writers, so that two never share a temporary file. tagLength is the
// offset in the temporary name at which the derived bytes end.
const (
	tagBytes  = 6
	tagLength = len(".dapple-12345678-1234")
)

// partName returns a new temporary name under which to write the file at a path.
func (c *Content) partName(file string) string {
	if !c.Resumable {
		return partName()
	}
	return taggedPartName(file)
}

// webPartName returns the temporary name for an upload to a server. If the write is resumable and c.Writer
// identifies the uploader, the name is always the same for that file, so that a retry overwrites the partial file
// of an earlier attempt.
func (c *Content) webPartName(file string) string {
	if !c.Resumable || c.Writer == "" {
		return c.partName(file)
	}
	return withTag(uuidOfName(c.Writer+"\n"+file), file)
}

// uuidOfName returns the UUID of version 5 (RFC 9562) for a name in the nil namespace. Package uuid lacks that version.
func uuidOfName(name string) uuid.UUID {
	namespace := uuid.Nil()
	sum := sha1.Sum(append(namespace[:], name...))

	id := uuid.UUID(sum[:])
	id[6] = id[6]&0x0f | 0x50 // the version
	id[8] = id[8]&0x3f | 0x80 // the variant
	return id
}

func taggedPartName(file string) string { return withTag(uuid.NewV4(), file) }

func withTag(id uuid.UUID, file string) string {
	tag := sha256.Sum256([]byte(path.Base(file)))
	copy(id[:], tag[:tagBytes])
	return ".dapple-" + id.String() + ".part"
}

// RemoveParts deletes the temporary files that killed Resumable writes of the given files have left. It lists each
// folder once. A write that is still running then fails. progress is called after each step.
func RemoveParts(ctx context.Context, files []Replica, progress func()) error {
	type folder struct {
		file Replica
		tags map[string]bool
	}
	folders := map[string]folder{}
	var failed error
	for _, file := range files {
		var where, name string
		switch file := file.(type) {
		case *folderReplica:
			where, name = path.Split(file.path)
		case *webReplica:
			where, name = parentOf(file.url).String(), file.url.Path
		case *bucketReplica:
			failed = errors.Join(failed, file.explainError(file.key, file.client.RemoveIncompleteUpload(ctx, file.name, file.key)))
			progress()
			continue
		}
		if folders[where].file == nil {
			folders[where] = folder{file, map[string]bool{}}
		}
		folders[where].tags[taggedPartName(name)[:tagLength]] = true
	}
	for _, f := range folders {
		left := func(name string) bool {
			progress()
			return isPart(name) && f.tags[name[:tagLength]]
		}
		switch file := f.file.(type) {
		case *folderReplica:
			failed = errors.Join(failed, ignoreMissing(file.removeBeside(left)))
		case *webReplica:
			failed = errors.Join(failed, file.removeBeside(ctx, left))
		}
	}
	return failed
}

func isPart(name string) bool {
	return len(name) > tagLength && strings.HasPrefix(name, ".dapple-") && strings.HasSuffix(name, ".part")
}

// removeParts deletes the temporary files that earlier processes have left for this file. It lists each folder only
// once per process, and ignores errors, because a leftover does not harm the file.
func (r *folderReplica) removeParts() {
	folder, tag := path.Dir(r.name), taggedPartName(r.name)[:tagLength]
	listed, _ := r.folder.parts.LoadOrStore(folder, sync.OnceValue(func() (parts []string) {
		// The callback always returns false, so this call only lists the folder and deletes nothing.
		_ = r.removeBeside(func(name string) bool {
			if isPart(name) {
				parts = append(parts, name)
			}
			return false
		})
		return parts
	}))
	for _, name := range listed.(func() []string)() {
		if strings.HasPrefix(name, tag) {
			_ = r.root.Remove(path.Join(folder, name))
		}
	}
}

// removeBeside deletes the files in this file's folder for which selected returns true.
func (r *folderReplica) removeBeside(selected func(name string) bool) error {
	folder, err := r.root.Open(path.Dir(r.name))
	if err != nil {
		return err
	}
	defer folder.Close()
	for {
		names, err := folder.Readdirnames(1024)
		for _, name := range names {
			if !selected(name) {
				continue
			}
			if err := ignoreMissing(r.root.Remove(path.Join(path.Dir(r.name), name))); err != nil {
				return err
			}
		}
		if errors.Is(err, io.EOF) {
			return nil
		} else if err != nil {
			return err
		}
	}
}

// removeBeside deletes the files in this file's folder for which selected returns true.
func (r *webReplica) removeBeside(ctx context.Context, selected func(name string) bool) error {
	found, err := r.getProperties(ctx, parentOf(r.url), "1")
	if isMissing(err) {
		return nil
	}
	for i := range found {
		// The name is not URL-decoded: only temporary files are selected, and their names need no escaping.
		name := path.Base(found[i].Href)
		if found[i].isFolder() || !selected(name) {
			continue
		}
		part := &webReplica{web: r.web, url: parentOf(r.url)}
		part.url.Path += name
		err = errors.Join(err, part.removeName(ctx))
	}
	return err
}
