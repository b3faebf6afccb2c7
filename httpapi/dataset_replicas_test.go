package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDatasetReplicasLive(t *testing.T) {
	ts := newReplicaServer(t)
	for _, step := range [][2]string{
		{"/dids/s/ds", `{"type": "DATASET", "dids": [{"scope": "s", "name": "a"}]}`},
		{"/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "pack.zip", "bytes": 9}]}`},
		{"/dids/s/pack.zip/dids", `{"dids": [{"scope": "s", "name": "a", "bytes": 5}]}`},
	} {
		ts.Do("POST", step[0], step[1]).Want(t, 201, "")
	}
	rses := func(method, target, body string) (all []string) {
		for _, line := range ts.Do(method, target, body).Want(t, 200, "").Lines(t) {
			row := line.(map[string]any)
			require.Equal(t, []any{1.0, 1.0, 5.0, "AVAILABLE"}, []any{row["length"], row["available_length"], row["available_bytes"], row["state"]})
			all = append(all, row["rse"].(string))
		}
		return all
	}
	for query, want := range map[string][]string{
		"": {"ONE", "TWO"}, "?deep=False": {"ONE", "TWO"}, "?deep=0": {"ONE", "TWO"}, "?deep=True": {"ONE", "TWO", "ONE"}, "?deep=1": {"ONE", "TWO", "ONE"},
	} {
		require.Equal(t, want, rses("GET", "/replicas/s/ds/datasets"+query, ""), query)
	}
	ts.Do("GET", "/replicas/s/ds/datasets?deep=maybe", "").Want(t, 400, "TypeError")
	require.Equal(t, []string{"ONE", "TWO"},
		rses("POST", "/replicas/datasets_bulk", `{"dids": [{"scope": "s", "name": "ds"}, {"scope": "s", "name": "no"}, {"scope": "s", "name": "ds"}]}`))
	require.Equal(t, []string{"TWO"}, rses("GET", "/replicas/rse/TWO", ""))

	// They are live: what changes is seen at once.
	ts.Do("PUT", "/replicas", `{"rse": "TWO", "files": [{"scope": "s", "name": "a", "state": "U"}]}`).Want(t, 200, "")
	require.Equal(t, []string{"ONE"}, rses("GET", "/replicas/s/ds/datasets", ""))
	require.Empty(t, rses("GET", "/replicas/rse/TWO", ""))
}

// Of a large dataset, a client may have the first files counted alone.
func TestDatasetReplicasOfTheFirstFiles(t *testing.T) {
	ts := newReplicaServer(t)
	ts.register("x1", "x2", "x3")
	ts.Do("POST", "/dids/s/ds", `{"type": "DATASET", "dids": [{"scope": "s", "name": "x1"}, {"scope": "s", "name": "x2"}, {"scope": "s", "name": "x3"}]}`).Want(t, 201, "")
	for query, want := range map[string]float64{"": 3, "?first_files=2": 2, "?first_files=9": 3} {
		row := ts.Do("GET", "/replicas/s/ds/datasets"+query, "").Want(t, 200, "").Lines(t)[0].(map[string]any)
		require.Equal(t, []any{want, 3.0}, []any{row["available_length"], row["length"]}, query)
	}
	ts.Do("GET", "/replicas/s/ds/datasets?first_files=x", "").Want(t, 400, "ValueError")
}

// The route wins over a name that ends like it, unless the name's slash is encoded.
func TestFileNameThatEndsLikeARoute(t *testing.T) {
	ts := newReplicaServer(t)
	ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "x/datasets_vp", "bytes": 9}]}`).Want(t, 201, "")
	require.Empty(t, ts.Do("GET", "/replicas/s/x/datasets_vp", "").Want(t, 200, "").Lines(t))

	found := ts.Do("GET", "/replicas/s/x%2Fdatasets_vp", "").Want(t, 200, "").Lines(t)
	require.Len(t, found, 1)
	require.Equal(t, "x/datasets_vp", found[0].(map[string]any)["name"])
}
