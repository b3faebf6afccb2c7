package copycmd

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testproxy"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// outputs has one WebDAV server, with the deterministic RSE FIXED and the non-deterministic RSE FREE.
type outputs struct {
	*lab
	server *dav
}

func newOutputs(t *testing.T, options ...func(*node.Config)) outputs {
	t.Helper()
	l := newLab(t, options...)
	o := outputs{l, l.addDAV("FIXED")}
	require.NoError(t, os.Mkdir(o.server.disk+"/free", 0o755))
	l.addRSEWith("FREE", o.server.url+"/free", client.RSESettings{Deterministic: new(false)})
	return o
}

// put uploads content as lab:out.csv.
func (o outputs) put(code int, content string, args ...string) string {
	o.t.Helper()
	source := tree{"local": content}.write(o.t, o.t.TempDir()) + "/local"
	return o.dapple(code, append([]string{"put", "--name", "out.csv", source}, args...)...)
}

func (o outputs) requireOutput(content, meta string) {
	o.t.Helper()
	target := o.t.TempDir()
	o.dapple(0, "get", "lab:out.csv", target)
	tree{"out.csv": content}.requireOnDisk(o.t, target)
	all, err := o.AllMetadata(o.t.Context(), named("out.csv"))
	require.NoError(o.t, err)
	text, err := json.Marshal([]any{all["a"], all["b"]})
	require.NoError(o.t, err)
	require.Equal(o.t, meta, string(text))
}

func (o outputs) requireVersions(n int) {
	o.t.Helper()
	stored, _ := filepath.Glob(o.server.disk + "/free/lab/out.dapple-*.csv")
	require.Len(o.t, stored, n)
}

// before returns outputs whose commands wait for act before their nth request with a path that ends in suffix.
func (o outputs) before(n int64, suffix string, act func()) outputs {
	target, err := url.Parse(o.url)
	require.NoError(o.t, err)
	var seen atomic.Int64
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, suffix) && seen.Add(1) == n {
			act()
		}
		testproxy.To(target).ServeHTTP(w, r)
	}))
	o.t.Cleanup(proxy.Close)
	return outputs{&lab{o.Client, o.t, proxy.URL, o.user}, o.server}
}

func TestPutReplacesContentAndMergesMetadata(t *testing.T) {
	o := newOutputs(t)
	require.NoError(t, o.SetRSEAttribute(t.Context(), "FREE", "trash_days", "3"))
	file := tree{"m": "\ufeff" + `{"a": 0, "b": ["1.10"]}`}.write(t, t.TempDir()) + "/m"
	o.put(0, "aca", "lab:all", "--replace", "--meta-file", file, "--meta", "a=1")
	o.put(cli.ExitConflict, "bab", "lab:all", "--meta", "a=2")
	o.requireOutput("aca", `[1,["1.10"]]`)

	out := o.put(0, "bab", "lab:all", "--replace", "--meta", "a=2", "--json")
	require.Regexp(t, `(?s)"replaced": 1.*"complete": true.*expires in 3 ?d.*\(\d{4}-\d\d-\d\d .*unless space runs short`, out)
	o.requireOutput("bab", `[2,["1.10"]]`)
	require.Contains(t, o.put(0, "bab", "lab:all", "--replace", "--meta", "a=x,y"), "1 already there")
	o.requireOutput("bab", `["x,y",["1.10"]]`)
	o.put(0, "bab", "lab:elsewhere", "--meta", "b=true")
	o.requireOutput("bab", `["x,y",true]`)
	o.requireVersions(2)
}

