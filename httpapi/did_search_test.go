package httpapi

import (
	"bytes"
	"encoding/base64"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

func TestSearchWithTooManyGroups(t *testing.T) {
	ts := didServer(t)
	groups := func(n int) string {
		return "/dids/s/dids/search?filters=" + strings.ReplaceAll("["+strings.Repeat("{'name': 'x'}, ", n)+"]", " ", "%20")
	}
	ts.Do("GET", groups(100), "").Want(t, 200, "")
	got := ts.Do("GET", groups(101), "").Want(t, 400, "DIDFilterSyntaxError")
	require.Contains(t, got.Body.String(), "search in turns")
	one := make([]string, 1001)
	for i := range one {
		one[i] = fmt.Sprintf("'own%d': 'x'", i)
	}
	ts.Do("GET", "/dids/s/dids/search?filters="+strings.ReplaceAll("[{"+strings.Join(one, ",")+"}]", " ", "%20"), "").Want(t, 400, "DIDFilterSyntaxError")
}

// A percent sign that begins no escape is SQL's wildcard, as in Rucio. net/url would drop the
// condition.
func TestSearchWithBarePercentSign(t *testing.T) {
	ts := didServer(t)
	ts.Do("POST", "/dids/s/data1", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/other", `{"type": "DATASET"}`).Want(t, 201, "")
	require.Equal(t, []any{"data1"}, ts.Do("GET", "/dids/s/dids/search?name=data%", "").Want(t, 200, "").Lines(t))
	ts.Do("GET", "/rses/?expression=ONE%", "").Want(t, 400, "InvalidRSEExpression")
}

// Keys that describe the DID itself are no keys of clients, of which there would be none.
func TestSearchByWhatDescribesADID(t *testing.T) {
	ts := didServer(t)
	ts.Do("POST", "/dids/s/open", `{"type": "DATASET"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/closed", `{"type": "CONTAINER", "statuses": {"monotonic": true}}`).Want(t, 201, "")
	ts.Do("PUT", "/dids/s/closed/status", `{"open": false}`).Want(t, 200, "")
	for query, want := range map[string][]any{
		"is_open=True": {"open"}, "is_open=0": {"closed"}, "is_open.ne=true": {"closed"}, "monotonic=true": {"closed"},
		"account=root": {"closed", "open"}, "account=r*&is_open=true": {"open"}, "account=alice": nil,
		"did_type=DATASET": {"open"}, "did_type=container": {"closed"}, "did_type=FILE&name=f1": {"f1"},
		"suppressed=false&availability=AVAILABLE&updated_at.gt=2020-01-01": {"closed", "open"}, "obsolete=true": nil, "complete=true": nil,
		"filters=[{'did_type':'DATASET'},{'monotonic':True}]": {"closed", "open"},
	} {
		require.Equal(t, want, ts.Do("GET", "/dids/s/dids/search?"+query, "").Want(t, 200, "").Lines(t), query)
	}
	ts.Do("GET", "/dids/s/dids/search?did_type=D", "").Want(t, 409, "UnsupportedOperation")
	ts.Do("GET", "/dids/s/dids/search?is_open=maybe", "").Want(t, 400, "DIDFilterSyntaxError")
}

// Each key that GET .../meta shows can be searched by its value, and a null value by None.
func TestEveryKeyThatADIDShowsCanBeSearchedFor(t *testing.T) {
	ts := didServer(t)
	ts.Do("POST", "/dids/s/full", `{"type": "DATASET", "meta": {"project": "data26", "run_number": 7, "eol_at": "2030-01-01", "transient": true}}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/full/dids", `{"dids": [{"scope": "s", "name": "f0"}]}`).Want(t, 201, "")
	ts.Do("PUT", "/dids/s/full/status", `{"open": false}`).Want(t, 200, "")
	ts.Do("POST", "/dids/s/full/meta/accessed_at", `{"value": "2020-05-06 07:08:09"}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/bare", `{"type": "CONTAINER"}`).Want(t, 201, "")
	find := func(key, value string) []any {
		filters := url.QueryEscape(fmt.Sprintf("[{'%s': %s}]", key, value))
		return ts.Do("GET", "/dids/s/dids/search?type=all&filters="+filters, "").Want(t, 200, "").Lines(t)
	}
	for _, name := range []string{"full", "bare", "f0"} {
		meta := ts.Do("GET", "/dids/s/"+name+"/meta", "").Want(t, 200, "").Value(t).(map[string]any)
		for key, value := range meta {
			if key == "did_type" {
				continue // asked for as the type of the search
			}
			if value == nil {
				require.Contains(t, find(key, "None"), name, key)
				continue
			}
			require.Contains(t, find(key, fmt.Sprintf("'%v'", value)), name, "%s=%v", key, value)
			require.NotContains(t, find(key, "None"), name, key)
			require.Contains(t, find(key+".ne", "None"), name, key)
		}
	}
}

func TestSearchForOwnKeysWithoutAValue(t *testing.T) {
	ts := didServer(t)
	for name, meta := range map[string]string{"with": `{"own": 1}`, "other": `{"another": 1}`, "bare": `{}`} {
		ts.Do("POST", "/dids/s/"+name, `{"type": "DATASET", "meta": `+meta+`}`).Want(t, 201, "")
	}
	search := func(query string) []any {
		return ts.Do("GET", "/dids/s/dids/search?type=dataset&"+query, "").Want(t, 200, "").Lines(t)
	}
	require.Equal(t, []any{"bare", "other"}, search("own=None"))
	require.Equal(t, []any{"with"}, search("own.ne=None"))
	ts.Do("GET", "/dids/s/dids/search?project.gt=None", "").Want(t, 400, "DIDFilterSyntaxError")

	line := ts.Do("GET", "/dids/s/dids/search?own=1&long=current", "").Want(t, 200, "").Lines(t)[0].(map[string]any)
	require.Equal(t, []any{"DATASET", 0.0, 0.0, nil}, []any{line["did_type"], line["bytes"], line["length"], line["accessed_at"]})
	require.NotNil(t, line["created_at"])
}

func TestRulesByTimesAsProgramsWriteThem(t *testing.T) {
	ts, _ := ruleServer(t)
	for _, at := range []string{"1960-01-01T00:00:00", "1960-01-01%2000:00:00", "1960-01-01", "1960-01-01T00:00:00%2B01:00", "Fri,%2001%20Jan%201960%2000:00:00%20UTC"} {
		require.Len(t, ts.Do("GET", "/rules/?created_after="+at, "").Want(t, 200, "").Lines(t), 2, at)
		require.Empty(t, ts.Do("GET", "/rules/?created_before="+at, "").Want(t, 200, "").Lines(t), at)
	}
}

// A search that finds nothing for long ends its page, and the next one goes on there.
func TestSearchInPartsOfSomeTime(t *testing.T) {
	ts := newReplicaServer(t)
	names := make([]string, 3000)
	for i := range names {
		names[i] = fmt.Sprintf("many%04d", i)
	}
	ts.register(names...)
	search := "/dids/s/dids/search?type=file&name=*y2999&page_size=10&page_time="
	ts.Do("GET", search+"soon", "").Want(t, 400, "ValueError")
	require.Equal(t, []any{"many2999"}, ts.Do("GET", search+"10m", "").Want(t, 200, "").Lines(t))
	next, found := "", []any(nil)
	for parts := 1; ; parts++ {
		got := ts.Do("GET", search+"1ns"+next, "").Want(t, 200, "")
		found = append(found, got.Lines(t)...)
		cursor := got.Header().Get(edge.HeaderNext)
		if cursor == "" {
			require.Equal(t, 3, parts)
			break
		}
		next = "&after=" + cursor
	}
	require.Equal(t, []any{"many2999"}, found)
}

// Pages go on where the last one ended when the index of collections becomes complete, and on nodes where it is not.
func TestSearchPagesOutliveTheIndexOfCollections(t *testing.T) {
	var nodes [2]*testServer
	for i := range nodes {
		nodes[i] = newReplicaServer(t)
		c := &command.AddDIDs{}
		for n := range 5 {
			c.Dids = append(c.Dids, &command.NewCollection{Scope: "s", Name: fmt.Sprint("d", n), Type: uint32(command.TypeDataset)})
		}
		nodes[i].Command(command.TypeAddDIDs, c)
	}
	nodes[1].CommandAs("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 1000})
	var found []any
	after := ""
	for page := range 5 {
		got := nodes[page%2].Do("GET", "/dids/s/dids/search?type=dataset&page_size=1"+after, "").Want(t, 200, "")
		found = append(found, got.Lines(t)...)
		after = "&after=" + got.Header().Get(edge.HeaderNext)
	}
	require.Equal(t, []any{"d0", "d1", "d2", "d3", "d4"}, found)
}

// A cursor whose place no list has is refused, also if the time for the page is over before the search ends.
func TestSearchRefusesUnknownPlaces(t *testing.T) {
	ts := newReplicaServer(t)
	names := make([]string, 1100) // a search looks at the time after each 1,024
	for i := range names {
		names[i] = fmt.Sprintf("many%04d", i)
	}
	ts.register(names...)
	search := "/dids/s/dids/search?type=file&page_size=1"
	cursor, err := base64.RawURLEncoding.DecodeString(ts.Do("GET", search, "").Want(t, 200, "").Header().Get(edge.HeaderNext))
	require.NoError(t, err)
	key := bytes.IndexByte(cursor[8:], kv.TableDID) + 8 // behind the fingerprint of the request
	cursor[key] = kv.TableMetadata
	for _, pageTime := range []string{"", "&page_time=1ns"} {
		got := ts.Do("GET", search+pageTime+"&after="+base64.RawURLEncoding.EncodeToString(cursor), "")
		got.Want(t, 400, "ValueError")
		require.Empty(t, got.Header().Get(edge.HeaderNext))
	}
}

// Pages go on where the last one ended, whether a node finds the files by a scan, in the queue or in the index.
func TestSearchPagesOutliveTheMetadataIndex(t *testing.T) {
	var nodes [3]*testServer
	var want []any
	c := &command.AddReplicas{Rse: "ONE"}
	for n := range 40 {
		f := &command.NewFile{Scope: "s", Name: fmt.Sprintf("p%02d", n), Bytes: 1, Adler32: "0cc737eb", Meta: map[string]string{"part": fmt.Sprint(n % 4)}}
		if c.Files = append(c.Files, f); n%4 == 1 {
			want = append(want, f.Name)
		}
	}
	for i := range nodes {
		nodes[i] = newReplicaServer(t)
		if i > 0 {
			nodes[i].Command(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "indexed-metadata", Value: "part"}})
			nodes[i].CommandAs("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 1000})
		}
		nodes[i].Command(command.TypeAddReplicas, c)
	}
	nodes[2].CommandAs("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 1000})
	var found []any
	after := ""
	for page := range want {
		got := nodes[page%3].Do("GET", "/dids/s/dids/search?part=1&page_size=1"+after, "").Want(t, 200, "")
		found = append(found, got.Lines(t)...)
		after = "&after=" + got.Header().Get(edge.HeaderNext)
	}
	require.Equal(t, want, found)
	require.Equal(t, "&after=", after)
}

// The index has digests of values, and these two values share one.
func TestValuesWithOneDigestStayApart(t *testing.T) {
	one, other := "K2457041", "K2593099"
	require.Equal(t, did.SearchTerm("kind", one, command.TypeFile), did.SearchTerm("kind", other, command.TypeFile))
	s := newReplicaServer(t)
	s.Command(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "indexed-metadata", Value: "kind"}})
	c := &command.AddReplicas{Rse: "ONE"}
	for n, kind := range []string{one, other, other} {
		c.Files = append(c.Files, &command.NewFile{Scope: "s", Name: fmt.Sprint("k", n), Bytes: uint64(n), Meta: map[string]string{"kind": `"` + kind + `"`}})
	}
	s.Command(command.TypeAddReplicas, c)
	s.CommandAs("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 1000})

	path := "/files/s?where=" + url.QueryEscape(`{"kind": "`+one+`"}`)
	require.Contains(t, s.Do("GET", path+"&count=true", "").Want(t, 200, "").Body.String(), `"files": 1,`)
	require.Contains(t, s.Do("GET", path+"&sort=-bytes&page_size=1", "").Want(t, 200, "").Body.String(), `"k0"`)
	require.Equal(t, []any{"k0"}, s.Do("GET", "/dids/s/dids/search?type=file&kind="+one, "").Want(t, 200, "").Lines(t))
}
