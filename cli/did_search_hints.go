package cli

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/text/where"
)

// explainTimeout bounds the searches that explain an empty result, because each may read a whole
// scope.
const explainTimeout = 3 * time.Second

// onEmpty wraps a list, and calls the function then if the list yields neither an item nor an error.
func onEmpty[T any](list iter.Seq2[T, error], then func()) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		none := true
		for item, err := range list {
			if none = false; !yield(item, err) {
				return
			}
		}
		if none {
			then()
		}
	}
}

// explainEmpty says why a search found no DIDs. It warns of each metadata condition whose key no DID has, or whose
// value has another type than the stored one. It ignores its own errors, because the search itself has succeeded.
func explainEmpty(ctx context.Context, api *client.Client, search client.DIDSearch, conditions []string, warnings io.Writer) {
	ctx, stop := context.WithTimeout(ctx, explainTimeout)
	defer stop()
	for _, text := range conditions {
		c, err := where.Parse(text)
		if c = c.Plain(); err != nil || c.Value == "None" || c.Key == "guid" || c.Key == "created_after" || c.Key == "created_before" {
			// Give no hint for these conditions. A search by GUID is cheap, but finding out why it is empty would
			// scan the whole scope. created_after and created_before are search options, not metadata keys.
			continue
		}
		var warning string
		switch holder, err := findDIDWithKey(ctx, api, search, c.Key); {
		case err != nil:
		case holder == nil:
			warning = fmt.Sprintf("none of the searched DIDs has a value for the key %q%s", c.Key, keyHint(ctx, api, search, c.Key))
		default:
			if stored, isText := readCustomText(ctx, api, *holder, c.Key); isText {
				warning = c.Mismatch(stored)
			}
		}
		if warning != "" {
			fmt.Fprintln(warnings, "warning:", warning)
		}
	}
}

// findDIDWithKey returns the first of the searched DIDs that has a value for a key, or nil.
func findDIDWithKey(ctx context.Context, api *client.Client, search client.DIDSearch, key string) (*client.DIDName, error) {
	probe := client.DIDSearch{Scope: search.Scope, Name: search.Name, Type: search.Type, Limit: 1, Conditions: map[string]string{key + ".ne": "None"}}
	for d, err := range findDIDs(ctx, api, probe, io.Discard, false) {
		return &client.DIDName{Scope: d.Scope, Name: d.Name}, err
	}
	return nil, nil
}

// keyHint returns a "did you mean" suffix for a metadata key that no DID has, or "".
func keyHint(ctx context.Context, api *client.Client, search client.DIDSearch, key string) string {
	lower := strings.ToLower(key)
	if lower == "size" {
		return "; the size has the key bytes"
	}
	for _, other := range []string{lower, strings.ToUpper(key[:min(1, len(key))]) + lower[min(1, len(lower)):], strings.ToUpper(key)} {
		if other == key {
			continue
		}
		if holder, err := findDIDWithKey(ctx, api, search, other); err == nil && holder != nil {
			return fmt.Sprintf("; did you mean %q?", other)
		}
	}
	return ""
}

// readCustomText returns the value of a DID's custom metadata key, if that value is a string.
func readCustomText(ctx context.Context, api *client.Client, did client.DIDName, key string) (text string, isText bool) {
	for meta, err := range api.MetadataOfMany(ctx, []client.DIDName{did}, "JSON") {
		isText = err == nil && json.Unmarshal(meta[key], &text) == nil
	}
	return text, isText
}
