package httpapi

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// listedNames returns the names that an ordinary account gets from GET /files/s with these parameters.
func listedNames(t *testing.T, ts *testServer, parameters string) (names []string) {
	t.Helper()
	for _, line := range ts.Do("GET", "/files/s?"+parameters, "", apitest.As("bob")).Want(t, 200, "").Lines(t) {
		names = append(names, line.(map[string]any)["name"].(string))
	}
	return names
}

func registerNumbered(ts *testServer, format string, count int, size uint64) {
	add := &command.AddReplicas{Rse: "ONE"}
	for i := range count {
		add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: fmt.Sprintf(format, i), Bytes: size})
	}
	ts.Command(command.TypeAddReplicas, add)
}

func TestFileListLines(t *testing.T) {
	for _, level := range []uint32{kv.Level12, kv.NewestFeatureLevel} {
		ts := didServerAt(t, level)
		registerNumbered(ts, "f0/%d", 2, 7)
		require.Regexp(t, `^\{"type": "FILE", "scope": "s", "name": "f0", "bytes": 100, "adler32": "0cc737eb", "md5": null, "sha256": null, `+
			`"created_at": "[^"]+ UTC", "rses": \["ONE"\]\}\n\{"type": "FOLDER", "scope": "s", "name": "f0/", "files": 2, "bytes": 14\}\n$`,
			ts.Do("GET", "/files/s?prefix=f0&delimiter=/&totals=true", "").Want(t, 200, "").Body.String())
		require.Equal(t, `{"type": "FOLDER", "scope": "s", "name": "f0/"}`,
			strings.Split(ts.Do("GET", "/files/s?prefix=f0&delimiter=/", "").Body.String(), "\n")[1])
		require.Empty(t, ts.Do("GET", "/files/a", "").Want(t, 200, "").Lines(t))
		ts.Do("GET", "/files/none", "").Want(t, 404, "ScopeNotFound")
	}
}

func TestFileListRefusesWhatItWouldIgnore(t *testing.T) {
	ts := didServer(t)
	for parameters, cause := range map[string]string{
		"name=f*": "unknown parameter 'name'", "prefix=a&prefix=b": "'prefix' occurs more than once", "delimiter=.": "'delimiter' must be /",
		"delimiter=": "'delimiter'", "totals=true": "needs delimiter=/", "delimiter=/&totals=yes": "'totals'",
		"fewer_copies_than=0": "at least 1", "fewer_copies_than=two": "at least 1", "fewer_copies_than=": "at least 1",
		"rse=NONE": "an existing RSE", "rse=": "an existing RSE", "created_after=yesterday": "'created_after'", "created_before=": "'created_before'",
		"md5=abcd": "32 hexadecimal digits", "md5=": "32 hexadecimal digits", "sha256=" + strings.Repeat("x", 64): "64 hexadecimal digits",
		"page_size=0": "'page_size'", "after=x": "not a cursor", "not_rse=NONE": "'not_rse' must be", "updated_after=": "'updated_after'",
		"with=": "'with' must be", "with=pfns,urls": "'with' must be", "sort=name&page_size=1": "omit it", "sort=--bytes&page_size=1": "'sort' must be",
		"sort=bytes": "needs a page_size", "sort=bytes&page_size=1001": "from 1 to 1000",
	} {
		got := ts.Do("GET", "/files/s?"+parameters, "")
		require.Equal(t, 400, got.Code, parameters)
		require.Contains(t, got.Body.String(), cause, parameters)
	}
	require.Len(t, listedNames(t, ts, "prefix=&totals=false&consistency=local&limit=2"), 2)

	got := ts.allowUnknownNames().Do("GET", "/files/s?name=f*", "").Want(t, 400, "ValueError")
	require.Contains(t, got.Body.String(), "unknown parameter 'name'")
}

