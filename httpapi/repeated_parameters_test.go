package httpapi

import (
	"testing"

	"github.com/stretchr/testify/assert"
)

func TestRepeatedParameterIsRefused(t *testing.T) {
	ts := newReplicaServer(t)

	for target, name := range map[string]string{
		"/changes?follow=false&kind=replica&kind=did": "kind",
		"/rses?expression=ONE&expression=TWO":         "expression",
		"/rules?account=root&account=joe":             "account",
		"/dids/s/dids/search?type=file&type=dataset":  "type",
	} {
		got := ts.Do("GET", target, "")
		assert.Equal(t, 400, got.Code, target)
		assert.Contains(t, got.Body.String(), "'"+name+"' occurs more than once", target)
	}

	for _, target := range []string{
		"/rses?expression=ONE&expression=ONE", "/rses?_=1&_=2", "/rses/ONE/lfns2pfns?lfn=s:a&lfn=s:b",
	} {
		ts.Do("GET", target, "").Want(t, 200, "")
	}
	ts.Do("GET", "/dids/s/dids/search?run=1&run=2", "").Want(t, 400, "DIDFilterSyntaxError")
	ts.allowUnknownNames().Do("GET", "/rses?expression=ONE&expression=TWO", "").Want(t, 200, "")
}

func TestListParametersHaveOnlyServedRoutes(t *testing.T) {
	var routes []string
	for _, r := range newTestServer(t).api.routes() {
		routes = append(routes, r.Method+" "+r.Path)
	}

	for route := range listParameters {
		assert.Contains(t, routes, route)
	}
}
