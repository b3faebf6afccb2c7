package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// newDumpedServer is newReplicaServer with a replica at ND, one that is being written, and datasets.
func newDumpedServer(t *testing.T) *testServer {
	t.Helper()
	ts := newReplicaServer(t)
	for _, step := range [][2]string{
		{"/replicas", `{"rse": "ND", "files": [{"scope": "s", "name": "a", "bytes": 5, "pfn": "davs://nd.example:443/dav/x/y/a"}]}`},
		{"/replicas", `{"rse": "TWO", "files": [{"scope": "s", "name": "c", "bytes": 7, "state": "C"}]}`},
		{"/dids/s/set", `{"type": "DATASET", "dids": [{"scope": "s", "name": "a"}, {"scope": "s", "name": "dir/b"}]}`},
		{"/dids/s/more", `{"type": "DATASET", "dids": [{"scope": "s", "name": "a"}]}`},
		{"/dids/s/late", `{"type": "DATASET", "dids": [{"scope": "s", "name": "a"}, {"scope": "s", "name": "c"}]}`},
	} {
		ts.Do("POST", step[0], step[1]).Want(t, 201, "")
	}
	return ts
}

// A dump of files has what an import needs to make the same catalogue.
func TestDumpOfFiles(t *testing.T) {
	got := newDumpedServer(t).Do("GET", "/dumps/files", "").Want(t, http.StatusOK, "")
	require.Equal(t, strings.Join([]string{
		`{"scope":"s","name":"a","bytes":5,"adler32":"0cc737eb",` +
			`"replicas":[{"rse":"ONE","state":"AVAILABLE"},{"rse":"TWO","state":"AVAILABLE"},{"rse":"ND","state":"AVAILABLE","pfn":"davs://nd.example:443/dav/x/y/a"}],` +
			`"datasets":[{"scope":"s","name":"late"},{"scope":"s","name":"more"},{"scope":"s","name":"set"}]}`,
		`{"scope":"s","name":"c","bytes":7,"replicas":[{"rse":"TWO","state":"COPYING"}],"datasets":[{"scope":"s","name":"late"}]}`,
		`{"scope":"s","name":"dir/b","bytes":6,"replicas":[{"rse":"ONE","state":"AVAILABLE"}],"datasets":[{"scope":"s","name":"set"}]}`,
		"",
	}, "\n"), got.Body.String())
	require.NotEmpty(t, got.Header().Get("X-Dapple-Index"))
}

// A dump of replicas has the columns of Rucio's replica dumps.
func TestDumpOfReplicas(t *testing.T) {
	ts := newDumpedServer(t)
	line := func(rse, name, adler32, bytes, path, state string) string {
		const time = "2026-01-01 10:00:00"
		return strings.Join([]string{rse, "s", name, adler32, bytes, time, path, time, state}, "\t") + "\n"
	}
	for expression, want := range map[string]string{
		"ONE": line("ONE", "a", "0cc737eb", "5", "s/8e/cb/a", "A") + line("ONE", "dir/b", "", "6", "s/a0/a4/dir/b", "A"),
		"TWO": line("TWO", "a", "0cc737eb", "5", "s/8e/cb/a", "A") + line("TWO", "c", "", "7", "s/77/14/c", "C"),
		"ND":  line("ND", "a", "0cc737eb", "5", "x/y/a", "A"),
	} {
		require.Equal(t, want, ts.Do("GET", "/dumps/replicas?rse_expression="+expression, "").Want(t, http.StatusOK, "").Body.String())
	}
	all := ts.Do("GET", "/dumps/replicas", "").Want(t, http.StatusOK, "")
	require.Equal(t, 5, strings.Count(all.Body.String(), "\n"))
	require.Equal(t, "text/tab-separated-values", all.Header().Get("Content-Type"))
	ts.Do("GET", "/dumps/replicas?rse_expression=NONE", "").Want(t, http.StatusBadRequest, "InvalidRSEExpression")
}