func TestFileListByChecksumAndTime(t *testing.T) {
	ts := didServer(t)
	md5, sha := strings.Repeat("ab", 16), strings.Repeat("cd", 32)
	ts.Command(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{
		{Scope: "s", Name: "lower", Md5: md5, Sha256: sha},
		{Scope: "s", Name: "upper", Adler32: "0CC737EB", Md5: strings.ToUpper(md5), Sha256: strings.ToUpper(sha)},
		{Scope: "s", Name: "other", Md5: sha[:32], Sha256: md5 + md5},
	}})
	for _, parameters := range []string{"md5=" + md5, "md5=" + strings.ToUpper(md5), "sha256=" + sha, "rse=ONE&sha256=" + sha + "&md5=" + md5} {
		require.Equal(t, []string{"lower", "upper"}, listedNames(t, ts, parameters), parameters)
	}
	ts.Do("POST", "/dids/s/f1/meta/created_at", `{"value": "1971-01-02T00:00:00"}`).Want(t, 201, "")
	require.Equal(t, []string{"f1"}, listedNames(t, ts, "created_after=1971-01-02&created_before=1971-01-03"))
	require.Empty(t, listedNames(t, ts, "created_before=1971-01-02"))
	require.Empty(t, listedNames(t, ts, "created_before=1970-01-01"))
	require.NotContains(t, listedNames(t, ts, "created_after=1971-01-02T00:00:01Z"), "f1")
}

// A file has no good copy exactly if /completeness counts it as missing or suspect.
func TestFileListCountsCopiesAsCompletenessDoes(t *testing.T) {
	ts := didServer(t)
	ts.Command(command.TypeAddRSE, &command.AddRSE{Name: "TWO", Uuid: []byte("two two two two "), Settings: &command.RSESettings{}})
	ts.Do("POST", "/replicas", `{"rse": "TWO", "files": [{"scope": "s", "name": "a.zip", "bytes": 100}, {"scope": "s", "name": "f3", "bytes": 100}]}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/a.zip/dids", `{"dids": [{"scope": "s", "name": "f0", "bytes": 100, "adler32": "0cc737eb"},
		{"scope": "s", "name": "packed", "bytes": 1, "adler32": "0cc737eb"}]}`).Want(t, 201, "")
	ts.Do("POST", "/replicas/suspicious", `{"replicas": [{"scope": "s", "name": "f1", "rse": "ONE"}], "reason": "odd"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/f3/meta/availability", `{"value": "WITHDRAWN"}`).Want(t, 201, "")
	all := listedNames(t, ts, "")
	check := func(without, fewerThanTwo []string) {
		t.Helper()
		var incomplete []string
		for _, name := range all {
			counts := ts.Do("GET", "/completeness?scope=s&name="+name, "").Want(t, 200, "").Value(t).(map[string]any)
			if fmt.Sprint(counts["missing"], counts["suspect"]) != "0 0" {
				incomplete = append(incomplete, name)
			}
		}
		require.Equal(t, without, incomplete)
		require.Equal(t, without, listedNames(t, ts, "fewer_copies_than=1"))
		require.Equal(t, fewerThanTwo, listedNames(t, ts, "fewer_copies_than=2"))
	}
	check([]string{"f1", "f3"}, []string{"f1", "f2", "f3"})
	require.Equal(t, all, listedNames(t, ts, "fewer_copies_than=3"), "a file and its archive at one RSE are one copy")
	ts.Do("PUT", "/rses/ONE", `{"availability_read": false}`).Want(t, 201, "")
	check([]string{"f1", "f2", "f3"}, all)
}

// With page_time, a search that finds little ends its pages early, but never within the totals of a folder.
func TestFileListEndsPagesInTime(t *testing.T) {
	ts := didServer(t)
	registerNumbered(ts, "big/%04d", 2500, 1)
	md5 := strings.Repeat("a", 32)
	ts.Command(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{
		{Scope: "s", Name: "big/1200x", Bytes: 1, Md5: md5}, {Scope: "s", Name: "big/2400x", Bytes: 2, Md5: md5}, {Scope: "s", Name: "z/z", Bytes: 4, Md5: md5},
	}})
	for _, parameters := range []string{"", "&delimiter=/", "&delimiter=/&totals=true"} {
		target := "/files/s?md5=" + md5 + parameters
		var pages []string
		for after := ""; after != "&after="; {
			got := ts.Do("GET", target+"&page_size=100&page_time=1ns"+after, "").Want(t, 200, "")
			pages, after = append(pages, got.Body.String()), "&after="+got.Raw(edge.HeaderNext)
		}
		require.Empty(t, pages[0], parameters)
		require.Equal(t, ts.Do("GET", target, "").Body.String(), strings.Join(pages, ""), parameters)
	}
}

// A folder is listed once, even if it gains files on both sides of the file by which it was found.
func TestFileListContinuesAfterAFolderThatChanges(t *testing.T) {
	ts := didServer(t)
	registerNumbered(ts, "d/%d/m", 2, 1)
	next := ts.Do("GET", "/files/s?prefix=d/&delimiter=/&page_size=1", "").Raw(edge.HeaderNext)
	registerNumbered(ts, "d/%d/a", 2, 1)
	registerNumbered(ts, "d/%d/z", 2, 1)
	require.Equal(t, []string{"d/1/"}, listedNames(t, ts, "prefix=d/&delimiter=/&after="+next))
}

func TestFileListTotalsDoNotOverflow(t *testing.T) {
	ts := didServer(t)
	for _, name := range []string{"A", "B", "C"} {
		ts.Command(command.TypeAddRSE, &command.AddRSE{Name: name, Uuid: []byte(strings.Repeat(name, 16)), Settings: &command.RSESettings{}})
		ts.Command(command.TypeAddReplicas, &command.AddReplicas{Rse: name, Files: []*command.NewFile{{Scope: "s", Name: "huge/" + name, Bytes: math.MaxInt64}}})
	}
	require.Contains(t, ts.Do("GET", "/files/s?prefix=huge&delimiter=/&totals=true", "").Body.String(), `"files": 3, "bytes": 9223372036854775807}`)
}

// keyCounter counts the keys that scans visit.
type keyCounter struct {
	kv.View
	keys int
}

func (c *keyCounter) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	return c.View.Scan(low, high, func(key, value []byte) (bool, error) {
		c.keys++
		return visit(key, value)
	})
}

