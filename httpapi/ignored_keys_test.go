package httpapi

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// nestedRows add the objects that the bodies of roleRows lack.
var nestedRows = []roleRow{
	{method: "POST", path: "/dids", target: "/dids", body: `[{"scope": "own", "name": "new", ` + nestedDataset + `}]`},
	{method: "POST", path: "/dids/:scope/*name", target: "/dids/own/new", body: `{` + nestedDataset + `}`},
	{method: "POST", path: "/dids/attachments", target: "/dids/attachments", body: `{"ignore_duplicate": true,
		"attachments": [{"scope": "own", "name": "set", "dids": [{"scope": "own", "name": "g"}]}]}`},
	{method: "POST", path: "/import", target: "/import", body: `{"rses": {"NEW": {"latitude": 1, "city": null, "MinFreeSpace": 1,
		"protocols": [{"scheme": "davs", "hostname": "n", "port": "1", "prefix": "/p", "impl": "x"}]}},
		"accounts": [{"account": "new", "email": "a@b.c", "identities": [{"type": "X509", "identity": "/CN=n", "email": null}]}]}`},
	{method: "POST", path: "/transfers/lease", target: "/transfers/lease", body: `{"mover": {"schemes": ["davs"]}}`},
	{method: "POST", path: "/transfers/renew", target: "/transfers/renew", body: `{"jobs": [{` + nestedJob + `}]}`},
	{method: "POST", path: "/transfers/report", target: "/transfers/report", body: `{"reports": [{` + nestedJob + `, "outcome": "returned"}]}`},
	{method: "POST", path: "/trash/report", target: "/trash/report", body: `{"reports": [{"id": 9, "lease": 1, "outcome": "returned"}]}`},
}

const (
	nestedJob     = `"scope": "own", "name": "f", "rse": "DISK", "lease": 1`
	nestedDataset = `"type": "DATASET", "statuses": {"monotonic": true}, "lifetime": 9999, "meta": {"k": 1}, "rse": "DISK",
		"dids": [{"scope": "own", "name": "n", "bytes": 1, "meta": {"k": 1}}],
		"rules": [{"account": "ann", "copies": 1, "rse_expression": "DISK", "grouping": "DATASET", "lifetime": null, "priority": 3}]`
)

func TestKnownKeysWithoutEffectAreNamed(t *testing.T) {
	ts := newRoleServer(t).allowUnknownNames()
	for _, c := range [][4]string{
		{"POST", "/rses/NEW", `{"keep_last_copies": true, "attributes": {"a": 1}, "city": null, "volatile": 0}`, "attributes, keep_last_copies"},
		{"PUT", "/rules/" + roleRule, `{"options": {"approve": true, "comment": "x", "lifetime": null, "locked": true}}`, "lifetime, locked"},
		{"POST", "/accounts/new", `{"type": "USER", "email": null, "status": "SUSPENDED"}`, "status"},
		{"POST", "/dids/own/new", `{"type": "DATASET", "files": [{"scope": "own", "name": "f"}], "name": "other"}`, "files, name"},
		{"POST", "/dids/own/new/dids", `{"dids": [{"scope": "own", "name": "f", "pfn": "davs://h/x", "rules": []}]}`, "pfn, rules"},
		{"POST", "/replicas", `{"rse": "DISK", "files": [{"scope": "own", "name": "f", "bytes": 1, "tombstone": null}]}`, "tombstone"},
		{"POST", "/replicas/exists", `{"dids": [{"scope": "own", "name": "f", "details": true}], "details": false}`, "details"},
		{"DELETE", "/rses/NEW", `[{"force": true}]`, "force"},
		{"POST", "/config", `{"any": {"key": 1}}`, ""},
	} {
		got := ts.Do(c[0], c[1], c[2])
		require.Less(t, got.Code, 300, "%s: %s", c, got.Body)
		assert.Equal(t, c[3], got.Header().Get(edge.HeaderIgnored), c)
	}
	var many strings.Builder
	for i := range 2000 {
		fmt.Fprintf(&many, `"unknown%d": 1, `, i)
	}
	got := ts.Do("POST", "/rses/MANY", "{"+many.String()+`"city": "x"}`).Want(t, 201, "")
	require.Equal(t, 16, strings.Count(got.Header().Get(edge.HeaderIgnored), "unknown"))
}

