package client

import (
	"context"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
)

// headerIgnored lists the parameters and keys of a successful request that had no effect.
const headerIgnored = "X-Dapple-Ignored-Parameters"

// Ignored is a parameter or a key that had no effect, although its request succeeded. See Config.OnIgnored.
type Ignored struct {
	// Method and Path are those of the request.
	Method, Path string
	// Key is the name of the query parameter or of the body's key, such as pfn.
	Key string
	// RSE and Files are set if the node has named the replicas for which the catalogue keeps another value.
	RSE   string
	Files []DIDName
}

// String returns a sentence for the user.
func (i Ignored) String() string {
	if len(i.Files) == 0 {
		return fmt.Sprintf("the value of '%s' had no effect in %s %s", i.Key, i.Method, i.Path)
	}

	files := i.Files[0].Scope + ":" + i.Files[0].Name
	if more := len(i.Files) - 1; more > 0 {
		files += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("the catalogue keeps another value of '%s' for %s at %s", i.Key, files, i.RSE)
}

type handledKeys struct{}

// HandlingKept returns a context for requests whose caller itself acts on the kept values of some keys, for example
// on Added.MetaKept for the key meta. Config.OnIgnored is not called for these keys.
func HandlingKept(ctx context.Context, keys ...string) context.Context {
	return context.WithValue(ctx, handledKeys{}, keys)
}

// report is the only caller of Config.OnIgnored.
func (c *Client) report(ctx context.Context, ignored Ignored) {
	handled, _ := ctx.Value(handledKeys{}).([]string)
	if c.cfg.OnIgnored != nil && !slices.Contains(handled, ignored.Key) {
		c.cfg.OnIgnored(ctx, ignored)
	}
}

// reportIgnored reports the names in the header of a successful response.
func (c *Client) reportIgnored(ctx context.Context, r *request, response *http.Response) {
	for name := range strings.SplitSeq(response.Header.Get(headerIgnored), ",") {
		key, err := url.QueryUnescape(strings.TrimSpace(name))
		if err != nil {
			key = name
		}
		if key != "" && !r.reportsPerItem(key) {
			c.report(ctx, Ignored{Method: r.method, Path: r.path, Key: key})
		}
	}
}

// reportsPerItem reports whether the response's body says for each file whether the catalogue keeps another value of a
// key. That is more exact than the header, which also names metadata that is equal.
func (r *request) reportsPerItem(key string) bool {
	_, ok := r.body.(newFiles)
	if !ok || r.query.Get("on_error") != "report" {
		return false
	}

	return key == "pfn" || key == "state" || key == "meta" || key == "tombstone"
}

// reportKept reports the values that the catalogue has kept in a registration. A tombstone counts only if the item has
// one, because many RSEs give each new replica a tombstone.
func (c *Client) reportKept(ctx context.Context, sent newFiles, added []Added) {
	kept := map[string][]DIDName{}
	note := func(key string, isKept bool, a *Added) {
		if isKept {
			kept[key] = append(kept[key], DIDName{Scope: a.Scope, Name: a.Name})
		}
	}
	for i := range min(len(added), len(sent.Files)) {
		a := &added[i]
		note("pfn", a.PathKept, a)
		note("state", a.StateKept, a)
		note("meta", a.MetaKept, a)
		note("tombstone", a.TombstoneKept && sent.Files[i].Tombstone != "", a)
	}

	for _, key := range slices.Sorted(maps.Keys(kept)) {
		c.report(ctx, Ignored{Method: http.MethodPost, Path: "/replicas", Key: key, RSE: sent.RSE, Files: kept[key]})
	}
}