func TestFileListReadsOneFilePerFolder(t *testing.T) {
	ts := didServer(t)
	registerNumbered(ts, "d/a/%d", 100, 1)
	registerNumbered(ts, "d/b/%d/f", 100, 1)
	counter, folders := &keyCounter{View: ts.Store.Tx}, 0
	require.NoError(t, (&query.FolderQuery{Scope: "s", Prefix: "d/", Folders: true}).List(counter, func(*query.FolderEntry) error {
		folders++
		return nil
	}))
	require.Equal(t, []int{2, 2}, []int{folders, counter.keys})
}

func TestFileListAddsFields(t *testing.T) {
	ts := moverServer(t)
	ts.Do("POST", "/dids/s/f0/meta", `{"meta": {"project": "x", "count": 12345678901234567890, "tags": ["a", 1]}}`).Want(t, 201, "")
	line := func(with string) string {
		_, added, _ := strings.Cut(ts.Do("GET", "/files/s?prefix=f0&with="+with, "", apitest.As("bob")).Want(t, 200, "").Body.String(), `"rses": ["ONE"], `)
		return added
	}
	require.Regexp(t, `^"pfns": \["davs://ONE.example:443/x/s/../../f0"\]\}\n$`, line("pfns"), "the copy at TWO has not arrived")
	require.Equal(t, `"meta": {"count": 12345678901234567890, "project": "x", "tags": ["a", 1]}}`+"\n", line("meta"))
	require.Regexp(t, `^"updated_at": "[^"]+ UTC", "accessed_at": null\}\n$`, line("times"))
	ts.Do("POST", "/dids/s/f0/meta/accessed_at", `{"value": "1971-01-02T00:00:00"}`).Want(t, 201, "")
	require.Contains(t, line("times"), `"accessed_at": "Sat, 02 Jan 1971 00:00:00 UTC"`)
}

