package form

import (
	"net/http"
	"net/url"
	"strings"
)

// badCommand returns the arguments of the dapple command that declares the form's replicas bad.
func badCommand(v url.Values) []string {
	words := []string{"replica", "bad"}
	if !strings.Contains(v.Get("replicas"), "://") {
		words = append(words, v.Get("rse"))
	}
	return append(append(words, nonEmptyLines(v.Get("replicas"))...), "--reason="+v.Get("reason"))
}

// maxRSEBytes bounds the length of an RSE's name times the number of replicas in a request that declares replicas
// bad. The request repeats the name for each replica, so a long name could make it huge.
const maxRSEBytes = 512 << 10

// badRequest builds the request that declares the form's replicas bad. The form has one replica per line.
func badRequest(v url.Values) (Request, error) {
	items, err := itemsIn(v, "replicas")
	if err != nil {
		return Request{}, err
	}
	if most := maxRSEBytes / max(len(items), 1); len(v.Get("rse")) > most {
		return Request{}, Wrong("rse", "This name is too long: with these replicas, the limit is %d bytes.", most)
	}
	var replicas []any
	for _, line := range items {
		if strings.Contains(line, "://") {
			replicas = append(replicas, line)
			continue
		}
		file, whole := DID(line)
		if !whole {
			return Request{}, Wrong("replicas", "“%s” is neither a PFN nor SCOPE:NAME.", line)
		}
		if file["rse"] = v.Get("rse"); file["rse"] == "" {
			return Request{}, Wrong("rse", "Name the RSE: %s may be at several.", line)
		}
		replicas = append(replicas, file)
	}
	return Request{http.MethodPost, "/replicas/bad", map[string]any{"replicas": replicas, "reason": v.Get("reason")}}, nil
}
