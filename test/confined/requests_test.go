package confined

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/console/form"
	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// subject has the values of one request, by the name of the parameter or key. A name with "inner " counts in a list of
// children.
type subject map[string]any

// subjects returns own, granted, foreign and missing items, and own items that refer to foreign ones.
func (s *site) subjects(account string) (all []subject) {
	add := func(scope, name string, changes ...any) {
		rule, pfn := s.rules[scope], pfnOf(scope, name)
		one := subject{
			"scope": scope, "name": name, "dataset": name, "prefix": name[:2], "did": scope + ":" + name, "lfn": scope + ":" + name, "object": scope,
			"rule": rule, "rule_id": rule, "child_rule_id": rule, "pfn": pfn, "pfns": pfn, "url": pfn, "path": "/" + scope + "/" + name,
			"account": account, "rse": "STORE", "rse_expression": "STORE", "expression": "STORE", "guid": foreignGUID, "ids": 1 + len(all)%8,
			"adler32": "00000001", "key": "colour", "group_by": "colour", "where": `{"colour.like": "*red"}`, "filters": `[{"colour": "*red"}]`,
			"follow": false, "open": false, "since": 0, "action": "add_did", "did_type": "dataset", "plugin": "ALL", "with": "pfns,meta,times", "delimiter": "/",
			"tombstone": "2020-01-01T00:00:00", "long": true, "recursive": true, "deep": true, "dynamic_depth": "FILE", "svc": "s3",
		}
		for pair := range slices.Chunk(changes, 2) {
			one[pair[0].(string)] = pair[1]
		}
		all = append(all, one)
	}
	for _, name := range []string{"file", "loose", "set", "box", "pack.zip", "new"} {
		add("team", name)
	}
	add("lent", "set")
	for _, name := range []string{"hushfile", "hushset", "new"} {
		add("hushscope", name)
	}
	add("team", "set", "inner name", "loose", "rse", "DISK", "rse_expression", "DISK")
	add("team", "set", "inner name", "file", "account", "hushowner")
	add("team", "set", "inner scope", "hushscope", "inner name", "hushfile", "child_rule_id", s.rules["hushscope"])
	add("team", "new", "inner name", "file")
	add("team", "new", "pfn", pfnOf("hushscope", "hushfile"))
	add("team", "loose", "path", "/hushscope/hushfile", "rse", "SPARE")
	const hidden = "application_folder.hushowner=hushscope"
	add("team", "file", "rse_expression", hidden, "expression", hidden, "source_replica_expression", hidden, "key", "application_accounts", "path", "/hushscope/hushfile")
	return all
}

func (s subject) valueAt(p requests.Place, nested bool) any {
	name := p.Name
	if name == "" && p.Parent != nil {
		name = p.Parent.Name
	}
	if inner := s["inner "+name]; inner != nil && p.Depth > 1 && (nested || strings.Contains(p.At, "[].dids")) {
		return inner
	}
	switch {
	case s[name] != nil:
		return s[name]
	case name == "type" && p.In == requests.InBody:
		return "DATASET"
	case len(p.Enum) > 0:
		return p.Enum[0]
	case name == "state":
		return "A"
	case p.Kind == requests.Boolean:
		return true
	case p.Kind == requests.Number:
		return 1
	}
	return "1"
}

// essential are the optional places without which a request names nothing, or never ends.
var essential = []string{"?follow", "?did_type", "?key", "?lfn", ".dids", ".replicas", ".files[].pfn", ".reason"}

// apiRequests returns each operation with its essential parts, and with each optional part in turn.
func apiRequests(t *testing.T, subjects []subject) (all []request) {
	operations, err := requests.ReadOperations()
	require.NoError(t, err)
	require.Greater(t, len(operations), 250)
	for _, o := range operations {
		options := [][]string{nil, {"?scope", "?name"}, {"?dataset", "?count"}, {"?count", "?group_by"}, {".rse", ".dids[].bytes", ".dids[].pfn"}}
		for _, p := range o.Places() {
			if !p.Required && p.In != requests.InHeader && !slices.Contains([]string{"?consistency", "?max_stale", "?after", ".nrandom"}, p.At) {
				options = append(options, []string{p.At})
			}
		}
		for _, option := range options {
			for _, s := range subjects {
				all = append(all, build(t, o, s, option))
			}
		}
	}
	return all
}

func build(t *testing.T, o *requests.Operation, s subject, option []string) request {
	built := o.Build(requests.Filler{
		Include: func(p requests.Place) bool {
			wholeFeed := o.Path == "/changes" && p.At == "?since"
			return p.Required || wholeFeed || slices.Contains(essential, p.At) || slices.ContainsFunc(option, p.Contains)
		},
		Count: func(requests.Place) int { return 1 },
		Value: func(p requests.Place) any { return s.valueAt(p, strings.Contains(o.Path, "{name}")) },
	})
	r := request{route: o.String(), method: o.Method, target: built.Target()}
	if built.Body != nil {
		body, err := json.Marshal(built.Body)
		require.NoError(t, err)
		r.body = string(body)
	}
	return r
}

// findInSource returns the first group of each match in the files of a pattern, except tests.
func findInSource(t *testing.T, files, expression string) (found []string) {
	names, err := filepath.Glob(files)
	require.NoError(t, err)
	for _, name := range names {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(name)
		require.NoError(t, err)
		for _, match := range regexp.MustCompile(expression).FindAllStringSubmatch(string(text), -1) {
			found = append(found, match[1])
		}
	}
	slices.Sort(found)
	return slices.Compact(found)
}

// consoleRequests returns each page with several queries, and each form both opened and sent.
func consoleRequests(t *testing.T, subjects []subject) (all []request) {
	pages := findInSource(t, "../../console/console.go", `(?m)^\s+"([^"]+)":\s`)
	actions := findInSource(t, "../../console/form/*.go", `"([a-z-]+)":`)
	require.Greater(t, len(pages), 25)
	variable := regexp.MustCompile(`\{[^}]*\}`)
	for _, s := range subjects {
		fill := func(name string) string { return url.QueryEscape(fmt.Sprint(cmp.Or(s[strings.Trim(name, "{.}")], ""))) }
		for _, page := range pages {
			for _, query := range []string{"?", "?scope={scope}", "?rse={rse}", "?q={did}", "?q={pfn}", "?q={prefix}*", "?q=colour%3D*red"} {
				if page == "changes/next" {
					query += "&since=0" // the default depends on the revision
				}
				if !strings.HasPrefix(query, "?q") || page == "search" || page == "suggest/dids" {
					all = append(all, request{route: "page " + page, method: "GET", target: variable.ReplaceAllStringFunc("/ui/"+page+query, fill)})
				}
			}
		}
		for _, name := range actions {
			action, known := form.Named(name)
			if !known {
				continue
			}
			values := url.Values{}
			for _, f := range action.Fields {
				values.Set(f.Name, fmt.Sprint(cmp.Or[any](s[f.Name], cmp.Or(f.Default, append(f.Choices, "1")[0]))))
			}
			all = append(all, request{"form " + name, "GET", "/ui/actions/" + name + "?" + values.Encode(), ""},
				request{"action " + name, "POST", "/ui/actions/" + name, values.Encode()})
		}
	}
	return all
}