func TestPutRefusesAReplacementBeforeTheUpload(t *testing.T) {
	o := newOutputs(t)
	large := strings.Repeat("x", 40_000)
	o.put(0, "old", "lab:all", "--replace", "--meta", "a=1", "--meta", "c="+large)
	refused := func(code int, cause string, args ...string) {
		t.Helper()
		require.Contains(t, o.put(code, "new", append(args, "--replace", "--meta", "a=2")...), cause)
		o.requireVersions(1)
	}
	refused(cli.ExitConflict, "--non-deterministic", "lab:all", "--rse", "FIXED")
	refused(cli.ExitConflict, "only files of lab:other", "lab:other")
	refused(cli.ExitFailure, "metadata", "lab:all", "--meta", "d="+large)
	_, err := o.AddRules(t.Context(), []client.DIDName{named("out.csv")}, client.NewRule{Copies: 1, RSEExpression: "FREE", Locked: true})
	require.NoError(t, err)
	refused(cli.ExitConflict, "locked rule", "lab:all")
	require.NoError(t, o.SetRSEAttribute(t.Context(), "FREE", "trash_days", "0"))
	refused(cli.ExitConflict, "has no trash", "lab:all")
	o.requireOutput("old", "[1,null]")

	one, two := tree{"twice": "1"}.write(t, t.TempDir()), tree{"twice": "2"}.write(t, t.TempDir())
	require.Regexp(t, "(?s)another file of this upload.*will refuse changes", o.dapple(cli.ExitConflict, "put", "--replace", one, two, "lab:all"))
}

func TestPutRefusesBadNamesAndMetadata(t *testing.T) {
	o := newOutputs(t)
	folder := tree{"null": "null", "two": "{} {}", "latin": "{\"a\": \"\xe9\"}", "lifetime": `{"lifetime": 0}`}.write(t, t.TempDir())
	for _, bad := range []string{
		"--name=", "--name=.", "--name=../a", "--name=/a", folder, "--meta=a", "--meta==1", "--meta=a.b=1", "--meta=a\n=1", "--meta=bytes=1",
		"--meta=purge_replicas=true", "--meta=events=many", "--meta=a=" + strings.Repeat("x", 70_000), "--meta-file=", "--meta-file=" + folder,
		"--meta-file=" + folder + "/null", "--meta-file=" + folder + "/two", "--meta-file=" + folder + "/latin", "--meta-file=" + folder + "/lifetime",
	} {
		o.dapple(cli.ExitUsage, "put", "--name=a", bad, folder+"/null", "lab:all")
	}
	_, err := o.GetDID(t.Context(), named("all"))
	require.ErrorIs(t, err, client.ErrNotFound)
}

// The other writer's only copy looks like the partial file of the interrupted upload.
func TestPutResumesOnlyAtThePathThatItsLookupSaw(t *testing.T) {
	o := newOutputs(t)
	o.put(0, "long content", "lab:all", "--replace")
	require.NoError(t, o.UpdateStates(t.Context(), "FREE", []client.NewState{{Scope: "lab", Name: "out.csv", State: "C"}}))
	o.before(1, "/lfns2pfns", func() { o.put(0, "long", "lab:all", "--replace") }).put(cli.ExitConflict, "long content", "lab:all")
	o.requireOutput("long", "[null,null]")
}

func TestPutDoesNotCompleteAnotherWritersFile(t *testing.T) {
	o := newOutputs(t)
	o.before(2, "/replicas", func() { o.put(0, "bab", "lab:all", "--replace") }).put(cli.ExitConflict, "aca", "lab:all", "--replace")
	o.requireOutput("bab", "[null,null]")
}

func TestPutWaitsForAMoversLease(t *testing.T) {
	o := newOutputs(t)
	o.put(0, "old", "lab:all", "--replace")
	_, err := o.AddRules(t.Context(), []client.DIDName{named("out.csv")}, client.NewRule{Copies: 1, RSEExpression: "FIXED"})
	require.NoError(t, err)
	jobs, err := o.LeaseCopies(t.Context(), client.Lease{Limit: 1, Seconds: 3600})
	require.NoError(t, err)
	require.Len(t, jobs, 1)
	o.before(3, "/replicas", func() {
		require.NoError(t, o.ReportCopies(t.Context(), []client.JobReport{{Job: jobs[0].Job, Outcome: client.JobDone}}))
	}).put(0, "new", "lab:all", "--replace", "--stall", "10m")
	o.requireOutput("new", "[null,null]")
}

