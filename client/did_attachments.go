package client

import (
	"context"
	"iter"
	"net/http"
)

// Attach attaches children to a dataset or container.
func (c *Client) Attach(ctx context.Context, parent DIDName, children []DIDName) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("dids", parent.Scope, parent.Name, "dids"), map[string]any{"dids": children})
}

// AttachedFile is a file to attach and to register at an RSE. Empty fields are not sent. A
// registered file needs no size or checksums, but any that are sent must match the catalogue.
type AttachedFile struct {
	Scope   string  `json:"scope"`
	Name    string  `json:"name"`
	Bytes   *uint64 `json:"bytes,omitempty"`
	Adler32 string  `json:"adler32,omitempty"`
	MD5     string  `json:"md5,omitempty"`
	SHA256  string  `json:"sha256,omitempty"`
	PFN     string  `json:"pfn,omitempty"`
}

// AttachAt atomically attaches files to a dataset and adds their replicas at an RSE. Existing
// replicas do not change, and cause ErrConflict if they have another PFN or are not available.
func (c *Client) AttachAt(ctx context.Context, dataset DIDName, rse string, files []AttachedFile) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("dids", dataset.Scope, dataset.Name, "dids"), map[string]any{"dids": files, "rse": rse})
}

// Attachment names a dataset or container, and the children to attach to it.
type Attachment struct {
	Scope    string    `json:"scope"`
	Name     string    `json:"name"`
	Children []DIDName `json:"dids"`
}

// AttachMany atomically attaches children to many collections. With ignoreDuplicate, a child that
// is already attached is not a conflict.
func (c *Client) AttachMany(ctx context.Context, attachments []Attachment, ignoreDuplicate bool) error {
	return c.sendWrite(ctx, http.MethodPost, "/dids/attachments", map[string]any{
		"attachments": attachments, "ignore_duplicate": ignoreDuplicate,
	})
}

// AttachAgain is like AttachMany, but ignores duplicates and also attaches to closed collections.
// The account must be allowed to reopen them.
func (c *Client) AttachAgain(ctx context.Context, attachments []Attachment) error {
	return c.sendWrite(ctx, http.MethodPost, "/dids/attachments", map[string]any{
		"attachments": attachments, "ignore_duplicate": true, "into_closed": true,
	})
}

// Detach atomically detaches children from a dataset or container.
func (c *Client) Detach(ctx context.Context, parent DIDName, children []DIDName) error {
	return c.sendWrite(ctx, http.MethodDelete, escapePath("dids", parent.Scope, parent.Name, "dids"), map[string]any{"dids": children})
}

// Child is a DID that is attached to a collection.
type Child struct {
	Scope string  `json:"scope"`
	Name  string  `json:"name"`
	Type  string  `json:"type"`
	Bytes *uint64 `json:"bytes"`
}

// ListContent lists the direct children of a DID.
func (c *Client) ListContent(ctx context.Context, did DIDName) iter.Seq2[Child, error] {
	return streamLines[Child](ctx, c, request{method: http.MethodGet, path: escapePath("dids", did.Scope, did.Name, "dids")})
}

// File is the name, size and checksum of a file in a dataset or container, as ListFiles returns it.
type File struct {
	Scope   string  `json:"scope"`
	Name    string  `json:"name"`
	Bytes   uint64  `json:"bytes"`
	Adler32 *string `json:"adler32"`
	// SHA256 is empty if the file has none.
	SHA256 string `json:"sha256,omitempty"`
}

// ListFiles lists the files below a DID.
func (c *Client) ListFiles(ctx context.Context, did DIDName) iter.Seq2[File, error] {
	return streamLines[File](ctx, c, request{method: http.MethodGet, path: escapePath("dids", did.Scope, did.Name, "files")})
}

// ContainedFile is a file below a collection.
type ContainedFile struct {
	Scope       string `json:"scope"`
	Name        string `json:"name"`
	ParentScope string `json:"parent_scope"`
	ParentName  string `json:"parent_name"`
}

// FilesOfMany lists the files below several collections, one collection at a time. It skips
// collections that do not exist. Rucio accepts at most 1,000 collections.
func (c *Client) FilesOfMany(ctx context.Context, collections []DIDName) iter.Seq2[ContainedFile, error] {
	return streamLines[ContainedFile](ctx, c, request{
		method: http.MethodPost, path: "/dids/bulkfiles", body: map[string]any{"dids": collections}, reads: true,
	})
}
