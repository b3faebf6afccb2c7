package storage

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

func (r *webReplica) Stat(ctx context.Context) (Info, error) {
	r.described.Store(false)
	if err := r.checkName(ctx); err != nil {
		return Info{}, err
	}
	// Ignore an error from PROPFIND: on some servers, a login may read files but not list them.
	found, _ := r.getProperties(ctx, r.url, "0")
	if len(found) > 0 && found[0].isFolder() {
		return Info{}, r.folderError()
	}
	response, err := r.sendHead(ctx)
	if isMissing(err) || isMissingBehind(err) {
		return Info{}, missingError{err}
	}
	if err != nil {
		return Info{}, err
	}
	if response.StatusCode != http.StatusOK {
		return Info{}, fmt.Errorf("HEAD %s: answered %s, which does not describe the file", formatURL(r.url), response.Status)
	}
	info := Info{Size: response.ContentLength}
	info.Adler32, info.MD5 = parseDigests(response.Header)
	info.Clock, _ = http.ParseTime(response.Header.Get("Date"))
	info.Modified, _ = http.ParseTime(response.Header.Get("Last-Modified"))
	if info.Modified.IsZero() && len(found) == 1 {
		info.Modified = found[0].modifiedTime()
	}
	if info.Size < 0 {
		read, err := readFingerprint(ctx, r)
		if err != nil {
			return Info{}, err
		}
		info.Size, info.Adler32 = int64(read.Bytes), read.Adler32
	}
	r.described.Store(len(found) == 1)
	return info, nil
}

// checkName returns an error if the server would misread the file's name. XRootD cuts a name at a question mark, even
// an escaped one.
func (r *webReplica) checkName(ctx context.Context) error {
	if !strings.Contains(r.url.Path, "?") {
		return nil
	}
	other := *r.url
	other.Path, other.RawPath = r.url.Path+"-dapple-check-"+rand.Text(), ""
	holder, err := (&webReplica{web: r.web, url: &other}).findHolder(ctx)
	if holder != "" || r.servers.traitsOf(r.url).xrootd.Load() {
		return fmt.Errorf("%s is not touched, because the server ends names at a question mark, and would take it for another file", formatURL(r.url))
	}
	return err
}

func (r *webReplica) folderError() error {
	return fmt.Errorf("%s is a folder: if the replica is a mistake, delete it from the catalogue", formatURL(r.url))
}

// sendHead sends a HEAD request for the replica's file, and returns the response, which includes a checksum if the
// server has one (RFC 3230). It fails if the response is for another path.
func (r *webReplica) sendHead(ctx context.Context) (*http.Response, error) {
	response, err := r.sendToHolder(ctx, http.MethodHead, http.Header{"Want-Digest": {"adler32"}})
	// Retry without asking for a checksum: XRootD refuses the request if it has no checksums, and other servers
	// respond 202 while they compute one. Retry after a 404 too, because a redirector may send several requests in
	// a row to a data server that lacks the file, although another server has it.
	if hasWebStatus(err) || err == nil && response.StatusCode != http.StatusOK {
		response, err = r.sendToHolder(ctx, http.MethodHead, nil)
	}
	if hasWebStatus(err, http.StatusMethodNotAllowed, http.StatusNotImplemented) {
		response, err = r.sendToHolder(ctx, http.MethodGet, nil)
	}
	if err != nil {
		return nil, err
	}
	_ = response.Body.Close()
	if err := checkPath(r.url, response); err != nil {
		return nil, fmt.Errorf("HEAD %s: %w", formatURL(r.url), err)
	}
	return response, nil
}

// parseDigests returns the checksums in a response's Digest header as lower-case hexadecimal. A checksum that is
// missing or malformed is "".
func parseDigests(header http.Header) (adler32, md5 string) {
	for digest := range strings.SplitSeq(strings.Join(header.Values("Digest"), ","), ",") {
		kind, value, _ := strings.Cut(strings.TrimSpace(digest), "=")
		switch strings.ToLower(kind) {
		case "adler32":
			if sum, err := strconv.ParseUint(value, 16, 32); err == nil {
				adler32 = fmt.Sprintf("%08x", sum)
			}
		case "md5":
			if sum, err := base64.StdEncoding.DecodeString(value); err == nil && len(sum) == 16 {
				md5 = hex.EncodeToString(sum)
			}
		}
	}
	return adler32, md5
}
