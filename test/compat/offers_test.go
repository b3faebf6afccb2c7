package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const (
	alwaysRefused = "only the description has changed: nodes have always refused this"
	alwaysNeeded  = "only the description has changed: nodes have always needed this"
)

// gone has what today's program no longer offers, or newly needs, on purpose: a pattern of the lines
// and why.
var gone = map[string]string{
	`needs body POST /trash/report \.markers\[\]\.(id|rse)`: "the list markers is new, and optional",

	`needs body PUT /rules/{rule} \.options\.locks\[\]\.(name|scope)`: "the list locks is new, and optional",

	`answer GET /dids/{scope}/{name}/(associated_)?rules 200  \w+`: "the list was always empty; now it has rules",
	`body POST /dids/{scope}/{name} \.rules \w+`:                   "any value was ignored; now it is a list of rules",

	`body POST /replicas \.files\[\]\.((adler32|md5|meta|pfn|state) null|tombstone (array|boolean|number|object))`: "only the description has changed: it made generated clients send values that nodes refuse",

	`body DELETE /(accounts/{account}/identities \.(default|email|password)|dids/{scope}/{name}/dids \.(account|rse)) \w+`: "nodes ignore these keys",

	`body \w+ \S+ \.(default|recursive|inherit|force|details) (array|number|object|string)`: "the description says boolean; nodes still accept 0, 1 and their texts",

	`body POST /replicas/list \.(nrandom|signature_lifetime) (array|boolean|number|object|string)`: "the description says integer; nodes accept what they did",

	`body POST /(accounts/{account}/attr/{key} \.value (boolean|number)|\S+/attr/{key} \.value (array|null|object))`:            alwaysRefused,
	`body POST /dids/(attachments  (boolean|null|number|string)|{scope}/{name}/dids \.account \w+)`:                             alwaysRefused,
	`body POST /replicas/(bad|badreplicas|suspicious) \.replicas\[\] (array|boolean|null|number)`:                               alwaysRefused,
	`body POST /replicas/bad/pfns \.(expires_at (array|boolean|number|object)|pfns (boolean|null|number|object|string))`:        alwaysRefused,
	`body POST /replicas/list \.client_location (array|boolean|number|string)`:                                                  alwaysRefused,
	`body POST /replicas/list \.(schemes (boolean|number|object)|updated_after (array|boolean|object))`:                         alwaysRefused,
	`body POST /rules \.(ask_approval|asynchronous|ignore_availability|locked|purge_replicas|split_container) null`:             alwaysRefused,
	`body (POST \S+/identities \.email|POST /subscriptions/\S+ \.options\.retroactive|PUT /replicas/tombstone \.replicas) null`: alwaysRefused,

	`needs body POST (\S+/identities \.email|\S+/protocols/{scheme} \.impl|/dids \[\]\.(type|dids\[\]\.(name|scope)))`: alwaysNeeded,
	`needs body POST /dids\S* \S*\.rules\[\]\.(account|copies|rse_expression)`:                                         alwaysNeeded,
	`needs body POST /dids/attachments \S*\.(attachments|dids|name|scope)`:                                             alwaysNeeded,
	`needs body POST /replicas( \.files\[\]\.bytes|/bad/pfns \.state|/(dids|getdidsfromreplicas) \.rse)`:               alwaysNeeded,
	`needs body POST /replicas/(bad|badreplicas|suspicious) \.replicas\[\]\.(name|scope)`:                              alwaysNeeded,
	`needs body POST /subscriptions/\S+ \.options\.(comments|filter|lifetime|replication_rules|retroactive)`:           alwaysNeeded,
	`needs body \w+ /subscriptions/\S+ \.options\.replication_rules\[\]\.(activity|copies|rse_expression)`:             alwaysNeeded,
	`needs parameter \w+ /identities/\S+ (identity_key|type|X-Rucio-(Email|Password|Username))`:                        alwaysNeeded,

	`answer GET /config(/{section}(/{option})?)? 200 .* string`: "settings are still text; options that programs set keep their types",

	`(flag|variable) dapple serve .*(httptls-|tlsca|HTTPTLS_|TLSCA).*`: "hidden; TestEarlierSpellings in cmd/dapple/program shows that they work",
}

// A program that was written for a release keeps working: nothing of what the release offered has
// gone, and nothing more is needed.
func TestReleasedInterfacesRemain(t *testing.T) {
	if testing.Short() {
		t.Skip("real processes are left out with -short")
	}
	t.Parallel()
	program, err := today()
	require.NoError(t, err)
	dir := t.TempDir()
	c, err := Start(t.Context(), program, dir, 3)
	require.NoError(t, err)
	c.nodes.CloseAfter(t)
	_, err = c.fill(t.Context(), program) // some metrics appear with their first event
	require.NoError(t, err)
	offers, err := Offers(t.Context(), program, "../..", c.URLs[0])
	require.NoError(t, err)
	explained := map[string]bool{}
	report := func(release, what, line string) {
		for pattern := range gone {
			if regexp.MustCompile("^(?:" + pattern + ")$").MatchString(line) {
				explained[pattern] = true
				return
			}
		}
		t.Errorf("%s %s: %s", release, what, line)
	}
	for _, release := range Releases() {
		content, err := os.ReadFile(filepath.Join("testdata", release, "offers.txt"))
		require.NoError(t, err)
		before := strings.Split(strings.TrimSpace(string(content)), "\n")
		for _, line := range before {
			if !strings.HasPrefix(line, "needs ") && !slices.Contains(offers, line) {
				report(release, "offers what is gone", line)
			}
		}
		for _, line := range offers {
			if isNewNeed(line, before) {
				report(release, "does not need", line)
			}
		}
	}
	for pattern := range gone {
		require.True(t, explained[pattern], "nothing is gone that is like %s", pattern)
	}
}

// isNewNeed reports whether a line is a need of something that was there before without it.
func isNewNeed(line string, before []string) bool {
	need, found := strings.CutPrefix(line, "needs ")
	if !found || slices.Contains(before, line) {
		return false
	}
	kind, rest, _ := strings.Cut(need, " ")
	words := strings.Fields(rest)
	owner := strings.Join(words[:min(2, len(words))], " ") // method and path
	if kind == "flag" {
		return slices.Contains(before, "command "+strings.Join(words[:len(words)-1], " "))
	}
	return slices.Contains(before, "route "+owner)
}
