package cli

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"regexp"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/typo"
)

// hintTimeout bounds the lookup of similar names for a "did you mean" hint.
const hintTimeout = 2 * time.Second

// missingKinds maps each "not found" error class to the kind of object and a function that lists the
// existing names.
var missingKinds = map[string]struct {
	kind  string
	names func(context.Context, *client.Client) ([]string, error)
}{
	"RSENotFound":     {"RSE", func(ctx context.Context, api *client.Client) ([]string, error) { return RSEsOf(ctx, api, "") }},
	"AccountNotFound": {"account", accountNames},
	"ScopeNotFound":   {"scope", func(ctx context.Context, api *client.Client) ([]string, error) { return api.Scopes(ctx) }},
}

func accountNames(ctx context.Context, api *client.Client) (names []string, err error) {
	for a, err := range api.ListAccounts(ctx) {
		if err != nil {
			return nil, err
		}
		names = append(names, a.Account)
	}
	return names, nil
}

var quotedName = regexp.MustCompile(`'([^']+)'`)

// missingName returns the name in the message of a "not found" error, or "" if the message is about another kind of
// object. Rucio's classes are too wide for that: a missing attribute of an account is AccountNotFound too.
func missingName(message, kind string) string {
	name := quotedName.FindStringSubmatch(message)
	if name == nil || !strings.Contains(strings.ToLower(message), strings.ToLower(kind)+" ") {
		return ""
	}
	return name[1]
}

// WithNearest rewrites a "not found" error for an RSE, account, scope or DID to suggest the most similar
// existing name.
func WithNearest(api *client.Client, err error) error {
	answered, ok := errors.AsType[*client.Error](err)
	if !ok || any(errors.Unwrap(err)) != any(answered) {
		return err
	}
	missing, known := missingKinds[answered.Class]
	name := missingName(answered.Message, missing.kind)
	if answered.Class == "DataIdentifierNotFound" && name != "" {
		return withNearestDID(api, err, answered.Message, name)
	}
	if !known || name == "" {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), hintTimeout)
	defer cancel()
	message := fmt.Sprintf("there is no %s %s", missing.kind, name)
	if names, listErr := missing.names(ctx, api); listErr == nil {
		if near := nearestName(name, names); near != "" {
			message += "; did you mean " + near + "?"
		}
	}
	return Reword(err, message)
}

// withNearestDID adds a "did you mean" hint to the error for a missing DID. It searches the scope
// for names that share the first half of the missing name.
func withNearestDID(api *client.Client, err error, message, did string) error {
	ctx, cancel := context.WithTimeout(context.Background(), hintTimeout)
	defer cancel()
	scope, name, _ := strings.Cut(did, ":")
	found, listErr := client.Collect(api.SearchDIDs(ctx, client.DIDSearch{Scope: scope, Name: name[:len(name)/2] + "*", Type: "all", Limit: comparedDIDs}))
	names := make([]string, len(found))
	for i, d := range found {
		names[i] = d.Name
	}
	near := nearestName(name, names)
	if listErr != nil || near == "" {
		return err
	}
	return Reword(err, fmt.Sprintf("%s; did you mean %s:%s?", message, scope, near))
}

// comparedDIDs is the maximum number of names that are compared with a name that was not found.
const comparedDIDs = 1000

// nearestName returns the entry of names most similar to name, escaped for a terminal, or "" if none is
// close.
func nearestName(name string, names []string) string {
	return EscapeControls(typo.Nearest(name, names))
}

// kindsOfNames maps the kind of name in a server's "invalid name" error to the word that the user sees.
var kindsOfNames = map[string]string{"rse": "RSE", "scope": "scope", "account": "account", "name": "DID"}

// syntaxOf describes a name pattern for an error message. It has plain wording for the usual RSE pattern.
func syntaxOf(pattern string) string {
	if pattern == `\A[A-Z0-9]+([_-][A-Z0-9]+)*\z` {
		return "names of RSEs have capitals and digits, with single _ or - between them"
	}
	return "the name must match " + pattern
}

// NoRSEMatches rewrites the error for an RSE expression that is invalid or matches nothing, so that it
// quotes the expression. It returns other errors unchanged.
func NoRSEMatches(err error, expression string) error {
	var answered *client.Error
	switch {
	case errors.Is(err, client.ErrNoRSE):
		return Reword(err, fmt.Sprintf("no RSE matches %q", expression))
	case errors.As(err, &answered) && answered.Class == "InvalidRSEExpression":
		return Reword(err, fmt.Sprintf("%q is not an RSE expression: write it like tier=2&country=DE or CERN_DISK|DESY_DISK", expression))
	}
	return err
}

// ExplainExpressionErrors passes a list through, and rewrites errors about an invalid or unmatched RSE expression
// so that they quote the expression.
func ExplainExpressionErrors[T any](items iter.Seq2[T, error], expression string) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for item, err := range items {
			if !yield(item, NoRSEMatches(err, expression)) {
				return
			}
		}
	}
}

// RSEsOf returns the names of the RSEs of an expression.
func RSEsOf(ctx context.Context, api *client.Client, expression string) (names []string, err error) {
	for r, err := range api.ListRSEs(ctx, expression) {
		if err != nil {
			return nil, err
		}
		names = append(names, r.RSE)
	}
	return names, nil
}
