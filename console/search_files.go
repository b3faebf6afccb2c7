package console

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/dapple-catalogue/dapple/catalogue/where"
	"github.com/dapple-catalogue/dapple/client"
)

// maxPattern is the length in bytes of the longest pattern that GET /files accepts.
const maxPattern = 1024

// inAnyCase returns the search for the files below a folder whose names contain a text in any case. It returns nil
// for a text with wildcards, which keeps its meaning in Rucio's search.
func inAnyCase(folder, text string) url.Values {
	pattern := folder + "*" + text + "*"
	if strings.Contains(folder+text, "*") || len(pattern) > maxPattern || !utf8.ValidString(pattern) {
		return nil
	}
	conditions, _ := json.Marshal(map[string]string{"name.ilike": pattern}) // strings cannot fail
	return url.Values{"prefix": {folder}, "where": {string(conditions)}}
}

// searchFiles finds files by their names, or by the checksum that the text may be. named is the search for the
// name as it was typed.
func (s *searchPage) searchFiles(p *page, scopes []string, named url.Values, until time.Time) error {
	byName := []url.Values{named}
	if anyCase := inAnyCase("", s.Text); anyCase != nil && (s.Scope == "" || slices.Contains(s.AllScopes, s.Scope)) {
		byName = []url.Values{anyCase}
	}
	for _, wanted := range withChecksum(byName, s.Text, "") {
		if err := s.Files.searchScopes(p, scopes, wanted, "file", until); err != nil {
			return err
		}
		if len(s.Files.Found) > 0 && (usesFileList(wanted) || isChecksumSearch(wanted)) {
			p.Command = searchCommand(s.Files.Found[0].Scope, wanted)
		}
		if wanted.Has("where") && (s.Files.isPartial() || strings.Contains(s.Text, "%")) {
			return s.Files.addAsTyped(p, scopes, named, until)
		}
		if len(s.Files.Found) > 0 || s.Files.isPartial() {
			break
		}
	}
	return nil
}

// addAsTyped adds the files that Rucio's search finds for a name, so that other spellings cannot crowd them out.
// In that search, % may be a wildcard.
func (h *nameHits) addAsTyped(p *page, scopes []string, named url.Values, until time.Time) error {
	var typed nameHits
	if err := typed.searchScopes(p, scopes, named, "file", time.Now().Add(max(time.Until(until), searchTime))); err != nil {
		return err
	}
	listed := map[client.DIDName]bool{}
	for _, d := range typed.Found {
		listed[client.DIDName{Scope: d.Scope, Name: d.Name}] = true
	}
	all := slices.Concat(typed.Found, slices.DeleteFunc(h.Found, func(d didLine) bool { return listed[client.DIDName{Scope: d.Scope, Name: d.Name}] }))
	*h = nameHits{Found: all[:min(len(all), mostHits)], Full: len(all) >= mostHits, Left: max(h.Left, typed.Left)}
	return nil
}

var (
	// jsonConditions matches the start of a JSON object of conditions, but no name such as {draft}.
	jsonConditions = regexp.MustCompile(`^\{\s*"[^"]*"\s*:`)
	// fileOperator matches the filters that dapple ls has, and that Rucio's search refuses.
	fileOperator = regexp.MustCompile(`\.(in|has|i?like)(\.|$)|^name\.[gl]te?$`)
)

// parseConditions returns the conditions in a search text, if it has any. Those of a JSON object have only keys.
func parseConditions(text string) (all []where.Condition, err error) {
	if !jsonConditions.MatchString(text) {
		return where.ParseLine(text)
	}
	var object map[string]json.RawMessage
	if err := json.Unmarshal([]byte(text), &object); err != nil {
		return nil, fmt.Errorf("the conditions are not one JSON object: %w", err)
	}
	for _, key := range slices.Sorted(maps.Keys(object)) {
		all = append(all, where.Condition{Key: key, Operator: "="})
	}
	return all, nil
}

// OnlyFiles reports whether the conditions need the query of dapple ls, which finds no collections.
func (s *searchPage) OnlyFiles() bool {
	return jsonConditions.MatchString(s.Text) ||
		slices.ContainsFunc(s.Conditions, func(c where.Condition) bool { return fileOperator.MatchString(c.Filter()) })
}

// queryFiles finds the files that dapple ls lists for the conditions, within the page's time limit.
func (s *searchPage) queryFiles(p *page) error {
	arguments := []string{s.Text}
	if !jsonConditions.MatchString(s.Text) {
		arguments = nil
		for _, c := range s.Conditions {
			arguments = append(arguments, c.String())
		}
	}
	conditions, err := where.JoinForFiles(arguments) // the page shows the doubts itself
	if err != nil {
		return refuse(http.StatusBadRequest, "%v", err)
	}
	wanted := url.Values{"prefix": {""}, "where": {string(conditions)}}
	err = s.Files.searchScopes(p, s.searchedScopes(), wanted, "file", time.Now().Add(p.searchTimeout()))
	if len(s.Files.Found) > 0 {
		p.Command = searchCommand(s.Files.Found[0].Scope, wanted)
	}
	return err
}