func TestFileListFindsAReplacedFile(t *testing.T) {
	ts := didServer(t)
	for _, name := range listedNames(t, ts, "") {
		ts.Do("POST", "/dids/s/"+name+"/meta", `{"meta": {"created_at": "1971-01-01T00:00:00", "updated_at": "1971-01-01T00:00:00"}}`).Want(t, 201, "")
	}
	version := regexp.MustCompile(`"versions": \{"ONE": (\d+)`).FindStringSubmatch(ts.Do("GET", "/replicas/s/f2?versions=true", "").Body.String())[1]
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "f2", "bytes": 7, "adler32": "0cc737ec", "replace": true,
		"if_version": `+version+`}]}`).Want(t, 201, "")
	require.Equal(t, []string{"f2"}, listedNames(t, ts, "updated_after=1971-01-02"))
	require.Empty(t, listedNames(t, ts, "created_after=1971-01-02"))
	require.Equal(t, []string{"f2", "a.zip"}, listedNames(t, ts, "sort=-updated_at&page_size=2"))
}

// A sorted page is complete whatever page_time says, and its cursor outlives the file at which it ended.
func TestSortedFileListContinues(t *testing.T) {
	ts := didServer(t)
	registerNumbered(ts, "d/%04d", 1500, 1)
	registerNumbered(ts, "d/large%d", 3, 2)
	const parameters = "prefix=d/&sort=-bytes&page_size=2&page_time=1ns"
	first := ts.Do("GET", "/files/s?"+parameters, "").Want(t, 200, "")
	require.Len(t, first.Lines(t), 2)
	require.Equal(t, "page_time", first.Raw(edge.HeaderIgnored))
	ts.Do("DELETE", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "d/large1"}]}`).Want(t, 200, "")
	require.Equal(t, []string{"d/large2", "d/0000"}, listedNames(t, ts, parameters+"&after="+first.Raw(edge.HeaderNext)))
	ts.Do("GET", "/files/s?prefix=d/&sort=bytes&page_size=2&after="+first.Raw(edge.HeaderNext), "").Want(t, 400, "ValueError")
}

// generatedFolder is a view with a folder of files whose sizes grow with their names, so that each displaces another
// from a list of the largest. All have metadata, which the view lacks. Its scan allocates nothing per file.
type generatedFolder struct {
	kv.View
	files  int
	record []byte
}

func (g *generatedFolder) Get(key []byte) ([]byte, bool, error) {
	if key[0] == kv.TableDID {
		return g.record, true, nil
	}
	return g.View.Get(key)
}

func (g *generatedFolder) Scan(low, _ []byte, visit func(key, value []byte) (bool, error)) error {
	key, file := slices.Clone(low), &did.DID{Type: command.TypeFile, HasMetadata: true}
	for i := range uint64(g.files) {
		file.Bytes = 1<<40 + i
		key, g.record = strconv.AppendUint(key[:len(low)], file.Bytes, 10), did.AppendRecord(g.record[:0], file)
		if more, err := visit(key, g.record); err != nil || !more {
			return err
		}
	}
	return nil
}

func TestSortedFileListKeepsOnlyOnePage(t *testing.T) {
	ts := didServer(t)
	allocations := func(files int) float64 {
		q := &query.FolderQuery{Scope: "s", Prefix: "d/", Folders: true, Sort: query.FileSort{By: query.ByBytes, Descending: true, Limit: 50}}
		return testing.AllocsPerRun(1, func() {
			listed := 0
			require.NoError(t, q.List(&generatedFolder{View: ts.Store.Tx, files: files}, func(*query.FolderEntry) error {
				listed++
				return nil
			}))
			require.Equal(t, 50, listed)
		})
	}
	// The margin is for other goroutines. Keeping anything per file would take at least 100,000 allocations.
	require.Less(t, allocations(100_000), allocations(100)+5000)
}
