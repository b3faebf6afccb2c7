package system

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// folderLine is a line of GET /files/<scope>, without the fields that the model lacks.
type folderLine struct {
	Type, Scope, Name string
	Files, Bytes      int
	RSEs, PFNs        []string
	Meta              map[string]any
	UpdatedAt         string `json:"updated_at"`
}

// modelFile is what a test has registered for a file.
type modelFile struct {
	scope, name string
	meta        map[string]any
	// collections are the datasets and containers that have the file, as SCOPE:NAME.
	collections     []string
	bytes           int
	md5             string
	available, good []string
	// created and updated are days of January 2020, of which there are few, so that many files have equal times.
	created, updated int
}

func modelTime(day int) time.Time { return time.Date(2020, 1, day, 0, 0, 0, 0, time.UTC) }

// TestFileListMatchesASortAndGroup reads random lists page by page, each page at another node.
func TestFileListMatchesASortAndGroup(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	nodes := clientsOf(t, testcluster.Start(t, 3, withPassword))
	for _, rse := range []string{"ONE", "THREE", "TWO"} {
		nodes[0].addRSE(t, rse, strings.ToLower(rse)+".example")
	}
	random := rand.New(rand.NewPCG(1, 86))
	var files []*modelFile // by the age of the scope, and then by name
	var scopes []string
	for _, scope := range []string{"tree2", "tree0", "tree1"} {
		scopes, files = append(scopes, scope), append(files, fillTree(t, nodes[0], random, scope)...)
		fillCollections(t, nodes[0], random, scope, files)
		if len(scopes) == 2 { // the index is built for two scopes, and updated for the third
			indexMetadata(t, nodes[0], "v", "tags", "project")
		}
		for range 250 {
			asked, query := anyOf(random, scopes...), randomFileQuery(random, anyOf(random, files...).name)
			selected := slices.DeleteFunc(slices.Clone(files), func(f *modelFile) bool { return !f.passes(asked, query) })
			path, size := "/files/"+asked+"?", anyOf(random, 1, 2, 7, 7, 1000)
			require.Equal(t, sortAndGroup(selected, query), readFolderLines(t, nodes, path+query.Encode(), size), "%s %v, pages of %d", path, query, size)
			checkFileCount(t, anyOf(random, nodes...), path, query, anyOf(random, "", "", "v", "tags", "events", "bytes", "name"), selected)
		}
	}
}

// indexMetadata returns when queries use the index of each key. Only then can a page without time rule out many files.
func indexMetadata(t *testing.T, c *client, keys ...string) {
	t.Helper()
	c.must(t, "POST", "/accounts/root/path_scopes/many", nil, 201)
	var files []map[string]any
	for i := range 3000 {
		files = append(files, map[string]any{"scope": "many", "name": fmt.Sprint("f", i), "bytes": 1, "meta": map[string]any{"other": 1}})
	}
	c.must(t, "POST", "/replicas", map[string]any{"rse": "ONE", "files": files}, 201)
	scans := func(key string) bool {
		_, next := list{method: "GET", path: "/files/many?page_size=1&page_time=1ns"}.get(t, c, url.Values{"where": {`{"` + key + `": "x"}`}})
		return next != ""
	}
	require.True(t, scans(keys[0]))
	c.must(t, "PUT", "/cluster/settings/indexed-metadata", map[string]any{"value": strings.Join(keys, ",")}, 200, 201)
	require.Eventually(t, func() bool { return !slices.ContainsFunc(keys, scans) }, patience, 50*time.Millisecond)
}

func readFolderLines(t *testing.T, nodes []*client, path string, pageSize int) (lines []folderLine) {
	t.Helper()
	for _, text := range (list{method: "GET", path: path}).walk(t, nodes, "page_size", pageSize) {
		var line folderLine
		require.NoError(t, json.Unmarshal([]byte(text), &line))
		for i, pfn := range line.PFNs { // the model knows only the RSE of a PFN
			require.True(t, strings.HasSuffix(pfn, "/"+line.Name), pfn)
			line.PFNs[i] = strings.ToUpper(pfn[strings.Index(pfn, "://")+3 : strings.Index(pfn, ".example")])
		}
		lines = append(lines, line)
	}
	return lines
}

// checkFileCount turns the query of a list into a count, by the values of key unless that is empty.
func checkFileCount(t *testing.T, c *client, path string, query url.Values, key string, selected []*modelFile) {
	t.Helper()
	for _, ofLists := range []string{"delimiter", "totals", "sort", "with"} {
		query.Del(ofLists)
	}
	if key != "" {
		query.Set("group_by", key)
	}
	texts, _ := list{method: "GET", path: path + query.Encode()}.get(t, c, url.Values{"count": {"true"}})
	var lines []countLine
	require.NoError(t, json.Unmarshal([]byte("["+strings.Join(texts, ",")+"]"), &lines))
	require.ElementsMatch(t, countByValue(selected, key), lines, "%s %v", path, query)
	require.True(t, slices.IsSortedFunc(lines, func(a, b countLine) int { return b.Files - a.Files }), "%v", lines)
}

