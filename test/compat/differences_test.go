package compat

import (
	"regexp"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"
)

// difference is a place where an answer is to differ from that of a release.
type difference struct {
	release string // "" for all
	request string // pattern of method and path
	place   string // pattern of what differs, as Answer.differences says it
	why     string
	seen    atomic.Bool
}

// wanted has every difference that is no fault. One that no answer shows any more fails TestOpensDataOfReleases.
var wanted = []*difference{
	{release: "2344e2c", request: "GET /accounts.*", place: `.*\.email: "" became null`, why: "an account without an address has none, as in Rucio"},
	{release: "2344e2c", request: "GET /(dids|replicas)/data/past.*", place: "status: 200 became 404", why: "its lifetime has passed, which this release only stored"},
	{release: "2344e2c", request: "GET /dids/data/.*", place: `.* gone: .*"past".*`, why: "the same, in lists"},
	{release: "2344e2c", request: "GET /changes.*", place: `.* new: .*"name":"past".*`, why: "the same, as an event"},
	{request: "GET /rses/.*/usage/history", place: `.* new: .*"source":"rucio".*`, why: "what the catalogue counts has a history, as in Rucio"},
	{request: "GET /trash/usage", place: `.* new: {"alarm":"the storage of DISK .* evict no last copies .*"files":0,.*`, why: "DISK is full, and keeps last copies by default"},
	{request: "GET /trash/usage", place: `.* (gone|new): {"alarm":null,"bytes":2584,"days":3650,"files":2,.*"rse":"STORE"}`, why: "the same line, with new fields"},
}

func isWanted(r release, a Answer, place string) bool {
	matches := func(pattern, text string) bool { return regexp.MustCompile("^(?:" + pattern + ")$").MatchString(text) }
	i := slices.IndexFunc(wanted, func(d *difference) bool {
		isForRelease := d.release == "" || d.release == r.commit
		return isForRelease && matches(d.request, a.Method+" "+a.Path) && matches(d.place, place)
	})
	if i >= 0 {
		wanted[i].seen.Store(true)
	}
	return i >= 0
}

// requireAnswers asks one node after the other what a release was asked, and reports each difference that is not wanted.
func (o *opened) requireAnswers(t *testing.T, r release, recorded []Answer) {
	t.Helper()
	node := o.root
	for i, before := range recorded {
		node.url = o.URLs[i%len(o.URLs)]
		now, _, err := node.ask(t.Context(), before)
		require.NoError(t, err)
		for _, place := range before.differences(now) {
			if !isWanted(r, before, place) {
				t.Errorf("%s %s %s\n%s", before.Method, before.Path, before.Body, place)
			}
		}
	}
}
