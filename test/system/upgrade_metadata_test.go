package system

import (
	"encoding/json"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/compat"
)

// A node of 0.9.0 decodes metadata and answers queries with other code, so it is the oracle here.
func TestMetadataBesideTheLastRelease(t *testing.T) {
	onlyLong(t) // it builds the release
	t.Parallel()
	c := newCluster(t, 3)
	old, current := c.nodes[0], c.nodes[1]
	old.program = compat.ProgramOf(t, "79abfedb")
	c.start()
	root := login(t, old)
	c.waitVoters(root, 3)
	for _, rse := range []string{"ONE", "THREE", "TWO"} {
		root.addRSE(t, rse, strings.ToLower(rse)+".example")
	}
	random := rand.New(rand.NewPCG(2, 125))
	for i, leader := range []*process{old, current} {
		c.lead(root, leader)
		scope := fmt.Sprint("tree", i)
		files := fillTree(t, root.at(leader), random, scope)
		fillCollections(t, root.at(leader), random, scope, files)
		for j, at := range []*process{old, current} {
			writeRandomMetadata(t, root.at(at), random, scope, fmt.Sprint("written", j))
		}
		c.requireEqualDigests(root)
		for range 500 {
			query := randomFileQuery(random, anyOf(random, files...).name)
			query.Set("page_size", anyOf(random, "2", "7", "1000"))
			requireEqualPages(t, root.at(old), root.at(current), "/files/"+scope, query)
		}
		if i == 0 {
			indexMetadata(t, root, "v", "tags", "project")
		}
	}
}

// requireEqualPages compares the first three pages of a list at two nodes, and their cursors.
func requireEqualPages(t *testing.T, one, other *client, path string, query url.Values) {
	t.Helper()
	for range 3 {
		want, next := list{method: "GET", path: path}.get(t, one, query)
		got, gotNext := list{method: "GET", path: path}.get(t, other, query)
		require.Equal(t, want, got, "%s %v", path, query)
		require.Equal(t, next, gotNext, "%s %v", path, query)
		if next == "" {
			return
		}
		query.Set("after", next)
	}
}

// randomObject returns metadata whose keys are unsorted and repeated. Some are Rucio's own.
func randomObject(random *rand.Rand) json.RawMessage {
	var fields []string
	for range random.IntN(80) {
		value := anyOf(random, anyOf(random, modelScalars...), `"`+strings.Repeat("long ", random.IntN(60))+`"`)
		fields = append(fields, fmt.Sprintf(`"%s%d": %s`, anyOf(random, "k", "é", `\u00e9`, "z z"), random.IntN(30), value))
	}
	fields = append(fields, anyOf(random, `"v": 30`, `"lifetime": 86400`, `"project": null`, `"project": "x"`, `"run_number": "7"`))
	return json.RawMessage("{" + strings.Join(fields, ",") + "}")
}

// writeRandomMetadata uses each kind of write that carries metadata.
func writeRandomMetadata(t *testing.T, c *client, random *rand.Rand, scope, prefix string) {
	t.Helper()
	items := func(kind, key string, more map[string]any) (all []map[string]any) {
		for i := range 30 {
			item := map[string]any{"scope": scope, "name": fmt.Sprint(prefix, kind, i), key: randomObject(random)}
			maps.Copy(item, more)
			all = append(all, item)
		}
		return all
	}
	content := map[string]any{"bytes": 1, "md5": strings.Repeat("c", 32)}
	c.must(t, "POST", "/replicas", map[string]any{"rse": "ONE", "files": items("file", "meta", content)}, 201)
	c.must(t, "POST", "/replicas", map[string]any{"rse": "TWO", "files": items("file", "set_meta", content)}, 201)
	c.must(t, "POST", "/dids", items("set", "meta", map[string]any{"type": "DATASET"}), 201)
	c.must(t, "POST", "/dids/"+scope+"/"+prefix+"set0/dids", map[string]any{"rse": "ONE", "dids": items("child", "meta", content)}, 201)
	c.must(t, "POST", "/dids/bulkdidsmeta", map[string]any{"dids": append(items("file", "meta", nil), items("set", "meta", nil)...)}, 201)
}