// fillCollections adds overlapping datasets with files of all scopes, and a container that has one of them twice.
func fillCollections(t *testing.T, c *client, random *rand.Rand, scope string, files []*modelFile) {
	t.Helper()
	for _, dataset := range []string{"set1", "set2", "set3"} {
		var members []map[string]any
		for _, f := range files {
			if random.IntN(3) == 0 {
				members = append(members, map[string]any{"scope": f.scope, "name": f.name})
				f.collections = append(f.collections, scope+":"+dataset, scope+":outer")
			}
		}
		c.must(t, "POST", "/dids/"+scope+"/"+dataset, map[string]any{"type": "DATASET", "dids": members}, 201)
	}
	c.must(t, "POST", "/dids/"+scope+"/empty", map[string]any{"type": "DATASET"}, 201)
	for _, container := range [][]string{{"left", "set1", "set2"}, {"right", "set2", "set3", "empty"}, {"outer", "left", "right"}} {
		var members []map[string]any
		for _, name := range container[1:] {
			members = append(members, map[string]any{"scope": scope, "name": name})
		}
		c.must(t, "POST", "/dids/"+scope+"/"+container[0], map[string]any{"type": "CONTAINER", "dids": members}, 201)
	}
}

// randomPath returns a short name. Its parts begin with each other, and sort on both sides of the slash.
func randomPath(random *rand.Rand) string {
	parts := []string{"a", "a", "a.b", "a0", "ab", "a b", "a*", "%", "é", "日本", "😀"}
	path := make([]string, 1+random.IntN(3))
	for i := range path {
		path[i] = parts[random.IntN(len(parts))]
	}
	return strings.Join(path, "/")
}

// fillTree registers files, of which some are unavailable or suspect, and datasets whose names lie between them.
func fillTree(t *testing.T, c *client, random *rand.Rand, scope string) (sorted []*modelFile) {
	t.Helper()
	c.must(t, "POST", "/accounts/root/path_scopes/"+scope, nil, 201)
	files := map[string]*modelFile{"a": {}, "a/a": {}, "a/a/a": {}}
	for range 70 {
		files[randomPath(random)] = &modelFile{}
	}
	names := slices.Sorted(maps.Keys(files))
	for _, name := range names {
		files[name].bytes, files[name].md5 = random.IntN(4)*255, strings.Repeat([]string{"a", "A", "b"}[random.IntN(3)], 32)
		files[name].created, files[name].updated = 1+random.IntN(3), 4+random.IntN(3)
	}
	for _, rse := range []string{"ONE", "THREE", "TWO"} {
		var registered, unavailable, suspect []map[string]any
		for _, name := range names {
			f := files[name]
			if rse != "ONE" && random.IntN(2) == 0 {
				continue
			}
			registered = append(registered, map[string]any{"scope": scope, "name": name, "bytes": f.bytes, "md5": f.md5})
			switch random.IntN(6) {
			case 0:
				unavailable = append(unavailable, map[string]any{"scope": scope, "name": name, "state": "UNAVAILABLE"})
			case 1:
				suspect, f.available = append(suspect, map[string]any{"scope": scope, "name": name, "rse": rse}), append(f.available, rse)
			default:
				f.available, f.good = append(f.available, rse), append(f.good, rse)
			}
		}
		c.must(t, "POST", "/replicas", map[string]any{"rse": rse, "files": registered}, 201)
		c.must(t, "PUT", "/replicas", map[string]any{"rse": rse, "files": unavailable}, 200)
		c.must(t, "POST", "/replicas/suspicious", map[string]any{"replicas": suspect, "reason": "odd"}, 201)
	}
	var times []map[string]any
	for _, name := range names {
		f := files[name]
		meta := map[string]any{"created_at": modelTime(f.created), "updated_at": modelTime(f.updated)}
		f.scope, f.name, f.meta, sorted = scope, name, map[string]any{}, append(sorted, f)
		for key, value := range randomMetadata(random) {
			meta[key], f.meta[key] = json.RawMessage(value), decodedJSON(value)
		}
		times = append(times, map[string]any{"scope": scope, "name": name, "meta": meta})
	}
	c.must(t, "POST", "/dids/bulkdidsmeta", map[string]any{"dids": times}, 201)
	datasets := map[string]bool{"only/datasets/here": true}
	for range 20 {
		if name := randomPath(random); files[name] == nil {
			datasets[name] = true
		}
	}
	var dids []map[string]any
	for name := range datasets {
		dids = append(dids, map[string]any{"scope": scope, "name": name, "type": "DATASET", "meta": map[string]any{"project": "x"}})
	}
	c.must(t, "POST", "/dids", dids, 201)
	return sorted
}

