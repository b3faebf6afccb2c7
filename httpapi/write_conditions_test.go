package httpapi

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

// addToEachObject returns one variant of a JSON body for each of its objects, with a field added to that object. The objects
// below the keys of data are left out.
func addToEachObject(t *testing.T, body, key string, value any) (variants []string) {
	t.Helper()
	var whole any = map[string]any{}
	if body != "" {
		require.NoError(t, json.Unmarshal([]byte(body), &whole))
	}
	var visit func(node any)
	visit = func(node any) {
		switch node := node.(type) {
		case []any:
			for _, item := range node {
				visit(item)
			}
		case map[string]any:
			node[key] = value
			text, err := json.Marshal(whole)
			require.NoError(t, err)
			variants = append(variants, string(text))
			delete(node, key)
			for _, name := range slices.Sorted(maps.Keys(node)) {
				if name != "meta" && name != "attributes" && name != "filter" {
					visit(node[name])
				}
			}
		}
	}
	visit(whole)
	return variants
}

// strictRoutes refuse an unknown key in some of their objects, as release 0.7.0 does.
var strictRoutes = []string{
	"POST /replicas", "PUT /replicas", "DELETE /replicas", "POST /replicas/bad/dids", "PUT /accounts/:account", "POST /import",
	"PUT /rses/:rse", "POST /rses/:rse/protocols/:scheme", "PUT /rules/:rule", "POST /rules/:rule/move", "POST /dids/attachments",
	"POST /dids/:scope/*name", "POST /dids/:scope/*name/dids", "PUT /dids/:scope/*name/status", "POST /accounts/:account/api-keys/:key",
}

var misspelledConditions = []string{
	"DRY_RUN", "dry-run", "dryRun", "If_Version", "if-version", "ifversion", "KEEP_COPIES", "keep-copies", "keepCopies",
}