func TestALosersMetadataStaysOffTheWinnersContent(t *testing.T) {
	o := newOutputs(t)
	o.put(0, "one", "lab:all", "--replace")
	wins := func(content string) func() {
		return func() { o.put(0, content, "lab:all", "--replace", "--meta", "a="+content) }
	}
	o.before(1, "/replicas", wins("two")).put(cli.ExitConflict, "one", "lab:all", "--meta", "b=loser")
	out := o.before(2, "/replicas", wins("three")).put(cli.ExitConflict, "four", "lab:all", "--replace", "--meta", "b=loser")
	require.Contains(t, out, "stays unregistered at "+o.server.url)
	o.requireOutput("three", `["three",null]`)

	// A new version of the same content is no conflict.
	o.before(2, "/replicas", wins("three")).put(0, "five", "lab:all", "--replace", "--meta", "a=5")
	o.requireOutput("five", "[5,null]")
}

func TestMetadataOfAnUnchangedFileLeavesItsReplicaAlone(t *testing.T) {
	o, ctx := newOutputs(t), t.Context()
	require.NoError(t, o.AddAccount(ctx, "ann", "USER", ""))
	require.NoError(t, o.AddIdentity(ctx, "ann", client.Identity{Identity: "ann", Type: "USERPASS"}, testcluster.Password))
	require.NoError(t, o.AddPathScope(ctx, "ann", "own"))
	require.NoError(t, o.SetAccountLimit(ctx, "ann", "FIXED", 4))
	o.user = "ann"
	file := []client.DIDName{{Scope: "own", Name: "out.csv"}}
	o.put(0, "full", "own:all", "--meta", "a=1")
	before, err := locations.Replicas(ctx, o.Client, file)
	require.NoError(t, err)
	o.put(0, "full", "own:all", "--meta", "a=2")
	after, err := locations.Replicas(ctx, o.Client, file)
	require.NoError(t, err)
	require.Equal(t, before, after)
}

// asApplication returns outputs whose commands run as an application of FREE, with a quota of 10 bytes.
func (o outputs) asApplication() outputs {
	o.t.Helper()
	ctx := o.t.Context()
	require.NoError(o.t, o.AddAccount(ctx, "app", "SERVICE", "app@example.org"))
	require.NoError(o.t, o.AddIdentity(ctx, "app", client.Identity{Identity: "app", Type: "USERPASS", Email: "app@example.org"}, testcluster.Password))
	require.NoError(o.t, o.AddPathScope(ctx, "app", "app"))
	require.NoError(o.t, o.SetAccountLimit(ctx, "app", "FREE", 10))
	require.NoError(o.t, o.SetRSEAttribute(ctx, "FREE", "application_accounts", "app"))
	require.NoError(o.t, o.SetRSEAttribute(ctx, "FREE", "application_folder.app", "app"))
	return outputs{&lab{o.Client, o.t, o.url, "app"}, o.server}
}

func TestReplacementOverTheQuotaIsAConflict(t *testing.T) {
	o := newOutputs(t).asApplication()
	o.put(0, "small", "app:all", "--replace")
	require.Contains(t, o.put(cli.ExitConflict, "more than the quota", "app:all", "--replace"), "stays unregistered")
}

func TestPutSaysWhyItPassesOverTheRSEWithAQuota(t *testing.T) {
	o := newOutputs(t).asApplication()
	o.addRSEWith("LOCAL", "file://"+t.TempDir(), client.RSESettings{})
	require.NoError(t, o.SetAccountLimit(t.Context(), "app", "LOCAL", 10))
	require.NoError(t, o.SetAccountLimit(t.Context(), "app", "FREE", 0))
	require.Contains(t, o.put(cli.ExitDenied, "small", "app:all"), "add --folder")
}