func randomFileQuery(random *rand.Rand, someName string) url.Values {
	query := url.Values{}
	if name := []rune(someName); random.IntN(2) == 0 {
		query.Set("prefix", string(name[:random.IntN(min(len(name), 4)+1)]))
	}
	if random.IntN(4) > 0 {
		query.Set("where", randomConditions(random))
	}
	if random.IntN(3) == 0 {
		query.Set("dataset", anyOf(random, "set1", "set2", "outer", "outer", "outer", "empty"))
	} else if random.IntN(3) > 0 {
		query.Set("delimiter", "/")
		query.Set("totals", strconv.FormatBool(random.IntN(2) == 0))
	}
	if random.IntN(3) > 0 {
		query.Set("sort", []string{"", "-"}[random.IntN(2)]+[]string{"bytes", "created_at", "updated_at"}[random.IntN(3)])
	}
	for _, filter := range [][2]string{
		{"rse", "TWO"},
		{"not_rse", []string{"ONE", "THREE"}[random.IntN(2)]},
		{"md5", strings.Repeat("a", 32)},
		{"fewer_copies_than", fmt.Sprint(1 + random.IntN(3))},
		{"updated_after", "2020-01-05"},
		{"with", []string{"pfns", "meta", "times", "times,pfns,meta"}[random.IntN(4)]},
	} {
		if random.IntN(6) == 0 || filter[0] == "with" && random.IntN(2) == 0 {
			query.Set(filter[0], filter[1])
		}
	}
	return query
}

func (f *modelFile) passes(scope string, query url.Values) bool {
	within := f.scope == scope
	if query.Has("dataset") {
		within = slices.Contains(f.collections, scope+":"+query.Get("dataset"))
	}
	if !within || !strings.HasPrefix(f.name, query.Get("prefix")) || !f.meets(query.Get("where")) {
		return false
	}
	fewer, _ := strconv.Atoi(query.Get("fewer_copies_than"))
	return (fewer == 0 || len(f.good) < fewer) && (!query.Has("md5") || strings.EqualFold(f.md5, query.Get("md5"))) &&
		(!query.Has("rse") || slices.Contains(f.available, query.Get("rse"))) && !slices.Contains(f.available, query.Get("not_rse")) &&
		(!query.Has("updated_after") || modelTime(f.updated).Format(time.DateOnly) >= query.Get("updated_after"))
}

func (f *modelFile) line(with string) folderLine {
	line := folderLine{Type: "FILE", Scope: f.scope, Name: f.name, Bytes: f.bytes, RSEs: append([]string{}, f.available...)}
	if strings.Contains(with, "pfns") {
		suspect := slices.DeleteFunc(slices.Clone(f.available), func(rse string) bool { return slices.Contains(f.good, rse) })
		line.PFNs = append(append([]string{}, f.good...), suspect...)
	}
	if strings.Contains(with, "meta") {
		line.Meta = f.meta
	}
	if strings.Contains(with, "times") {
		line.UpdatedAt = modelTime(f.updated).Format(time.RFC1123)
	}
	return line
}

// sortAndGroup is the model of the list of the selected files.
func sortAndGroup(selected []*modelFile, query url.Values) (lines []folderLine) {
	ranks := map[string]int{}
	for _, f := range selected {
		first, _, deeper := strings.Cut(strings.TrimPrefix(f.name, query.Get("prefix")), "/")
		if !deeper || !query.Has("delimiter") {
			lines = append(lines, f.line(query.Get("with")))
			ranks[f.scope+f.name] = map[string]int{
				"bytes": f.bytes, "-bytes": -f.bytes, "created_at": f.created, "-created_at": -f.created, "updated_at": f.updated, "-updated_at": -f.updated,
			}[query.Get("sort")]
			continue
		}
		name := query.Get("prefix") + first + "/"
		i := slices.IndexFunc(lines, func(line folderLine) bool { return line.Name == name })
		if i < 0 {
			i, lines = len(lines), append(lines, folderLine{Type: "FOLDER", Scope: f.scope, Name: name})
			ranks[f.scope+name] = math.MinInt
		}
		if query.Get("totals") == "true" {
			lines[i].Files++
			lines[i].Bytes += f.bytes
		}
	}
	if query.Has("sort") {
		slices.SortStableFunc(lines, func(a, b folderLine) int { return cmp.Compare(ranks[a.Scope+a.Name], ranks[b.Scope+b.Name]) })
	}
	return lines
}
