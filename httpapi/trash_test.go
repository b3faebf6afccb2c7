package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const darkFile = `{"rse": "ONE", "path": "/dark", "bytes": 10, "mover_time": 1}`

// While a cluster is upgraded, movers learn that there is no trash, and bad requests are still refused.
func TestMoverRoutesBelowLevel10(t *testing.T) {
	ts := newTestServer(t)
	kv.PutFeatureLevel(ts.Store.Tx, kv.Level9)
	ts.Do("POST", "/rses/ONE", "{}").Want(t, 201, "")
	added := ts.Do("POST", "/trash/add", darkFile).Want(t, 200, "").Value(t).(map[string]any)
	require.Equal(t, "unsupported", added["trash"])
	leased := ts.Do("POST", "/trash/lease", `{"mover_time": 1}`).Want(t, 200, "").Value(t).(map[string]any)
	require.Empty(t, leased["jobs"])
	ts.Do("POST", "/trash/lease", `{}`).Want(t, 400, "KeyError")
	ts.Do("POST", "/trash/add", `{"rse": "NONE", "path": "/dark", "bytes": 10, "mover_time": 1}`).Want(t, 404, "RSENotFound")
	ts.Do("POST", "/replicas/changed", `{"rse": "ONE", "scope": "s", "name": "f0", "reason": "edited", "modified_us": 1, "clock_us": 1}`).Want(t, 503, "ResourceTemporaryUnavailable")
}

func TestKeepLastCopiesIsRefusedBelowLevel14(t *testing.T) {
	ts := newTestServer(t)
	kv.PutFeatureLevel(ts.Store.Tx, kv.Level13)
	ts.Do("POST", "/rses/ONE", "{}").Want(t, 201, "")
	ts.Do("POST", "/rses/ONE/attr/keep_last_copies", `{"value": false}`).Want(t, 201, "")
	ts.Do("POST", "/rses/ONE/attr/keep_last_copies", `{"value": true}`).Want(t, 503, "ResourceTemporaryUnavailable")
	ts.Do("POST", "/import/", `{"rses": {"ONE": {"attributes": {"keep_last_copies": true}}}}`).Want(t, 503, "ResourceTemporaryUnavailable")
	kv.PutFeatureLevel(ts.Store.Tx, kv.Level14)
	ts.Do("POST", "/rses/ONE/attr/keep_last_copies", `{"value": "yes"}`).Want(t, 400, "ValueError")
	ts.Do("POST", "/rses/ONE/attr/keep_last_copies", `{"value": true}`).Want(t, 201, "")
}

func TestReadingWithoutASizeIsRefused(t *testing.T) {
	moverServer(t).Do("POST", "/replicas/verified", `{"rse": "ONE", "files": [{"scope": "s", "name": "f0"}]}`).Want(t, 400, "KeyError")
}
