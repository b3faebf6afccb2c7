package console_test

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// The overview says in its title whether all is well, and names what is not.
func TestWhatNeedsAttention(t *testing.T) {
	v := newVisitor(t, testcluster.Start(t, 1).URLs()[0])
	v.logIn("")
	_, page, _ := v.get("/ui/")
	require.Contains(t, page, "<h1>Welcome to Dapple</h1>")

	base, root := newCatalogue(t, "f", "g")
	ctx := t.Context()
	v = newVisitor(t, base)
	v.logIn("")
	_, page, _ = v.get("/ui/")
	require.Contains(t, page, "<h1>All is well</h1>")
	require.NotContains(t, page, "Needs attention")

	pause := func(value string) {
		require.NoError(t, root.Call(ctx, "PUT", []string{"cluster", "settings", "pause-deletions"}, map[string]string{"value": value}, nil))
	}
	pause("true")
	_, page, _ = v.get("/ui/")
	require.Contains(t, page, "Deletions paused")
	pause("false")

	require.NoError(t, root.AddRSE(ctx, "FULL", client.RSESettings{}))
	require.NoError(t, root.SetAccountLimit(ctx, "root", "FULL", -1))
	closed := false
	require.NoError(t, root.UpdateRSE(ctx, "FULL", client.RSEUpdate{Writable: &closed}))
	files := []client.DIDName{{Scope: "s", Name: "f"}, {Scope: "s", Name: "g"}}
	_, err := root.AddRules(ctx, files, client.NewRule{Copies: 1, RSEExpression: "FULL", IgnoreAvailability: true})
	require.NoError(t, err)
	_, err = root.DeclareBadAt(ctx, "DISK", files[:1], "pool 7 is lost")
	require.NoError(t, err)
	_, page, _ = v.get("/ui/")
	require.Contains(t, page, "<h1>2 things need attention</h1>")
	for _, text := range []string{"1 bad</span>", "<strong>DISK</strong> has bad replicas", "2 rules stuck</span>", "<strong>FULL</strong> cannot get all copies"} {
		require.Contains(t, page, text)
	}

	// The lists begin with the same things.
	_, page, _ = v.get("/ui/rules")
	require.Contains(t, page, "2 stuck</strong>")
	require.Equal(t, 1, strings.Count(page, `class="group"`), "one heading for one cause")
	_, page, _ = v.get("/ui/rules?state=attention")
	require.Contains(t, page, "2 stuck</strong>")
	_, page, _ = v.get("/ui/rules?state=copying")
	require.Contains(t, page, "No rules match.")
	_, page, _ = v.get("/ui/bad")
	require.Contains(t, page, "1 file cannot be read anywhere now.")
	require.NoError(t, root.AddRSE(ctx, "OTHER", client.RSESettings{}))
	require.NoError(t, root.AddReplicas(ctx, "OTHER", []client.NewFile{{Scope: "s", Name: "f", Bytes: 1, Adler32: "00000001"}}))
	_, page, _ = v.get("/ui/bad")
	require.NotContains(t, page, "cannot be read anywhere")
}

// A lost file has left its datasets, so no rule is stuck, and no replica is bad any more.
func TestOverviewNamesALostFile(t *testing.T) {
	base, root := newCatalogue(t, "f", "g")
	ctx, v, file := t.Context(), newVisitor(t, base), client.DIDName{Scope: "s", Name: "f"}
	v.logIn("")
	require.NoError(t, root.Call(ctx, "POST", []string{"dids", "s", "holder"}, map[string]string{"type": "DATASET"}, nil))
	require.NoError(t, root.AttachMany(ctx, []client.Attachment{{Scope: "s", Name: "holder", Children: []client.DIDName{file}}}, false))
	_, err := root.DeclareBadAt(ctx, "DISK", []client.DIDName{file}, "gone")
	require.NoError(t, err)
	require.NoError(t, root.DeleteReplicas(ctx, "DISK", []client.DIDName{file}))
	_, page, _ := v.get("/ui/")
	require.Contains(t, page, "<strong>s:f</strong> is lost or withdrawn")

	require.NoError(t, root.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "s", Name: "f", Bytes: 1, Adler32: "00000001"}}))
	_, page, _ = v.get("/ui/")
	require.NotContains(t, page, "is lost or withdrawn")
}

// No page gives an all-clear while copies are stuck, have failed, or replace a bad replica.
func TestNoFalseAllClear(t *testing.T) {
	v, root, _ := newCopies(t)
	ctx := t.Context()
	page := func(path string) string {
		status, page, _ := v.get("/ui/" + path)
		require.Equal(t, 200, status)
		return page
	}
	jobs, err := root.LeaseCopies(ctx, client.Lease{Limit: 2, Seconds: 60})
	require.NoError(t, err)
	require.NoError(t, root.ReportCopies(ctx, []client.JobReport{
		{Job: jobs[0].Job, Outcome: client.JobDone, Source: "DISK"},
		{Job: jobs[1].Job, Outcome: client.JobFailed, Reason: "401", Cause: client.CauseRefused},
	}))
	require.Contains(t, page(""), "<strong>FAR</strong> has copies that failed")

	_, err = root.DeclareBadAt(ctx, "FAR", []client.DIDName{{Scope: "s", Name: jobs[0].Name}}, "missing")
	require.NoError(t, err)
	require.Contains(t, page(""), "<strong>FAR</strong> has bad replicas")

	base, root := newCatalogue(t, "f", "g")
	v = newVisitor(t, base)
	v.logIn("")
	require.NoError(t, root.AddRSE(ctx, "SHUT", client.RSESettings{}))
	require.NoError(t, root.SetAccountLimit(ctx, "root", "SHUT", -1))
	require.NoError(t, root.UpdateRSE(ctx, "SHUT", client.RSEUpdate{Writable: new(false)}))
	require.Contains(t, page("requests"), "Every copy that rules want is there.")
	_, err = root.AddRules(ctx, []client.DIDName{{Scope: "s", Name: "f"}, {Scope: "s", Name: "g"}}, client.NewRule{Copies: 1, RSEExpression: "SHUT", IgnoreAvailability: true})
	require.NoError(t, err)
	require.NotContains(t, page("requests"), "Every copy")
	require.Contains(t, page("requests"), "2 stuck")
}

func TestFormsShowWhatWasStored(t *testing.T) {
	base, root := newCatalogue(t)
	v := newVisitor(t, base)
	v.logIn("")
	quota := func(size string) string {
		_, page, _ := v.post("/ui/actions/set-quota", url.Values{"account": {"root"}, "rse": {"DISK"}, "bytes": {size}})
		return page
	}
	require.NotContains(t, quota("1,500 TB"), "root may use")
	require.Contains(t, quota("1500gb"), "root may use 1.5 TB")

	require.NoError(t, root.SetRSEAttribute(t.Context(), "DISK", "fts", "https://fts.example"))
	_, page, _ := v.get("/ui/rses/DISK")
	require.Contains(t, page, "the attribute fts has no effect")
}
