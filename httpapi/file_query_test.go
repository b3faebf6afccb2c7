package httpapi

import (
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

func whereParameter(conditions string) string { return "where=" + url.QueryEscape(conditions) }

func TestFileQueryRefusals(t *testing.T) {
	ts := didServer(t)
	many := ""
	for i := range 32 {
		many += fmt.Sprintf(`, "k%d": 1`, i)
	}
	refusals := map[string]string{
		"dataset=": "'dataset' must be", "dataset=f0": "is a file", "dataset=d&delimiter=/": "cannot be combined", "count=maybe": "'count'",
		"group_by=k": "needs count", "count=false&group_by=k": "needs count", "count=true&group_by=": "1 to 255", "count=true&group_by=k.ne": "no dot",
		"count=true&group_by=guid": "built-in", "count=true&sort=bytes": "with 'sort'", "count=true&with=meta": "with 'with'",
		"count=true&delimiter=/": "with 'delimiter'", "count=true&limit=1": "with 'limit'", "count=true&page_time=1s": "with 'page_time'",
	}
	for conditions, cause := range map[string]string{
		``: "JSON object", `[]`: "JSON object", `{} {}`: "JSON object", "{\"k\": \"\xff\"}": "UTF-8", `{"k": 1, "k": 1}`: "more than once",
		`{"k.": 1}`: "the operators", `{"k.eq": 1}`: "the operators", `{"": 1}`: "1 to 255", `{"created_at.gt": "2026-01-01"}`: "created_after",
		`{"k": [1]}`: "not [1]", `{"k.in": null}`: "a list", `{"k.in": [{}]}`: "not {}", `{"k.has": []}`: "at least one", `{"k.lt": true}`: "not true",
		`{"k.like": 1}`: "a string", `{"name": 1}`: "a string", `{"bytes": "1"}`: "a number", `{"project": 1}`: "a string", `{"run_number": "1"}`: "a number",
		`{"bytes.like": "1*"}`: "holds numbers", `{"name.has": ["a"]}`: "never holds a list", `{"k": 1` + many + `}`: "32 conditions",
		`{"k.like": "` + strings.Repeat("*", 17) + `"}`: "16 stars", `{"k.in": [` + strings.Repeat("1,", 1000) + `1]}`: "1000 values",
	} {
		refusals[whereParameter(conditions)] = cause
	}
	for parameters, cause := range refusals {
		got := ts.Do("GET", "/files/s?"+parameters, "")
		require.Equal(t, 400, got.Code, parameters)
		require.Contains(t, got.Body.String(), cause, parameters)
	}
	ts.Do("GET", "/files/s?dataset=none", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Do("GET", "/files/none?count=true", "").Want(t, 404, "ScopeNotFound")
}

// The files exceed the batches in which a query reads metadata and datasets, and the maximum number of groups.
func TestFileQueryOfManyFiles(t *testing.T) {
	ts := didServer(t)
	var files []string
	for i := range 2500 {
		files = append(files, fmt.Sprintf(`{"scope": "s", "name": "big/%04d", "bytes": 2, "meta": {"n": %d}}`, i, i))
	}
	ts.Do("POST", "/dids/s/all", `{"type": "DATASET", "rse": "ONE", "dids": [`+strings.Join(files, ",")+`]}`).Want(t, 201, "")
	for _, selection := range []string{"prefix=big/", "dataset=all", "prefix=big/&rse=ONE"} {
		path := "/files/s?" + selection + "&"
		require.Equal(t, `{"files": 2500, "bytes": 5000}`+"\n", ts.Do("GET", path+"count=true", "").Body.String())
		require.Len(t, ts.Do("GET", path+"count=true&group_by=n&"+whereParameter(`{"n.gte": 1500}`), "").Want(t, 200, "").Lines(t), 1000)
		ts.Do("GET", path+"count=true&group_by=n&"+whereParameter(`{"n.gte": 1499}`), "").Want(t, 400, "ValueError")
		for _, conditions := range []string{`{"n.in": [1200, 2499]}`, `{"n.in": [1200, 2499, null]}`} {
			var pages []string
			for after := ""; after != "&after="; {
				got := ts.Do("GET", path+whereParameter(conditions)+"&page_size=9&page_time=1ns"+after, "").Want(t, 200, "")
				pages, after = append(pages, got.Body.String()), "&after="+got.Raw(edge.HeaderNext)
			}
			require.Empty(t, pages[0], "a page ends in time, although it has found nothing")
			require.Regexp(t, `^.*big/1200.*\n.*big/2499.*\n$`, strings.Join(pages, ""))
		}
	}
}

func TestFileQueryOmitsALongLink(t *testing.T) {
	ts := didServer(t)
	for length, hasLink := range map[int]bool{10: true, 2048: false} {
		got := ts.Do("GET", "/files/s?page_size=1&"+whereParameter(`{"name.ne": "`+strings.Repeat("x", length)+`"}`), "").Want(t, 200, "")
		require.NotEmpty(t, got.Raw(edge.HeaderNext))
		require.Equal(t, hasLink, got.Raw("Link") != "")
	}
}
