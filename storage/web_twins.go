package storage

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// Behind a redirector, several data servers may have a name. Stat describes one of these twins, and Delete removes all.

type (
	// expectedKey is the key of a context's Info: see OnlyLike.
	expectedKey struct{}
	// pinnedKey marks the context of a request that follows no redirect.
	pinnedKey struct{}
)

// OnlyLike returns a context in which Delete fails at the first twin that differs from a description by Stat.
// Without checksums, a twin also differs if it is newer.
func OnlyLike(ctx context.Context, described Info) context.Context {
	return context.WithValue(ctx, expectedKey{}, described)
}

// checkTwin asks the server to which a DELETE is redirected about its file, before the DELETE goes there.
func (w *web) checkTwin(next, first *http.Request) error {
	want, asked := first.Context().Value(expectedKey{}).(Info)
	if !asked || first.Method != http.MethodDelete || sameServer(first.URL, next.URL) {
		return nil
	}
	ctx := context.WithValue(first.Context(), pinnedKey{}, true)
	status := 0
	for _, header := range []http.Header{{"Want-Digest": {"adler32"}}, {}} { // as in sendHead
		request := next.Clone(ctx)
		request.Method, request.Header = http.MethodHead, header
		header.Set("Accept-Encoding", "identity")
		w.addCredentials(request, first.URL)
		response, err := w.http.Do(request)
		if err != nil { // not wrapped: no DELETE is under way
			return fmt.Errorf("%s does not describe its file: %s", next.URL.Host, withoutQueries(err).Error())
		}
		_ = response.Body.Close()
		if status = response.StatusCode; status == http.StatusOK {
			if err := compareTwin(response, want); err != nil {
				return fmt.Errorf("not deleted at %s, which has another file of this name; move that file away: %w", next.URL.Host, err)
			}
			return nil
		}
	}
	if status >= http.StatusInternalServerError && status != http.StatusNotImplemented {
		return fmt.Errorf("%s does not describe its file: it answered %d", next.URL.Host, status)
	}
	return nil // the server lacks the file, redirects again, or takes this address only for a DELETE
}

func compareTwin(response *http.Response, want Info) error {
	adler32, md5 := parseDigests(response.Header)
	byAdler32, byMD5 := adler32 != "" && want.Adler32 != "", md5 != "" && want.MD5 != ""
	modified, _ := http.ParseTime(response.Header.Get("Last-Modified"))
	switch {
	case response.ContentLength >= 0 && response.ContentLength != want.Size:
		return fmt.Errorf("it has %d bytes instead of %d", response.ContentLength, want.Size)
	case byAdler32 && adler32 != want.Adler32, byMD5 && md5 != want.MD5:
		return errors.New("it has another checksum")
	case !byAdler32 && !byMD5 && !want.Modified.IsZero() && modified.After(want.Modified):
		return errors.New("it is newer")
	}
	return nil
}
