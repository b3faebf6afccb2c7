package cataloguecmd

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"iter"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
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

// sampler returns the value of a key at the first searched DID that has one. The value may be nil for a built-in key.
type sampler func(ctx context.Context, key string) (value any, found bool, err error)

// explainEmpty says why a search found no DIDs. It warns of each metadata condition whose key no DID has, or for which
// mismatch has a warning about a stored value. It ignores its own errors, because the search itself has succeeded.
func explainEmpty(ctx context.Context, conditions []string, sample sampler, mismatch func(where.Condition, string) string, warnings io.Writer) {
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
		switch stored, found, err := sample(ctx, c.Key); {
		case err != nil:
		case !found:
			warning = fmt.Sprintf("none of the searched DIDs has a value for the key %q%s", c.Key, keyHint(ctx, sample, c.Key))
		case stored != nil:
			warning = mismatch(c, valueText(stored))
		}
		if warning != "" {
			fmt.Fprintln(warnings, "warning:", warning)
		}
	}
}

// keyHint returns a "did you mean" suffix for a metadata key that no DID has, or "".
func keyHint(ctx context.Context, sample sampler, key string) string {
	lower := strings.ToLower(key)
	if lower == "size" {
		return "; the size has the key bytes"
	}
	for _, other := range []string{lower, strings.ToUpper(key[:min(1, len(key))]) + lower[min(1, len(lower)):], strings.ToUpper(key)} {
		if other == key {
			continue
		}
		if _, found, err := sample(ctx, other); err == nil && found {
			return fmt.Sprintf("; did you mean %q?", other)
		}
	}
	return ""
}

// sampleDIDs returns the sampler for a search of did list.
func sampleDIDs(api *client.Client, search client.DIDSearch) sampler {
	return func(ctx context.Context, key string) (any, bool, error) {
		probe := client.DIDSearch{Scope: search.Scope, Name: search.Name, Type: search.Type, Limit: 1, Conditions: map[string]string{key + ".ne": "None"}}
		for d, err := range findDIDs(ctx, api, probe, io.Discard, false) {
			if err != nil {
				return nil, false, err
			}
			return readCustomValue(ctx, api, client.DIDName{Scope: d.Scope, Name: d.Name}, key), true, nil
		}
		return nil, false, nil
	}
}

// readCustomValue returns the value of a DID's custom metadata key, or nil.
func readCustomValue(ctx context.Context, api *client.Client, did client.DIDName, key string) (value any) {
	for meta, err := range api.MetadataOfMany(ctx, []client.DIDName{did}, "JSON") {
		if err != nil {
			return nil // a failure only costs a hint
		}
		_ = json.Unmarshal(meta[key], &value)
	}
	return value
}
