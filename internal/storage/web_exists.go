package storage

import (
	"context"
	"encoding/xml"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
)

// exists reports whether a file or folder exists at a URL. It returns false only if the URL's own server reports
// it missing, not a server reached through a redirect. Without a clear response it returns an error, because false
// may lead to deletions.
func (w *web) exists(ctx context.Context, u *url.URL) (bool, error) {
	server, err := w.findServer(ctx, u)
	return server != "", err
}

// findServer returns the host of the server that has a file or folder, after redirects, or "" if the name does not
// exist.
func (w *web) findServer(ctx context.Context, u *url.URL) (server string, err error) {
	response, err := w.sendWithoutBody(ctx, http.MethodHead, u, nil)
	if hasWebStatus(err, http.StatusMethodNotAllowed, http.StatusNotImplemented) && !strings.HasSuffix(u.Path, "/") {
		if _, failed := w.getProperties(ctx, u, "0"); hasWebStatus(failed, http.StatusMethodNotAllowed, http.StatusNotImplemented) {
			response, err = w.sendWithoutBody(ctx, http.MethodGet, u, nil)
		}
	}
	if err == nil {
		_ = response.Body.Close()
		if err := checkPath(u, response); err != nil {
			return "", fmt.Errorf("HEAD %s: %w", formatURL(webAddress(u)), err)
		}
		return response.Request.URL.Host, nil
	}
	if hasWebStatus(err, http.StatusBadRequest, http.StatusForbidden, http.StatusMethodNotAllowed, http.StatusNotImplemented) {
		refused := err
		found, err := w.getProperties(ctx, u, "0")
		switch {
		// Do not trust a 404 to PROPFIND after a 403 to the first request: the storage system EOS also responds
		// with 404 if access to the file is denied.
		case isMissing(err) && hasWebStatus(refused, http.StatusForbidden):
			return "", refused
		case isMissing(err):
			return "", nil
		case err == nil && len(found) != 1:
			err = fmt.Errorf("PROPFIND %s: the response describes %d files instead of one", formatURL(webAddress(u)), len(found))
		}
		if err != nil {
			return "", fmt.Errorf("%w; %w", refused, err)
		}
		return u.Host, nil
	}
	if isMissing(err) {
		err = nil
	}
	return "", err
}

// isMissingBehind reports whether a data server behind a redirector has responded that it lacks a file. Another
// data server may have it.
func isMissingBehind(err error) bool {
	var answer *statusError
	return errors.As(err, &answer) && (answer.code == http.StatusNotFound || answer.code == http.StatusGone) &&
		!isAskedServer(answer.asked, answer.from) && samePath(answer.asked, answer.from)
}

// isMissing reports whether the server that was asked has responded that it lacks the file, without a redirect.
func isMissing(err error) bool {
	var answer *statusError
	return errors.As(err, &answer) && (answer.code == http.StatusNotFound || answer.code == http.StatusGone) && sameResource(answer.asked, answer.from)
}

// isFolder reports whether the URL names an existing folder. Servers without WebDAV have no folders.
func (w *web) isFolder(ctx context.Context, u *url.URL) (bool, error) {
	found, err := w.getProperties(ctx, u, "0")
	if hasWebStatus(err, http.StatusNotFound, http.StatusGone, http.StatusBadRequest, http.StatusMethodNotAllowed, http.StatusNotImplemented) || errors.Is(err, errNoWebDAV) {
		return false, nil
	}
	return err == nil && len(found) > 0 && found[0].isFolder(), err
}

// propfindBody is the body of a PROPFIND that asks for the type and the modification time of each file.
const propfindBody = `<?xml version="1.0" encoding="utf-8"?><propfind xmlns="DAV:"><prop><resourcetype/><getlastmodified/></prop></propfind>`

// errNoWebDAV is the error for a response that is a success, but not one of WebDAV.
var errNoWebDAV = errors.New("not the response of a WebDAV server")

// getProperties returns the properties of a file or folder. With the depth 1, it also returns those of a folder's
// entries.
func (w *web) getProperties(ctx context.Context, u *url.URL, depth string) ([]properties, error) {
	return w.sendPropfind(ctx, u, depth, propfindBody)
}

// sendPropfind sends a PROPFIND with the body question, and returns the properties of each file in the response.
func (w *web) sendPropfind(ctx context.Context, u *url.URL, depth, question string) ([]properties, error) {
	address := webAddress(u)
	request, err := http.NewRequestWithContext(ctx, "PROPFIND", address.String(), strings.NewReader(question))
	if err != nil {
		return nil, err
	}
	request.Header.Set("Depth", depth)
	request.Header.Set("Content-Type", "application/xml; charset=utf-8")
	response, err := w.sendRequest(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	found, err := readProperties(response)
	if err == nil {
		err = checkPath(address, response)
	}
	if last := response.Request.URL; err == nil && depth != "0" && !isAskedServer(address, last) {
		err = fmt.Errorf("redirected to %s, which may list only its own files: give a listing of the files of all its servers with --storage-dump, together with --storage", last.Host)
	}
	if err != nil {
		return nil, fmt.Errorf("PROPFIND %s: %w", formatURL(address), err)
	}
	return found, nil
}

// properties holds a server's response for one file or folder (RFC 4918, section 14.24).
type properties struct {
	Href string         `xml:"href"`
	Stat []propertyStat `xml:"propstat"`
}

type propertyStat struct {
	Modified string    `xml:"prop>getlastmodified"`
	Folder   *struct{} `xml:"prop>resourcetype>collection"`
	Free     string    `xml:"prop>quota-available-bytes"`
	Used     string    `xml:"prop>quota-used-bytes"`
}

func (p *properties) isFolder() bool {
	return slices.ContainsFunc(p.Stat, func(s propertyStat) bool { return s.Folder != nil })
}

// modifiedTime returns when the file was written, or the zero time if the server does not say.
func (p *properties) modifiedTime() (t time.Time) {
	for _, s := range p.Stat {
		if at, err := http.ParseTime(s.Modified); err == nil {
			t = at
		}
	}
	return t
}

// maxProperties is the maximum size of a response to PROPFIND, in bytes. A folder of a million files needs about
// 500 MB.
const maxProperties = 4 << 30

// readProperties reads a response to PROPFIND to its end.
func readProperties(response *http.Response) (all []properties, err error) {
	if response.StatusCode != http.StatusMultiStatus {
		return nil, fmt.Errorf("%w: %s", errNoWebDAV, response.Status)
	}
	var found struct {
		XMLName xml.Name     `xml:"DAV: multistatus"`
		All     []properties `xml:"response"`
	}
	if err := xml.NewDecoder(io.LimitReader(response.Body, maxProperties)).Decode(&found); err != nil {
		return nil, err
	}
	total := len(found.All)
	// An entry without properties has only a status, which means that the server could not read that file.
	all = slices.DeleteFunc(found.All, func(p properties) bool { return len(p.Stat) == 0 })
	if len(all) < total {
		return nil, fmt.Errorf("the server cannot tell about %d of %d files", total-len(all), total)
	}
	return all, nil
}
