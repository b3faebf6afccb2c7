package httpapi

import (
	"fmt"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// repeatedJSON joins n copies of an item with commas, and replaces each # with the copy's number.
func repeatedJSON(item string, n int) string {
	items := make([]string, n)
	for i := range items {
		items[i] = strings.ReplaceAll(item, "#", strconv.Itoa(i))
	}
	return strings.Join(items, ",")
}

// allocatedBy returns the number of bytes that the process allocates while work runs.
func allocatedBy(work func()) float64 {
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	work()
	runtime.ReadMemStats(&after)
	return float64(after.TotalAlloc - before.TotalAlloc)
}

// Each place of each body of the OpenAPI document gets the values that cost most to decode. The test counts all
// allocations, also those that are garbage at once, so it allows twice the intended factor of ten.
func TestMemoryOfRefusedBodies(t *testing.T) {
	testrun.OnlyLong(t)
	const size, factor = 240_000, 20
	fillings := []string{
		"[" + repeatedJSON("{}", size/3) + "]",
		"{" + repeatedJSON(`"#":0`, size/10) + "}",
		`"` + strings.Repeat(",", size) + `"`,
		// These count as so few values that they reach the decoders.
		"[" + repeatedJSON(`{"meta":[`+repeatedJSON("{}", size/30)+"]}", 10) + "]",
		"[" + repeatedJSON("{}             ", size/16) + "]",
		"{" + repeatedJSON(`"#":0       `, size/16) + "}",
		"[" + repeatedJSON(`{"":0}`+strings.Repeat(" ", 25), size/32) + "]",
	}
	refused, worst := 0, 0.0
	for _, e := range exampleRequests(t, func(cfg *Config) { cfg.Limits.Items = 100 }) {
		for _, p := range placesOf(e) {
			for _, filling := range fillings {
				body := strings.Replace(jsonText(t, p.with("FILLING")), `"FILLING"`, filling, 1)
				var got apitest.Answer
				send := func() { got = e.send(body, apitest.As("joe")) }
				ratio := allocatedBy(send) / float64(len(body))
				if got.Code < 400 {
					continue
				}
				refused++

				// A garbage collection may just have emptied the pools of buffers, which is no cost of this body.
				if ratio > factor {
					ratio = allocatedBy(send) / float64(len(body))
				}
				worst = max(worst, ratio)
				if ratio > factor {
					t.Errorf("%s %s = %.12s: %.0f times its size: %.60s", e.OperationID, p.at, filling, ratio, got.Raw("ExceptionMessage"))
				}
			}
		}
	}
	t.Logf("%d bodies were refused, and allocated up to %.1f times their size", refused, worst)
	require.Greater(t, refused, 2000)
}

// The densest honest bodies have the most items, short names and no spaces.
func TestDenseBodiesOfHonestClients(t *testing.T) {
	testrun.Slow(t)
	ts := newReplicaServer(t)
	register := func(name, meta string, n int) string {
		file := fmt.Sprintf(`{"scope":"s","name":"%s#","bytes":1,"state":"A","meta":{%s}}`, name, meta)
		return `{"rse":"ONE","files":[` + repeatedJSON(file, n) + "]}"
	}
	locks := func(item string, n int) string {
		return `{"options":{"state":"OK","locks":[` + repeatedJSON(item, n) + "]}}"
	}
	ts.Do("POST", "/replicas", register("h", `"bins":[`+repeatedJSON("0", 20_000)+"]", 20)).Want(t, 201, "")
	ts.Do("POST", "/replicas", register("wide", repeatedJSON(`"#":0`, 12_000), 1)).Want(t, 201, "")
	bins := `{"bins":[` + repeatedJSON("0", 20_000) + "]}"
	indented := `{"scope":"s","name":"h#","meta":` + strings.ReplaceAll(bins, ",", ",\n      ") + "}"
	ts.Do("POST", "/dids/bulkdidsmeta", `{"dids":[`+repeatedJSON(indented, 20)+"]}").Want(t, 201, "")
	require.NotContains(t, ts.Do("POST", "/dirac/addfiles", `{"lfns":[],"parents_metadata":{`+repeatedJSON(`"/vo/#":`+bins, 20)+"}}").Body.String(), "JSON values")
	ts.Do("POST", "/replicas/list", `{"dids": [],`+repeatedJSON(`"_#":1`, 400_000)+"}").Want(t, 200, "")
	// These two get as far as the catalogue.
	ts.Do("POST", "/replicas", register("m", repeatedJSON(`"k#":1`, 32), 10_000), apitest.As("joe")).Want(t, 401, "AccessDenied")
	rule := "/rules/" + strings.Repeat("1", 32)
	ts.Do("PUT", rule, locks(`{"scope":"s","name":"f#","rses":["A","B","C","D"],"stuck":["A","B"]}`, 10_000)).Want(t, 404, "RuleNotFound")

	require.Contains(t, ts.Do("PUT", rule, locks("{}", 200_000)).Body.String(), "200004 JSON values")
}

// A list is decoded where it is in the body. Spaces cost memory only if it is copied.
func TestListsAreNotCopied(t *testing.T) {
	ts, ids := ruleServer(t)
	allocated := func(outside, inside string) int64 {
		body := `{"options": {"state": "OK",` + outside + `"locks": [{"scope": "s",` + inside + `"name": "absent"}]}}`
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		got := ts.Do("PUT", "/rules/"+ids[0], body)
		runtime.ReadMemStats(&after)
		got.Want(t, 404, "DataIdentifierNotFound")
		return int64(after.TotalAlloc - before.TotalAlloc)
	}
	spaces := strings.Repeat(" ", 8<<20)
	uncopied := allocated(spaces, "")
	require.Less(t, allocated("", spaces)-uncopied, int64(len(spaces)/2))
}

// With the default limit on items, this many keys pass the guard of the body.
func TestMemoryOfWideMetadata(t *testing.T) {
	testrun.Slow(t)
	meta, tried := "{"+repeatedJSON(`"k#":1`, 300_000)+"}", 0
	var before, after runtime.MemStats
	for _, e := range exampleRequests(t) {
		for _, p := range placesOf(e) {
			if !strings.HasSuffix(p.at, "meta") {
				continue
			}
			tried++
			body := strings.Replace(jsonText(t, p.with("FILLING")), `"FILLING"`, meta, 1)
			runtime.ReadMemStats(&before)
			got := e.send(body)
			runtime.ReadMemStats(&after)
			ratio := float64(after.TotalAlloc-before.TotalAlloc) / float64(len(body))
			t.Logf("%s %s: %d, %.1f times its size", e.OperationID, p.at, got.Code, ratio)
			assert.Less(t, ratio, 10.0, "%s %s", e.OperationID, p.at)
		}
	}
	require.Greater(t, tried, 8)
}
