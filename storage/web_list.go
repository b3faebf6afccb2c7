package storage

import (
	"context"
	"net/url"
	"strings"
)

const (
	namesUnknown int32 = iota
	// namesEscaped means that names are escaped, as RFC 4918 requires.
	namesEscaped
	// namesPlain means that names are not escaped, as with XRootD.
	namesPlain
)

// entries returns what is in a folder, and the folder itself. Their Href is the path at the server, unescaped.
func (l *webListing) entries(ctx context.Context, path string) ([]properties, error) {
	found, err := l.server.properties(ctx, l.at(path), "1")
	for i := range found {
		found[i].Href = l.path(ctx, found[i].Href)
	}
	return found, err
}

// at returns the address of a path at the server.
func (l *webListing) at(path string) *url.URL {
	u := *l.url
	u.Path, u.RawPath = path, ""
	return &u
}

// path returns the path that a href names. A name with a % can mean two files: the first one that exists shows how the
// server writes names.
func (l *webListing) path(ctx context.Context, href string) string {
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
		l.learn(ctx, escaped, plain)
	}
	if l.names.Load() == namesPlain {
		return plain
	}
	return escaped
}

// learn asks for a file by both names that its href may mean. If the answers do not tell, the next file may.
func (l *webListing) learn(ctx context.Context, escaped, plain string) {
	isEscaped, err := l.server.exists(ctx, l.at(escaped))
	if err != nil {
		return
	}
	isPlain, err := l.server.exists(ctx, l.at(plain))
	switch {
	case err != nil || isEscaped == isPlain:
	case isEscaped:
		l.names.Store(namesEscaped)
	default:
		l.names.Store(namesPlain)
	}
}
