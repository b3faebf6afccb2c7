package httpapi

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

func TestIgnoredParametersAreNamed(t *testing.T) {
	const header = "X-Dapple-Ignored-Parameters"
	ts := newReplicaServer(t).allowUnknownNames()
	for target, want := range map[string]string{
		"/dumps/replicas?rse=ONE":                            "rse",
		"/rses?expression=ONE&consistency=local&page_size=5": "",
		"/rses?expresion=ONE&b&a%0A,=1":                      "a%0A%2C, b, expresion",
		"/rses?expression=ONE&expression=TWO":                "expression",
		"/rses?expression=ONE&expression=ONE":                "",
		"/rses?limit=1":                                      "",
		"/rses?limit=1&page_size=2":                          "limit",
		"/rses/ONE?page_size=1":                              "page_size",
		"/rses/ONE/lfns2pfns?lfn=s:a&lfn=s:b":                "",
		"/changes?follow=false&limit=1":                      "limit",
		"/rules?account=joe":                                 "",
		"/accounts/root/rules?account=joe":                   "account",
		"/dids/s/dids/search?project=x&limit=1":              "",
		"/dids/s/dids/search?name=a&filters=[{'name':'a'}]":  "",
		"/dids/s/dids/search?name=b&filters=[{'name':'a'}]":  "name",
		"/ping?x=1": "x",
	} {
		assert.Equal(t, want, ts.Do("GET", target, "").Want(t, 200, "").Header().Get(header), target)
	}
	require.Equal(t, "all_states", ts.Do("POST", "/replicas/list?all_states=1&limit=1", "{}").Want(t, 200, "").Header().Get(header))

	var many strings.Builder
	for i := range 50 {
		fmt.Fprintf(&many, "%d%s&", i, strings.Repeat("%20%2F", 50))
	}
	require.Less(t, len(ts.Do("GET", "/rses?"+many.String(), "").Want(t, 200, "").Header().Get(header)), 2048)
}

func TestSearchRefusesOptionsOfTheFileList(t *testing.T) {
	ts := newReplicaServer(t)
	for _, option := range []string{"sort=-created_at", "sort=bytes", "with=meta", "with=pfns,times"} {
		require.Contains(t, ts.Do("GET", "/dids/s/dids/search?"+option, "").Want(t, 400, "ValueError").Body.String(), "GET /files")
	}
	for _, condition := range []string{"sort=apple", "with=metal", "filters=[{'sort':'bytes'}]"} {
		ts.Do("GET", "/dids/s/dids/search?"+condition, "").Want(t, 200, "")
	}
}

func TestSearchFindsMetadataThatResemblesAnOption(t *testing.T) {
	ts := didServer(t)
	ts.Do("POST", "/dids/s/f0/meta/sort", `{"value": "bytes"}`).Want(t, 201, "")
	require.Contains(t, ts.Do("GET", "/dids/s/dids/search?sort=bytes", "").Want(t, 200, "").Body.String(), "f0")
}