func TestEveryRegistrationNamesWhatItKept(t *testing.T) {
	const file = `"bytes": 1, "pfn": "davs://free:1/p/n", "meta": {"try": "TRY"}`
	const files = `"rse": "FREE", "dids": [{"scope": "own", "name": "n", ` + file + `}]`
	for target, body := range map[string]string{
		"/dids":                 `[{"scope": "own", "name": "new#", "type": "DATASET", ` + files + `}]`,
		"/dids/own/new#":        `{"type": "DATASET", ` + files + `}`,
		"/dids/own/ruled#":      `{"type": "DATASET", "rules": [{"account": "ann", "copies": 1, "rse_expression": "DISK"}], ` + files + `}`,
		"/dids/own/empty#/dids": `{` + files + `}`,
		"/dids/attachments":     `{"ignore_duplicate": true, "attachments": [{"scope": "own", "name": "set", ` + files + `}]}`,
		"/dirac/addfiles":       `{"lfns": [{"lfn": "/mock/own/d/f", "rse": "FREE", ` + file + `}]}`,
	} {
		ts := newRoleServer(t)
		ts.Do("POST", "/rses/FREE", `{"deterministic": false}`).Want(t, 201, "")
		ts.Do("POST", "/rses/FREE/protocols/davs", strings.Replace(roleProtocol, `"h"`, `"free"`, 1)).Want(t, 201, "")
		ts.Do("POST", "/accounts/root/limits/local/FREE", `{"bytes": -1}`).Want(t, 201, "")
		for i, try := range [][2]string{{"first", ""}, {"first", ""}, {"second", "meta"}} {
			fill := strings.NewReplacer("#", fmt.Sprint(i), "TRY", try[0]).Replace
			ts.Do("POST", fill("/dids/own/empty#"), `{"type": "DATASET"}`).Want(t, 201, "")
			got := ts.Do("POST", fill(target), fill(body)).Want(t, 201, "")
			assert.Equal(t, try[1], got.Header().Get(edge.HeaderIgnored), "%s, request %d", target, i)
		}
	}
}

// addEachProperty adds, one at a time, each property that a schema describes and a value lacks, and calls visit.
func addEachProperty(value any, schema *openapi3.Schema, visit func(key string)) {
	for _, part := range slices.Concat(schema.AllOf, schema.OneOf, schema.AnyOf) {
		addEachProperty(value, part.Value, visit)
	}
	if items, _ := value.([]any); len(items) > 0 && schema.Items != nil {
		addEachProperty(items[0], schema.Items.Value, visit)
	}
	fields, isObject := value.(map[string]any)
	if !isObject {
		return
	}
	for key, property := range schema.Properties {
		if given, found := fields[key]; found {
			addEachProperty(given, property.Value, visit)
			continue
		}
		for _, sample := range append([]any{true, 1, "x", []any{}, map[string]any{}}, property.Value.Enum...) {
			fields[key] = sample
			visit(key)
		}
		delete(fields, key)
	}
}

// The header must not name a key that takes effect. This test also covers the bodies of reads.
func TestOnlyKeysWithoutEffectAreNamed(t *testing.T) {
	var named []string
	for _, e := range exampleRequests(t) {
		if e.body == nil || !runsInDemo.MatchString(e.path) {
			continue
		}
		ignored := func(body string) string { return e.send(body).Header().Get(edge.HeaderIgnored) }
		assert.Empty(t, ignored(jsonText(t, e.body)), e.OperationID)
		for _, body := range addToEachObject(t, jsonText(t, e.body), "colour", "red") {
			if got := e.send(body); got.Code < 300 {
				assert.Equal(t, "colour", got.Header().Get(edge.HeaderIgnored), "%s %s", e.OperationID, body)
			}
		}
		addEachProperty(e.body, e.RequestBody.Value.Content.Get(edge.TypeJSON).Schema.Value, func(key string) {
			if ignored(jsonText(t, e.body)) == key {
				named = append(named, e.OperationID+" "+key)
			}
		})
	}
	slices.Sort(named)
	require.Equal(t, []string{
		"addReplicas rules", "addReplicas type", "addRules ignore_account_limit", "addRules type", "attachDIDs pfn", "attachDIDsInBulk pfn",
		"checkReplicasExist type", "declareBad pfns", "declareSuspiciousReplicas force", "declareSuspiciousReplicas replicas",
		"detachDIDs type", "listFilesInBulk type", "previewDeletion type", "resurrectDIDs type", "setMetadataInBulk recursive",
		"updateReplicaStates bytes", "updateReplicaStates meta", "updateReplicaStates pfn",
	}, slices.Compact(named), "the described keys that have no effect in the examples")
}
