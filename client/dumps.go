package client

import (
	"context"
	"io"
	"net/http"
	"net/url"
	"strconv"
)

// Dump is a stream with a dump of the catalogue. The caller must close it. Reading returns
// io.ErrUnexpectedEOF if the transfer is interrupted.
type Dump struct {
	io.ReadCloser
	// Index is the log index of the snapshot that all lines show.
	Index uint64
	// Next is the cursor of the next page. It is empty after the last page.
	Next string
	// Partial is set if the dump has only the scopes of an application.
	Partial bool
}

// DumpFiles returns every file with its replicas and datasets, as one JSON value per line. It
// requires root, an admin or a reader.
func (c *Client) DumpFiles(ctx context.Context) (*Dump, error) {
	return c.openDump(ctx, request{path: "/dumps/files"}, false)
}

// DumpVisibleFiles is like DumpFiles, but also serves an application, which gets only the files of
// its own scopes.
func (c *Client) DumpVisibleFiles(ctx context.Context) (*Dump, error) {
	return c.openDump(ctx, request{path: "/dumps/files"}, true)
}

// DumpReplicas returns the replicas at the RSEs of an expression, in the format of Rucio's replica
// dumps. An empty expression selects all RSEs. It requires root, an admin or a reader.
func (c *Client) DumpReplicas(ctx context.Context, expression string) (*Dump, error) {
	return c.openDump(ctx, replicaDumpRequest(expression), false)
}

// DumpVisibleReplicas is like DumpReplicas, but also serves an application, which gets only the
// replicas of its own scopes.
func (c *Client) DumpVisibleReplicas(ctx context.Context, expression string) (*Dump, error) {
	return c.openDump(ctx, replicaDumpRequest(expression), true)
}

func replicaDumpRequest(expression string) request {
	r := request{path: "/dumps/replicas"}
	if expression != "" {
		r.query = url.Values{"rse_expression": {expression}}
	}
	return r
}

// DumpReplicaPage returns one page of DumpReplicas. The page has up to size lines, even if one file
// has several replicas. Pass the Dump.Next of the previous page, or an empty string for the first
// page. A page can be empty even if more pages follow.
func (c *Client) DumpReplicaPage(ctx context.Context, expression, after string, size int) (*Dump, error) {
	r := request{path: "/dumps/replicas", query: url.Values{"rse_expression": {expression}, "page_size": {strconv.Itoa(size)}}}
	if after != "" {
		r.query.Set("after", after)
	}
	return c.openDump(ctx, r, false)
}

// DumpReplicasAtPath is like DumpReplicas, but returns only the replicas that have a path at a non-deterministic RSE,
// or lie in that folder.
func (c *Client) DumpReplicasAtPath(ctx context.Context, rse, path string) (*Dump, error) {
	return c.openDump(ctx, request{path: "/dumps/replicas", query: url.Values{"rse_expression": {rse}, "path": {path}}}, false)
}

func (c *Client) openDump(ctx context.Context, r request, acceptsPartial bool) (*Dump, error) {
	r.method = http.MethodGet
	// A dump is long, and compressing it would cost the node more than sending it.
	r.header = http.Header{"Accept-Encoding": {"identity"}}
	response, err := c.sendWithRetries(ctx, r)
	if err != nil {
		return nil, err
	}
	partial := response.Header.Get("X-Dapple-Partial") != ""
	if partial && !acceptsPartial {
		_ = response.Body.Close()
		return nil, &Error{Status: http.StatusUnauthorized, Class: classDenied, Message: "this needs a complete dump, and so an admin, a reader " +
			"or the RSE's mover; an application lists its own files with dapple dump, DumpVisibleFiles or DumpVisibleReplicas"}
	}
	index, _ := strconv.ParseUint(response.Header.Get("X-Dapple-Index"), 10, 64) // 0 if the server is not Dapple
	return &Dump{response.Body, index, response.Header.Get("X-Dapple-Next"), partial}, nil
}
