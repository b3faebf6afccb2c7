package storage

import (
	"context"
	"net/url"
	"strings"
)

const (
	namesUnknown int32 = iota
	// namesEscaped means that the server percent-encodes file names in WebDAV listings, as RFC 4918 requires.
	namesEscaped
	// namesPlain means that the server does not percent-encode file names in WebDAV listings. XRootD is such a
	// server.
	namesPlain
)

// listEntries returns the entries of a folder, and the folder itself. Their Href is the unescaped path at the
// server.
func (l *webListing) listEntries(ctx context.Context, path string) ([]properties, error) {
	found, err := l.server.getProperties(ctx, l.urlOf(path), "1")
	for i := range found {
		found[i].Href = l.resolveHref(ctx, found[i].Href)
	}
	return found, err
}

// urlOf returns the address of a path at the server.
func (l *webListing) urlOf(path string) *url.URL {
	u := *l.url
	u.Path, u.RawPath = path, ""
	return &u
}

// resolveHref returns the path that an href in a WebDAV listing names. Some servers percent-encode hrefs and others
// do not, so an href with a % is ambiguous. The first such href for which one of the two readings names an existing
// file decides for the whole listing.
func (l *webListing) resolveHref(ctx context.Context, href string) string {
	plain := href
	if _, rest, whole := strings.Cut(href, "://"); whole {
		_, plain, _ = strings.Cut(rest, "/")
		plain = "/" + plain
	}
	escaped, err := url.PathUnescape(plain)
	if escaped == plain {
		return plain
	}
	if err != nil || strings.ContainsAny(plain, "#?") {
		l.names.Store(namesPlain)
	}
	if l.names.Load() == namesUnknown {
		l.learnEscaping(ctx, escaped, plain)
	}
	if l.names.Load() == namesPlain {
		return plain
	}
	return escaped
}

// learnEscaping finds out whether the server escapes the names in listings: it queries both paths that an href may
// mean. If the responses are inconclusive, a later file decides.
func (l *webListing) learnEscaping(ctx context.Context, escaped, plain string) {
	isEscaped, err := l.server.exists(ctx, l.urlOf(escaped))
	if err != nil {
		return
	}
	isPlain, err := l.server.exists(ctx, l.urlOf(plain))
	switch {
	case err != nil || isEscaped == isPlain:
	case isEscaped:
		l.names.Store(namesEscaped)
	default:
		l.names.Store(namesPlain)
	}
}
