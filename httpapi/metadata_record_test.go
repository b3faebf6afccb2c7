package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// metadataWrite is a request that gives a DID the key k, with # for its value.
type metadataWrite struct{ method, target, body, did string }

// metadataWrites has each place in a request that holds metadata. The datasets s:set and s:other must exist.
func metadataWrites() []metadataWrite {
	const meta = `"meta": {"z": 1, "k": 0, "k": #}`
	file := func(name, fields string) string {
		return `[{"scope": "s", "name": "` + name + `", "bytes": 5, "adler32": "0cc737eb", "pfn": "` + storeFolder + name + `", ` + fields + `}]`
	}
	path := func(name string) string {
		return `"lfn": "/vo/s/` + name + `/f", "rse": "STORE", "bytes": 5, "pfn": "` + storeFolder + name + `"`
	}
	return []metadataWrite{
		{"POST", "/replicas", `{"rse": "STORE", "files": ` + file("a", meta) + `}`, "a"},
		{"POST", "/replicas?on_error=report", `{"rse": "STORE", "files": ` + file("b", meta) + `}`, "b"},
		{"POST", "/replicas", `{"rse": "STORE", "files": ` + file("c", `"set_meta": {"k": #}`) + `}`, "c"},
		{"POST", "/dids/s/set/dids", `{"rse": "STORE", "dids": ` + file("d", meta) + `}`, "d"},
		{"POST", "/dids/attachments", `{"attachments": [{"scope": "s", "name": "set", "rse": "STORE", "dids": ` + file("e", meta) + `}]}`, "e"},
		{"POST", "/dids/s/f", `{"type": "DATASET", "lifetime": 1000, ` + meta + `}`, "f"},
		{"POST", "/dids/s/parent", `{"type": "DATASET", "rse": "STORE", "dids": ` + file("g", meta) + `}`, "g"},
		{"POST", "/dids", `[{"scope": "s", "name": "h", "type": "DATASET", ` + meta + `}]`, "h"},
		{"POST", "/dids/s/set/meta", `{` + meta + `}`, "set"},
		{"POST", "/dids/s/other/meta/k", `{"value": #}`, "other"},
		{"POST", "/dids/bulkdidsmeta", `{"dids": [{"scope": "s", "name": "parent", ` + meta + `}]}`, "parent"},
		{"POST", "/dirac/addfiles", `{"lfns": [{` + path("i") + `, "guid": "0123456789abcdef0123456789abcdef", ` + meta + `}]}`, "/vo/s/i/f"},
		{"POST", "/dirac/addfiles", `{"lfns": [{` + path("j") + `}], "parents_metadata": {"/vo/s/j": {"k": #}}}`, "/vo/s/j"},
	}
}

func nestedLists(depth int) string { return strings.Repeat("[", depth) + strings.Repeat("]", depth) }

func TestEveryWriteOfMetadataLimitsItsNesting(t *testing.T) {
	ts := newContradictedServer(t, kv.NewestFeatureLevel, "A")
	ts.Command(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "STORE", Key: "ANY", Value: "true"}) // for DIRAC's rules
	ts.Command(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "STORE", Bytes: -1})
	for _, w := range metadataWrites() {
		body := func(depth int) string { return strings.Replace(w.body, "#", nestedLists(depth), 1) }

		refusal := ts.Do(w.method, w.target, body(names.MaxMetadataDepth+1)).Want(t, 400, "InvalidMetadata")
		assert.Contains(t, refusal.Body.String(), "key 'k' has more than 100 lists or objects", w.body)

		refusal = ts.Do(w.method, w.target, body(10_001))
		assert.Equal(t, 400, refusal.Code, w.body)
		assert.Contains(t, refusal.Body.String(), "a metadata value may have 100", w.body)

		ts.Do(w.method, w.target, body(names.MaxMetadataDepth)).Want(t, 201, "")
		stored := ts.Do("GET", "/dids/s/"+w.did+"/meta?plugin=JSON", "").Want(t, 200, "")
		assert.Contains(t, stored.Body.String(), nestedLists(names.MaxMetadataDepth), w.body)
	}
}

func TestOnlyNestingCountsForTheLimit(t *testing.T) {
	ts := newContradictedServer(t, kv.Level20, "A")
	set := func(value string) int { return ts.Do("POST", "/dids/s/set/meta/k", `{"value": `+value+`}`).Code }

	assert.Equal(t, 201, set(`["\"`+strings.Repeat("[{", 200)+`"]`))
	assert.Equal(t, 201, set(`[`+strings.Repeat(`{"a": [], "a": {}},`, 200)+`0]`))
	assert.Equal(t, 400, set(`[{"a": 1, "a": 2}, `+strings.Repeat(`{"a":`, 100)+`0`+strings.Repeat(`}`, 100)+`]`))
}

func TestDeeperStoredMetadataStaysReadable(t *testing.T) {
	ts := newContradictedServer(t, kv.Level19, "A")
	deep := nestedLists(5000)
	ts.Command(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "set", Set: map[string]string{"deep": deep}}}})
	ts.CommandAs("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level20})

	ts.Do("POST", "/dids/s/set/meta/k", `{"value": 1}`).Want(t, 201, "")
	require.Contains(t, ts.Do("GET", "/dids/s/set/meta?plugin=JSON", "").Want(t, 200, "").Body.String(), deep)
}

// The handlers read the lifetime from their command after they have proposed it.
func TestEndedLifetimeTakesEffectAtOnce(t *testing.T) {
	ts := newContradictedServer(t, kv.NewestFeatureLevel, "A")
	ts.Do("POST", "/dids/s/set/meta/lifetime", `{"value": -1}`).Want(t, 201, "")
	ts.Do("POST", "/dids/s/new", `{"type": "DATASET", "lifetime": -1}`).Want(t, 201, "")

	ts.Do("GET", "/dids/s/set/status", "").Want(t, 404, "DataIdentifierNotFound")
	ts.Do("GET", "/dids/s/new/status", "").Want(t, 404, "DataIdentifierNotFound")
}
