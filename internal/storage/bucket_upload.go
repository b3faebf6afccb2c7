package storage

import (
	"bytes"
	"context"
	"crypto/md5"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/minio/minio-go/v7"
)

const (
	// uploadPart is the size of the parts of an upload, each of which is held in memory. Files that
	// would need more than maxParts get larger ones.
	uploadPart = 16 << 20
	maxParts   = 10_000
)

// partSize returns the part size for uploading a file of size bytes: at least least bytes, and enough to fit in
// maxParts parts.
func partSize(size, least int64) int64 { return max(least, (size+maxParts-1)/maxParts) }

// Write uploads large files in parts. The store makes the object when it has all of them, and compares their MD5.
// It avoids the S3 library's PutObject, which holds a whole file in memory for some stores. PutObject also cannot
// pause before the object appears, when Content.Displace must move an existing object out of the way.
func (r *bucketReplica) Write(ctx context.Context, c Content) error {
	source, err := c.Open()
	if err != nil {
		return err
	}
	defer source.Close()
	parts := partReader{source: source, left: c.Size, buffer: make([]byte, min(c.Size, partSize(c.Size, uploadPart))), progress: c.Progress}
	if c.Size <= uploadPart {
		err = r.putWhole(ctx, &c, &parts)
	} else {
		err = r.putParts(ctx, &c, &parts)
	}
	if err != nil {
		return r.explainError(r.key, err)
	}
	info, err := r.client.StatObject(ctx, r.name, r.key, minio.StatObjectOptions{})
	if err == nil && info.Size != c.Size {
		err = fmt.Errorf("has %d bytes after %d were written", info.Size, c.Size)
	}
	return r.explainError(r.key, err)
}

func (r *bucketReplica) coreClient() minio.Core { return minio.Core{Client: r.client} }

// objectOptions returns the options of an upload. Over plain HTTP, the library would sign the body in chunks, which
// Swift refuses, and Ceph refuses for an empty body. The signed header Content-MD5 protects the body instead.
func objectOptions(exclusive bool) minio.PutObjectOptions {
	options := minio.PutObjectOptions{ContentType: "application/octet-stream", DisableContentSha256: true}
	if exclusive {
		options.SetMatchETagExcept("*")
	}
	return options
}

func (r *bucketReplica) putWhole(ctx context.Context, c *Content, parts *partReader) error {
	if err := parts.readNextPart(); err != nil {
		return err
	}
	return r.sendOnlyPart(ctx, c, parts)
}

// sendOnlyPart stores the current part as the whole object.
func (r *bucketReplica) sendOnlyPart(ctx context.Context, c *Content, parts *partReader) error {
	return r.publishObject(ctx, c, func(exclusive bool) error {
		_, err := r.coreClient().PutObject(ctx, r.name, r.key, parts.partBody(), int64(len(parts.buffer)), parts.md5, "", objectOptions(exclusive))
		return err
	})
}

// sendPart uploads the current part, and appends it to the parts that were sent before. A bucket with Object Lock
// requires the part's checksum.
func (r *bucketReplica) sendPart(ctx context.Context, upload string, parts *partReader, sent []minio.CompletePart) ([]minio.CompletePart, error) {
	number := len(sent) + 1
	part, err := r.coreClient().PutObjectPart(ctx, r.name, r.key, upload, number, parts.partBody(), int64(len(parts.buffer)),
		minio.PutObjectPartOptions{Md5Base64: parts.md5, DisableContentSha256: true})
	if err != nil {
		return nil, err
	}
	return append(sent, minio.CompletePart{PartNumber: number, ETag: part.ETag}), nil
}

// putStream uploads data of an unknown length in parts of size bytes, and replaces an existing object.
func (r *bucketReplica) putStream(ctx context.Context, source io.Reader, size int) error {
	parts := &partReader{source: source, progress: func(int64) error { return nil }}
	isFull, err := parts.readUpTo(size)
	if err != nil {
		return err
	}
	if !isFull {
		return r.sendOnlyPart(ctx, &Content{}, parts)
	}

	return r.inParts(ctx, &Content{}, objectOptions(false), func(upload string) (all []minio.CompletePart, err error) {
		for len(parts.buffer) > 0 {
			if all, err = r.sendPart(ctx, upload, parts, all); err != nil {
				return nil, err
			}
			if _, err = parts.readUpTo(size); err != nil {
				return nil, err
			}
		}
		return all, nil
	})
}

func (r *bucketReplica) putParts(ctx context.Context, c *Content, parts *partReader) error {
	return r.inParts(ctx, c, objectOptions(false), func(upload string) (all []minio.CompletePart, err error) {
		for parts.left > 0 {
			if err := parts.readNextPart(); err != nil {
				return nil, err
			}
			if all, err = r.sendPart(ctx, upload, parts, all); err != nil {
				return nil, err
			}
		}
		return all, nil
	})
}

