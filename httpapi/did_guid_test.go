package httpapi

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

func TestLookupByGUID(t *testing.T) {
	ts := didServer(t)
	const guid = "0123456789ABCDEF0123456789ABCDEF"
	steps := []string{
		`/dids/s/one {"type":"DATASET","dids":[{"scope":"s","name":"f0"},{"scope":"s","name":"f1"}]}`,
		`/dids/s/two {"type":"DATASET","dids":[{"scope":"s","name":"f0"}]}`,
		`/dids/s/f0/meta {"meta":{"guid":"01234567-89AB-CDEF-0123-456789ABCDEF","events":7}}`,
		`/dids/s/f1/meta {"meta":{"guid":"ffffffffffffffffffffffffffffffff"}}`,
		`/dids/s/f2/meta {"meta":{"note":"` + strings.ToLower(guid) + `"}}`,
	}
	for _, step := range steps {
		path, body, _ := strings.Cut(step, " ")
		ts.Do("POST", path, body).Want(t, 201, "")
	}
	both := []any{map[string]any{"scope": "s", "name": "one"}, map[string]any{"scope": "s", "name": "two"}}
	for _, written := range []string{guid, strings.ToLower(guid), "01234567-89AB-CDEF-0123-456789ABCDEF", "%7B01234567-89AB-CDEF-0123-456789ABCDEF%7D"} {
		require.ElementsMatch(t, both, ts.Do("GET", "/dids/"+written+"/guid", "").Want(t, 200, "").Lines(t), written)
	}
	for _, unknown := range []string{strings.Repeat("0", 32), "nonsense", strings.ToLower(guid)[:31], `%22`} {
		got := ts.Do("GET", "/dids/"+unknown+"/guid", "").Want(t, 404, "DataIdentifierNotFound")
		require.Contains(t, got.Raw("ExceptionMessage"), "No file associated to GUID : ")
	}
	// A file in no dataset is there all the same.
	ts.Do("POST", "/dids/s/f3/meta", `{"meta":{"guid":"`+strings.Repeat("a", 32)+`"}}`).Want(t, 201, "")
	require.Empty(t, ts.Do("GET", "/dids/"+strings.Repeat("a", 32)+"/guid", "").Want(t, 200, "").Lines(t))
	// The name guid is still one, where it is written so that no path is meant.
	ts.Do("POST", "/dids/s/guid", `{"type":"DATASET"}`).Want(t, 201, "")
	ts.Do("GET", "/dids/s/%67uid", "").Want(t, 200, "")
}

// Without the index, a lookup by GUID is expensive: only one runs at a time, and one that times out does
// not claim that there is no such file. With the index, it does not wait.
func TestLookupsByGUIDAreBounded(t *testing.T) {
	ts := didServer(t)
	ts.Store.Tx.Delete(kv.SystemKey("indexed/guid")) // as after an upgrade
	ts.api.guids <- struct{}{}
	ts.Limits().Wait = 1
	got := ts.Do("GET", "/dids/"+strings.Repeat("0", 32)+"/guid", "").Want(t, 503, "ResourceTemporaryUnavailable")
	require.NotEmpty(t, got.Header().Get("Retry-After"))
	ts.CommandAs("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 1000})
	ts.Do("GET", "/dids/"+strings.Repeat("0", 32)+"/guid", "").Want(t, 404, "DataIdentifierNotFound")
	<-ts.api.guids
}
