package console_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestPageOfAFileShowsTombstones(t *testing.T) {
	base, root := newCatalogue(t, "kept")
	require.NoError(t, root.AddReplicas(t.Context(), "DISK", []client.NewFile{
		{Scope: "s", Name: "cached", Bytes: 1, Tombstone: "2099-01-31T06:00:00"},
		{Scope: "s", Name: "obsolete", Bytes: 1, Tombstone: "1970-01-01T00:00:00"},
	}))
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/dids/s/cached")
	require.Contains(t, page, `Tombstone</span> From <time datetime="2099-01-31T06:00:00Z"`)
	_, page, _ = v.get("/ui/dids/s/obsolete")
	require.Contains(t, page, "Movers may delete this replica at once.")
	_, page, _ = v.get("/ui/dids/s/kept")
	require.NotContains(t, page, "Tombstone</span>")
}

func TestTapesAreMarkedAndComeLast(t *testing.T) {
	base, root := newCatalogue(t, "f")
	ctx := t.Context()
	require.NoError(t, root.AddRSE(ctx, "ARCHIVE", client.RSESettings{Type: "TAPE"}))
	require.NoError(t, root.AddProtocol(ctx, "ARCHIVE", client.Protocol{
		Scheme: "https", Hostname: "tape.example", Prefix: "/", Impl: "rucio.rse.protocols.gfal.Default", WAN: client.Priorities{Read: 1},
	}))
	require.NoError(t, root.AddReplicas(ctx, "ARCHIVE", []client.NewFile{{Scope: "s", Name: "f", Bytes: 1}}))
	v := newVisitor(t, base)
	v.logIn("")
	const marked = `>ARCHIVE</a> <span class="pill plain">Tape</span>`
	_, page, _ := v.get("/ui/dids/s/f")
	require.Regexp(t, `(?s)>DISK</a></td>.*`+marked, page)
	_, page, _ = v.get("/ui/rses")
	require.Contains(t, page, marked)
}

// TestReplicasInAllStates looks at a file whose copies are in every state.
func TestReplicasInAllStates(t *testing.T) {
	base, root := newCatalogue(t, "f")
	ctx := t.Context()
	for _, rse := range []string{"GOOD", "BROKEN", "OFFLINE", "COMING"} {
		require.NoError(t, root.AddRSE(ctx, rse, client.RSESettings{}))
		require.NoError(t, root.AddReplicas(ctx, rse, []client.NewFile{{Scope: "s", Name: "f", Bytes: 1, Adler32: "00000001"}}))
	}
	file := client.DIDName{Scope: "s", Name: "f"}
	_, err := root.DeclareBadAt(ctx, "BROKEN", []client.DIDName{file}, "pool 7 is lost")
	require.NoError(t, err)
	for rse, state := range map[string]string{"OFFLINE": "U", "COMING": "C"} {
		require.NoError(t, root.UpdateStates(ctx, rse, []client.NewState{{Scope: "s", Name: "f", State: state}}))
	}
	v := newVisitor(t, base)
	v.logIn("")
	replicas := func() string {
		_, page, _ := v.get("/ui/dids/s/f")
		_, page, _ = strings.Cut(page, `id="replicas"`)
		page, _, _ = strings.Cut(page, "</section>")
		return page
	}
	page, at := replicas(), -1
	for _, rse := range []string{"BROKEN", "OFFLINE", "COMING", "DISK", "GOOD"} {
		next := strings.Index(page, `"/ui/rses/`+rse+`"`)
		require.Greater(t, next, at, "%s stands in order of urgency", rse)
		at = next
	}
	require.Contains(t, page, "pool 7 is lost")
	require.Contains(t, page, "Declared bad by root")

	// The only copy is bad: it is still there, and can be set available again.
	for _, rse := range []string{"DISK", "GOOD", "OFFLINE", "COMING"} {
		require.NoError(t, root.DeleteReplicas(ctx, rse, []client.DIDName{file}))
	}
	page = replicas()
	require.NotContains(t, page, "No RSE has a replica")
	status, _, _ := v.post("/ui/actions/set-available?did=s%3Af&rse=BROKEN", url.Values{})
	require.Equal(t, 200, status)
	require.NotContains(t, replicas(), "BAD")
}

// A rule waits for a copy that it cannot make, and another replica was there before.
func TestCopiesThatWereNeverMade(t *testing.T) {
	base, root := newCatalogue(t, "f")
	ctx := t.Context()
	file := client.DIDName{Scope: "s", Name: "f"}
	require.NoError(t, root.AddDIDs(ctx, []client.NewDID{{Scope: "s", Name: "set", Type: "DATASET", Children: []client.DIDName{file}}}))
	stuckRules(t, root, "f")
	for _, rse := range []string{"FAILED", "GOOD"} {
		require.NoError(t, root.AddRSE(ctx, rse, client.RSESettings{}))
	}
	require.NoError(t, root.AddReplicas(ctx, "GOOD", []client.NewFile{{Scope: "s", Name: "f", Bytes: 1, Adler32: "00000001"}}))
	for _, rse := range []string{"DISK", "FAILED"} {
		require.NoError(t, root.SetAccountLimit(ctx, "root", rse, -1))
		_, err := root.AddRules(ctx, []client.DIDName{file}, client.NewRule{Copies: 1, RSEExpression: rse})
		require.NoError(t, err)
		require.NoError(t, root.UpdateStates(ctx, rse, []client.NewState{{Scope: "s", Name: "f", State: "U"}}))
	}
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/dids/s/f")
	for rse, state := range map[string]string{"CLOSED": "Not copied yet", "FAILED": "Not copied yet", "DISK": "Unavailable"} {
		require.Regexp(t, `>`+state+`</span></td>\s*<td[^>]*><a href="/ui/rses/`+rse+`"`, page)
	}
	require.Equal(t, 1, strings.Count(page, ">Set available<"), "nothing is at the others")
	_, page, _ = v.get("/ui/dids/s/set")
	require.Contains(t, page, ">1 unavailable<")
	require.Contains(t, page, ">2 not copied yet<")
}

// The search for a file's keepers reads every dataset that has the file, so the page must not ask for them.
func TestPageOfALastingFileAsksForNoKeepers(t *testing.T) {
	const sentence = "The file outlives its rules"
	base, root := newCatalogue(t)
	require.NoError(t, root.AddReplicas(t.Context(), "DISK", []client.NewFile{{Scope: "s", Name: "lasting", Bytes: 3, Adler32: "0cc737eb"}}))
	useRules(t, root)

	v := newVisitor(t, base)
	_, page, _ := v.logIn("/ui/dids/s/lasting")
	require.NotContains(t, page, sentence)

	for _, availability := range []string{"WITHDRAWN", "AVAILABLE"} {
		path := []string{"dids", "s", "lasting", "meta", "availability"}
		require.NoError(t, root.Call(t.Context(), http.MethodPost, path, map[string]string{"value": availability}, nil))
	}

	_, page, _ = v.get("/ui/dids/s/lasting")
	require.Contains(t, page, sentence)
	require.Contains(t, page, "/replicas/list")
	require.NotContains(t, page, "keepers")
}