// Every write route gets a request that succeeds, and then the same with each condition and with an unknown name.
// The conditions must hold even in a cluster that allows unknown names.
func TestNoWriteIgnoresAConditionInSilence(t *testing.T) {
	ts := newRoleServer(t).allowUnknownNames()
	token := ts.roleTokens(t)["root"]
	ts.authenticateBy(ts.api.authService)
	base := ts.Store.Tx
	writes := map[string]bool{}
	for _, r := range ts.api.routes() {
		if r.Access != edge.NotServed && !r.Reads() && r.Method != http.MethodGet && r.Method != http.MethodOptions {
			writes[r.Method+" "+r.Path] = true
		}
	}
	require.Greater(t, len(writes), 90)
	for _, row := range slices.Concat(roleRows, nestedRows) {
		route := row.method + " " + row.path
		if !writes[route] || strings.Contains(row.target, "dry_run") {
			continue
		}
		// send also reports whether the node has proposed a command.
		send := func(query, body string, options ...apitest.Option) (got apitest.Answer, proposed bool) {
			ts.Store.Tx = base.Clone()
			ts.Store.Advance(ts.Store.Index + 1)
			before, target := ts.Store.Index, row.target+"?"+query
			if strings.Contains(row.target, "?") {
				target = row.target + "&" + query
			}
			got = ts.Do(row.method, target, body, append(options, apitest.Header(rucio.HeaderToken, token), identityHeaders(row))...)
			return got, ts.Store.Index != before
		}
		refused := func(key, query, body string, options ...apitest.Option) {
			got, proposed := send(query, body, options...)
			assert.Equal(t, http.StatusBadRequest, got.Code, "%s?%s %s", route, query, body)
			assert.Contains(t, got.Body.String(), key, "%s?%s %s", route, query, body)
			assert.False(t, proposed, "%s?%s %s", route, query, body)
		}
		plain, _ := send("", row.body)
		require.Equal(t, row.wantedStatus()/100, plain.Code/100, "%s: %s", route, plain.Body)
		assert.Empty(t, plain.Header().Get(edge.HeaderIgnored), route)
		if got, _ := send("colour=red&dry_run=false&Dry-Run=no&keep_copies=0", row.body); route == "POST /accounts/:account/api-keys/:key" {
			assert.Equal(t, http.StatusBadRequest, got.Code, "a new key refuses every query")
		} else if assert.Equal(t, plain.Code, got.Code, route) && got.Code < 300 {
			assert.Contains(t, got.Header().Get(edge.HeaderIgnored), "colour", route)
		}
		refused("If-Match", "", row.body, apitest.Header("If-Match", `"1"`))
		for _, key := range misspelledConditions {
			refused(key, key+"=1", row.body)
		}
		if route == "DELETE /replicas" {
			got, _ := send("keep_copies=9", row.body)
			assert.Equal(t, http.StatusPreconditionFailed, got.Code, got.Body)
		} else {
			refused("keep_copies", "keep_copies=0&keep_copies=1", row.body)
			refused("keep_copies", "keep_copies=", row.body)
		}
		refused("if_version", "if_version=1", row.body)
		refused("dry_run", "dry_run=false&dry_run=true", row.body)
		if route == "POST /import" {
			got, proposed := send("dry_run=true", row.body)
			assert.True(t, got.Code == http.StatusOK && !proposed, "%s: %s", route, got.Body)
		} else {
			for _, query := range []string{"dry_run=true", "dry_run=1", "dry_run", "dry_run=All"} {
				refused("dry_run", query, row.body)
			}
		}
		if route == "POST /config" || route == "POST /traces" {
			continue // their keys are data
		}
		for _, body := range []string{"dry_run=true", "a=b&Keep-Copies=1", "dry_run", "{'dry_run': True}", "{if_version:3}"} {
			got, proposed := send("", body)
			assert.True(t, got.Code >= http.StatusBadRequest && !proposed, "%s %s: %d", route, body, got.Code)
		}
		form, _ := send("", "a=b")
		harmless, _ := send("", "dry_run=false&keep_copies=0")
		assert.Equal(t, form.Code, harmless.Code, route)
		for _, body := range addToEachObject(t, row.body, "colour", "red") {
			if got, _ := send("", body); got.Code < 300 {
				assert.Equal(t, "colour", got.Header().Get(edge.HeaderIgnored), "%s %s", route, body)
			} else if got.Code != plain.Code {
				assert.Contains(t, strictRoutes, route, body)
				assert.Contains(t, got.Body.String(), "colour", "%s %s", route, body)
			}
		}
		for _, key := range append([]string{"keep_copies"}, misspelledConditions...) {
			for _, body := range addToEachObject(t, row.body, key, 1) {
				refused(key, "", body)
				refused(key, "", strings.ReplaceAll(body, `":`, "\"\n :"))
			}
		}
		for _, body := range addToEachObject(t, row.body, "dry_run", true) {
			refused("dry_run", "", body)
			refused("dry_run", "", strings.Replace(body, "dry_run", `dry\u005frun`, 1))
		}
		for _, body := range addToEachObject(t, row.body, "if_version", 1<<40) {
			got, _ := send("", body)
			text := got.Body.String()
			refusedForIt := got.Code == http.StatusBadRequest && strings.Contains(text, "if_version")
			tookEffect := got.Code == http.StatusPreconditionFailed || route == "POST /replicas/verified" && strings.Contains(text, "reason") ||
				(route == "POST /replicas/damaged" || route == "POST /replicas/changed") && text != plain.Body.String()
			assert.True(t, refusedForIt || tookEffect, "%s %s: %d %s", route, body, got.Code, text)
		}
	}
}

func TestConditionsAreDataInMetadataAndAttributes(t *testing.T) {
	ts := newRoleServer(t)
	const keys = `{"dry_run": true, "if_version": 3, "keep_copies": 2, "DryRun": 1}`
	for _, request := range [][2]string{
		{"/dids/own/set/meta", `{"meta": ` + keys + `, "dry_run": false, "if_version": null, "keep_copies": 0}`},
		{"/dids/own/set/meta/dry_run", `{"value": true}`},
		{"/dids/own/set/meta/run", `{"value": ` + keys + `}`},
		{"/dids/bulkdidsmeta", `{"dids": [{"scope": "own", "name": "set", "meta": ` + keys + `}]}`},
		{"/replicas", `{"rse": "DISK", "files": [{"scope": "own", "name": "dry_run", "bytes": 1, "meta": ` + keys + `}]}`},
		{"/rses/DISK/attr/dry_run", `{"value": "true"}`},
		{"/import", `{"rses": {"DRY_RUN": {"attributes": ` + keys + `}}}`},
		{"/config", `{"own": ` + keys + `}`},
	} {
		ts.Do("POST", request[0], request[1]).Want(t, 201, "")
	}
	require.Contains(t, ts.Do("GET", "/dids/own/dry_run/meta?plugin=JSON", "").Want(t, 200, "").Body.String(), `"if_version": 3`)
}