// In pages, a dump of replicas has the same lines. It goes on behind a file that has been deleted since.
func TestDumpOfReplicasInPages(t *testing.T) {
	ts := newDumpedServer(t)
	whole := ts.Do("GET", "/dumps/replicas?rse_expression=TWO%7CND", "").Want(t, http.StatusOK, "").Body.String()
	var pages []string
	for next := ""; len(pages) == 0 || next != ""; {
		path := "/dumps/replicas?rse_expression=TWO%7CND&page_size=1"
		if next != "" {
			path += "&after=" + next
		}
		page := ts.Do("GET", path, "")
		next = page.Want(t, http.StatusOK, "").Header().Get("X-Dapple-Next")
		pages = append(pages, page.Body.String())
	}
	require.Len(t, pages, 2, "one for each file")
	require.Equal(t, whole, strings.Join(pages, ""))

	first := ts.Do("GET", "/dumps/replicas?rse_expression=ONE&page_size=1", "").Want(t, http.StatusOK, "").Header().Get("X-Dapple-Next")
	ts.Do("DELETE", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "a"}]}`).Want(t, http.StatusOK, "")
	second := ts.Do("GET", "/dumps/replicas?rse_expression=ONE&page_size=1&after="+first, "").Want(t, http.StatusOK, "")
	require.Contains(t, second.Body.String(), "dir/b")
	require.Empty(t, second.Header().Get("X-Dapple-Next"))
}

// A page ends after some time, also without a line, so that clients get an answer from an RSE that has few files.
func TestPagesOfDumpsEndInTime(t *testing.T) {
	ts := newReplicaServer(t, func(c *Config) { c.Limits.Query = 4 })
	ts.Store.Tx.Delete(kv.SystemKey(kv.SystemIndexes)) // as after an upgrade
	path, lines, pages := "/dumps/replicas?rse_expression=TWO&page_size=9", "", 0
	for next := path; next != ""; pages++ {
		page := ts.Do("GET", next, "").Want(t, http.StatusOK, "")
		lines += page.Body.String()
		if next = page.Header().Get("X-Dapple-Next"); next != "" {
			next = path + "&after=" + next
		}
	}
	require.Equal(t, 3, pages, "one for each file, and the end")
	require.Equal(t, 1, strings.Count(lines, "\n"))
}

// A list about an RSE continues on a node whose indexes are at another stage.
func TestPagesOfAnRSEContinueAtAnyStageOfTheIndexes(t *testing.T) {
	ts := newDumpedServer(t)
	ts.Do("POST", "/dids/s/set0", `{"type": "DATASET", "dids": [{"scope": "s", "name": "dir/b"}]}`).Want(t, http.StatusCreated, "")
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "ONE", Bytes: 100})
	ts.Do("POST", "/rules/", `{"account": "root", "copies": 1, "rse_expression": "ONE", "dids": [{"scope": "s", "name": "set"}, {"scope": "s", "name": "more"}]}`).
		Want(t, http.StatusCreated, "")
	for path, lines := range map[string]int{"/dumps/replicas?rse_expression=ONE&": 2, "/replicas/rse/ONE?": 4, "/locks/ONE?did_type=dataset&": 2} {
		whole := ts.Do("GET", path, "").Want(t, http.StatusOK, "").Body.String()
		for _, complete := range []bool{false, true} {
			var pages []string
			for after := ""; len(pages) == 0 || after != ""; complete = !complete {
				kv.PutIndexProgress(ts.Store.Tx, kv.SystemIndexes, nil, complete)
				page := ts.Do("GET", path+"page_size=1"+after, "").Want(t, http.StatusOK, "")
				if pages, after = append(pages, page.Body.String()), page.Header().Get("X-Dapple-Next"); after != "" {
					after = "&after=" + after
				}
				require.LessOrEqual(t, len(pages), lines, path)
			}
			require.Len(t, pages, lines, path)
			require.Equal(t, whole, strings.Join(pages, ""), path)
		}
	}
}
