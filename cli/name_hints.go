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
	"github.com/dapple-catalogue/dapple/internal/text/typo"
)

// hintTimeout bounds how long an error waits for the names that its item may mean.
const hintTimeout = 2 * time.Second

// missingKinds are the classes of errors about something that does not exist, with what lists the names that it may
// mean.
var missingKinds = map[string]struct {
	kind  string
	names func(context.Context, *client.Client) ([]string, error)
}{
	"RSENotFound":     {"RSE", func(ctx context.Context, api *client.Client) ([]string, error) { return rsesOf(ctx, api, "") }},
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

// withNearest names the RSE, account or scope that a request did not find, and the most similar one that there is.
func withNearest(api *client.Client, err error) error {
	var answered *client.Error
	if !errors.As(err, &answered) || any(errors.Unwrap(err)) != any(answered) {
		return err
	}
	missing, known := missingKinds[answered.Class]
	name := quotedName.FindStringSubmatch(answered.Message)
	if answered.Class == "DataIdentifierNotFound" && name != nil {
		return withNearestDID(api, err, answered.Message, name[1])
	}
	if !known || name == nil || !strings.Contains(strings.ToLower(answered.Message), strings.ToLower(missing.kind)+" ") {
		return err
	}
	ctx, cancel := context.WithTimeout(context.Background(), hintTimeout)
	defer cancel()
	message := fmt.Sprintf("there is no %s %s", missing.kind, name[1])
	if names, listErr := missing.names(ctx, api); listErr == nil {
		if near := nearestName(name[1], names); near != "" {
			message += "; did you mean " + near + "?"
		}
	}
	return explain(&saidError{message, err})
}

// withNearestDID adds the most similar name of the same scope that begins like the one that was not found.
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
	return explain(&saidError{fmt.Sprintf("%s; did you mean %s:%s?", message, scope, near), err})
}

// comparedDIDs is the maximum number of names that are compared with a name that was not found.
const comparedDIDs = 1000

// nearestName returns the name that another one most likely means as a terminal may show it, or "".
func nearestName(name string, names []string) string { return visible(typo.Nearest(name, names)) }

// invalidName matches a node's error for a name that the cluster's schema does not allow.
var invalidName = regexp.MustCompile(`^Problem validating (rse|scope|account|name): '(.*)' does not match '(.*)'(?:: (it .*))?$`)

// kindsOfNames are the names for people of what invalidName finds.
var kindsOfNames = map[string]string{"rse": "RSE", "scope": "scope", "account": "account", "name": "DID"}

// syntaxOf says what a name must be like. Most clusters have the same pattern for RSEs.
func syntaxOf(pattern string) string {
	if pattern == `\A[A-Z0-9]+([_-][A-Z0-9]+)*\z` {
		return "names of RSEs have capitals and digits, with single _ or - between them"
	}
	return "the name must match " + pattern
}

// noRSEMatches names the expression that selects no RSE.
func noRSEMatches(err error, expression string) error {
	var answered *client.Error
	switch {
	case errors.Is(err, client.ErrNoRSE):
		return explain(&saidError{fmt.Sprintf("no RSE matches %q", expression), err})
	case errors.As(err, &answered) && answered.Class == "InvalidRSEExpression":
		return explain(&saidError{fmt.Sprintf("%q is no RSE expression: write it like tier=2&country=DE or CERN_DISK|DESY_DISK", expression), err})
	}
	return err
}

// matched names the expression of a list that selects no RSE.
func matched[T any](items iter.Seq2[T, error], expression string) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for item, err := range items {
			if !yield(item, noRSEMatches(err, expression)) {
				return
			}
		}
	}
}