// inParts creates the object with an S3 multipart upload. The callback send uploads the parts. After an error,
// inParts aborts the upload, so that the store drops the parts.
func (r *bucketReplica) inParts(ctx context.Context, c *Content, options minio.PutObjectOptions, send func(upload string) ([]minio.CompletePart, error)) error {
	upload, err := r.coreClient().NewMultipartUpload(ctx, r.name, r.key, options)
	if err != nil {
		return err
	}
	parts, err := send(upload)
	if err == nil {
		err = r.publishObject(ctx, c, func(exclusive bool) error {
			_, err := r.coreClient().CompleteMultipartUpload(ctx, r.name, r.key, upload, parts, objectOptions(exclusive))
			return err
		})
	}
	if err != nil {
		after, cancel := context.WithTimeout(context.WithoutCancel(ctx), cleanupTimeout)
		defer cancel()
		// Ignore a failure of the abort, so that the caller gets the error of the upload itself.
		_ = r.coreClient().AbortMultipartUpload(after, r.name, r.key, upload)
	}
	return err
}

// publishObject calls create, which makes the object. If Content.Displace is set, an existing object must not be
// overwritten: Displace moves it away first, and the store is asked to refuse the write if the name is in use. For
// stores without such conditional writes, such as Swift and Ceph, it only checks beforehand that the name is free.
func (r *bucketReplica) publishObject(ctx context.Context, c *Content, create func(exclusive bool) error) error {
	if c.Displace == nil {
		return create(false)
	}
	return c.claimName(ctx, func() error {
		conditional := !r.store.unconditional.Load()
		if err := r.checkFree(ctx, conditional); err != nil {
			return err
		}
		if !conditional {
			return create(false)
		}
		err := create(true)
		if hasStatus(err, http.StatusPreconditionFailed) {
			return fmt.Errorf("%w: %w", ErrExists, err)
		}
		if !hasStatus(err, http.StatusNotImplemented, http.StatusBadRequest) {
			return err
		}
		if err = r.checkFree(ctx, false); err == nil {
			err = create(false)
		}
		if err == nil {
			r.store.unconditional.Store(true)
		}
		return err
	})
}

// partReader reads a file part by part.
type partReader struct {
	source   io.Reader
	left     int64
	buffer   []byte // the current part
	md5      string // of the current part, in base64
	progress func(bytes int64) error
}

// readNextPart reads the next part. With the last one, it makes sure that the source ends there.
func (p *partReader) readNextPart() error {
	p.buffer = p.buffer[:min(int64(len(p.buffer)), p.left)]
	if _, err := io.ReadFull(p.source, p.buffer); err != nil {
		return fmt.Errorf("read the source: %w", err)
	}
	p.sumPart()
	if p.left -= int64(len(p.buffer)); p.left > 0 {
		return nil
	}
	switch n, err := io.ReadFull(p.source, make([]byte, 1)); {
	case n > 0:
		return errors.New("read the source: it is longer than expected")
	case !errors.Is(err, io.EOF):
		return fmt.Errorf("read the source: %w", err)
	}
	return nil
}

// smallPart is the size of the first buffer for data of an unknown length. Most files of the archive fit into it.
const smallPart = 256 << 10

// readUpTo reads the next part of a source of an unknown length. It reports whether the part has the full size.
func (p *partReader) readUpTo(size int) (isFull bool, err error) {
	p.buffer = p.buffer[:0]
	for len(p.buffer) < size && err == nil {
		switch len(p.buffer) {
		case 0:
			p.buffer = slices.Grow(p.buffer, smallPart)
		case cap(p.buffer):
			p.buffer = slices.Grow(p.buffer, size-len(p.buffer))
		}

		var n int
		n, err = p.source.Read(p.buffer[len(p.buffer):min(cap(p.buffer), size)])
		p.buffer = p.buffer[:len(p.buffer)+n]
	}
	if err != nil && err != io.EOF { //nolint:errorlint // a wrapped io.EOF is a failure of the writer
		return false, err
	}

	p.sumPart()
	return len(p.buffer) == size, nil
}

func (p *partReader) sumPart() {
	sum := md5.Sum(p.buffer)
	p.md5 = base64.StdEncoding.EncodeToString(sum[:])
}

// partBody returns a reader for the current part. Reading it reports progress, because sending one part may take
// longer than the timeout for a stalled copy.
func (p *partReader) partBody() io.Reader { return sentPart{bytes.NewReader(p.buffer), p.progress} }

// sentPart is the request body for one part of an upload. It reports progress, and can seek so that the client can
// retry.
type sentPart struct {
	io.ReadSeeker
	progress func(bytes int64) error
}

func (s sentPart) Read(b []byte) (int, error) {
	if err := s.progress(0); err != nil {
		return 0, err
	}
	return s.ReadSeeker.Read(b)
}
