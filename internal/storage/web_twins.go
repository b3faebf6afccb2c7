package storage

import (
	"context"
	"errors"
	"fmt"
	"net/http"
)

// Behind a redirector, several data servers may each have a file of the same name. These files are called twins. Stat
// describes one twin, and Delete removes all.

type (
	// expectedKey is the context key for the expected size, time and checksum of a file to delete. A DELETE is not
	// redirected to a data server whose file differs from them. OnlyLike sets it.
	expectedKey struct{}
	// pinnedKey is the context key that tells the HTTP client not to follow redirects for a request.
	pinnedKey struct{}
)

// OnlyLike returns a context in which Delete checks the file at each data server behind a redirector, and fails at
// the first that differs from described, a result of Stat. Without checksums, a newer file counts as different.
func OnlyLike(ctx context.Context, described Info) context.Context {
	return context.WithValue(ctx, expectedKey{}, described)
}

// checkTwin runs before a DELETE follows a redirect to a data server, which may hold a different file of the same
// name. It returns an error if that file differs from the one that the caller expects to delete (see OnlyLike).
func (w *web) checkTwin(next, first *http.Request) error {
	want, asked := first.Context().Value(expectedKey{}).(Info)
	if !asked || first.Method != http.MethodDelete || isAskedServer(first.URL, next.URL) {
		return nil
	}
	ctx := context.WithValue(first.Context(), pinnedKey{}, true)
	status := 0
	// Send HEAD with a request for the checksum first, and then without it, because some servers refuse
	// Want-Digest.
	for _, header := range []http.Header{{"Want-Digest": {"adler32"}}, {}} {
		request := next.Clone(ctx)
		request.Method, request.Header = http.MethodHead, header
		header.Set("Accept-Encoding", "identity")
		w.addCredentials(request, first.URL)
		response, err := w.http.Do(request)
		// Only the HEAD request has failed, and no DELETE was sent to this server. Do not wrap the error, or
		// callers would take it for an unanswered DELETE that may still take effect.
		if err != nil {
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
	return nil // allow the DELETE: the server lacks the file, redirects again, or accepts only DELETE at this URL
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
