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

	"github.com/dapple-catalogue/dapple/internal/testkit/testcluster"
)

// folderLine is a line of GET /files/<scope>, without the fields that the model lacks.
type folderLine struct {
	Type, Name   string
	Files, Bytes int
	RSEs, PFNs   []string
	Meta         map[string]any
	UpdatedAt    string `json:"updated_at"`
}

// modelFile is what a test has registered for a file.
type modelFile struct {
	bytes           int
	md5             string
	available, good []string
	// created and updated are days of January 2020, of which there are few, so that many files have equal times.
	created, updated int
}

func modelTime(day int) time.Time { return time.Date(2020, 1, day, 0, 0, 0, 0, time.UTC) }

// TestFileListMatchesASortAndGroup reads random lists page by page, each page at another node.
func TestFileListMatchesASortAndGroup(t *testing.T) {
	t.Parallel()
	nodes := clientsOf(t, testcluster.Start(t, 3, withPassword))
	for _, rse := range []string{"ONE", "THREE", "TWO"} {
		nodes[0].addRSE(t, rse, strings.ToLower(rse)+".example")
	}
	for seed := range uint64(3) {
		random, scope := rand.New(rand.NewPCG(seed, 86)), fmt.Sprint("tree", seed)
		files := fillTree(t, nodes[0], random, scope)
		names := slices.Sorted(maps.Keys(files))
		for range 60 {
			query := randomFileQuery(random, names)
			size := []int{1, 2, 7, 1000}[random.IntN(4)]
			var got []folderLine
			for _, line := range (list{method: "GET", path: "/files/" + scope + "?" + query.Encode()}).walk(t, nodes, "page_size", size) {
				got = append(got, folderLine{})
				require.NoError(t, json.Unmarshal([]byte(line), &got[len(got)-1]))
			}
			for i := range got {
				for j, pfn := range got[i].PFNs { // the model knows only the RSE of a PFN
					require.True(t, strings.HasSuffix(pfn, "/"+got[i].Name), pfn)
					got[i].PFNs[j] = strings.ToUpper(pfn[strings.Index(pfn, "://")+3 : strings.Index(pfn, ".example")])
				}
			}
			require.Equal(t, sortAndGroup(files, query), got, "seed %d, pages of %d: %s", seed, size, query.Encode())
		}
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
func fillTree(t *testing.T, c *client, random *rand.Rand, scope string) map[string]*modelFile {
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
		meta := map[string]any{"created_at": modelTime(f.created), "updated_at": modelTime(f.updated), "label": name}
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
		dids = append(dids, map[string]any{"scope": scope, "name": name, "type": "DATASET"})
	}
	c.must(t, "POST", "/dids", dids, 201)
	return files
}

func randomFileQuery(random *rand.Rand, names []string) url.Values {
	query := url.Values{}
	if name := []rune(names[random.IntN(len(names))]); random.IntN(3) > 0 {
		query.Set("prefix", string(name[:random.IntN(min(len(name), 4)+1)]))
	}
	if random.IntN(4) > 0 {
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
		if random.IntN(4) == 0 || filter[0] == "with" && random.IntN(2) == 0 {
			query.Set(filter[0], filter[1])
		}
	}
	return query
}

func (f *modelFile) passes(query url.Values) bool {
	fewer, _ := strconv.Atoi(query.Get("fewer_copies_than"))
	return (fewer == 0 || len(f.good) < fewer) && (!query.Has("md5") || strings.EqualFold(f.md5, query.Get("md5"))) &&
		(!query.Has("rse") || slices.Contains(f.available, query.Get("rse"))) && !slices.Contains(f.available, query.Get("not_rse")) &&
		(!query.Has("updated_after") || modelTime(f.updated).Format(time.DateOnly) >= query.Get("updated_after"))
}

func (f *modelFile) line(name, with string) folderLine {
	line := folderLine{Type: "FILE", Name: name, Bytes: f.bytes, RSEs: append([]string{}, f.available...)}
	if strings.Contains(with, "pfns") {
		suspect := slices.DeleteFunc(slices.Clone(f.available), func(rse string) bool { return slices.Contains(f.good, rse) })
		line.PFNs = append(append([]string{}, f.good...), suspect...)
	}
	if strings.Contains(with, "meta") {
		line.Meta = map[string]any{"label": name}
	}
	if strings.Contains(with, "times") {
		line.UpdatedAt = modelTime(f.updated).Format(time.RFC1123)
	}
	return line
}

// sortAndGroup is the model of the route.
func sortAndGroup(files map[string]*modelFile, query url.Values) (lines []folderLine) {
	byName := map[string]folderLine{}
	for name, f := range files {
		rest, found := strings.CutPrefix(name, query.Get("prefix"))
		if !found || !f.passes(query) {
			continue
		}
		first, _, deeper := strings.Cut(rest, "/")
		if !deeper || !query.Has("delimiter") {
			byName[name] = f.line(name, query.Get("with"))
			continue
		}
		name = query.Get("prefix") + first + "/"
		folder := folderLine{Type: "FOLDER", Name: name}
		if query.Get("totals") == "true" {
			folder.Files, folder.Bytes = byName[name].Files+1, byName[name].Bytes+f.bytes
		}
		byName[name] = folder
	}
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		lines = append(lines, byName[name])
	}
	if query.Has("sort") {
		rank := func(line folderLine) int {
			if line.Type == "FOLDER" {
				return math.MinInt
			}
			f := files[line.Name]
			return map[string]int{
				"bytes": f.bytes, "-bytes": -f.bytes, "created_at": f.created, "-created_at": -f.created, "updated_at": f.updated, "-updated_at": -f.updated,
			}[query.Get("sort")]
		}
		slices.SortStableFunc(lines, func(a, b folderLine) int { return cmp.Compare(rank(a), rank(b)) })
	}
	return lines
}
