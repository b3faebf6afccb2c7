package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func newSettingsServer(t *testing.T, features uint32) *testServer {
	t.Helper()
	ts := newTestServer(t)
	ts.Command(command.TypeGenesis, &command.Genesis{
		ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
		Schema: kv.SchemaVersion, Features: features,
	})
	return ts
}

func TestSettings(t *testing.T) {
	ts := newSettingsServer(t, kv.NewestFeatureLevel)
	const path = "/cluster/settings/name-schema"
	require.Equal(t, map[string]any{"name-schema": nil}, ts.Do("GET", path, "").Want(t, 200, "").Value(t))
	ts.Do("PUT", path, `{"value": "generic"}`).Want(t, 200, "")
	require.Equal(t, map[string]any{"name-schema": "generic"}, ts.Do("GET", path, "").Want(t, 200, "").Value(t))
	require.Equal(t, map[string]any{"name-schema": "generic"}, ts.Do("GET", "/cluster/settings", "").Want(t, 200, "").Value(t))
	ts.Do("DELETE", path, "").Want(t, 200, "")
	require.Equal(t, map[string]any{}, ts.Do("GET", "/cluster/settings", "").Want(t, 200, "").Value(t))

	ts.Do("PUT", path, `{"value": "none"}`).Want(t, 400, "ValueError")
	ts.Do("PUT", path, `{"value": ""}`).Want(t, 400, "ValueError")
	ts.Do("PUT", path, `{}`).Want(t, 400, "KeyError")
	ts.Do("GET", "/cluster/settings/none", "").Want(t, 400, "ValueError")
	ts.Do("POST", "/accounts/joe", `{"type": "USER", "email": ""}`).Want(t, 201, "")
	ts.Do("PUT", path, `{"value": "generic"}`, apitest.As("joe")).Want(t, 401, "AccessDenied")
}

// A member of an earlier version would stop at the command.
func TestSettingsWaitForTheFeatureLevel(t *testing.T) {
	ts := newSettingsServer(t, 0)
	refused := ts.Do("PUT", "/cluster/settings/name-schema", `{"value": "generic"}`).Want(t, 503, "ResourceTemporaryUnavailable")
	require.Contains(t, refused.Body.String(), "feature level 8")
}

func TestSchemaOfTheClusterDecidesOnNames(t *testing.T) {
	ts := newTestServer(t)
	ts.Command(command.TypeGenesis, &command.Genesis{
		ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel, Settings: []*command.Setting{{Name: names.SettingSchema, Value: "lsst"}},
	})
	ts.Do("POST", "/accounts/root/scopes/s", "").Want(t, 201, "")
	ts.Do("POST", "/rses/ONE", "{}").Want(t, 201, "")

	for name, status := range map[string]int{"a+b~c": 201, "plain": 201, "a b": 400, "": 400, `a\u0000`: 400} {
		class := map[int]string{400: "InvalidObject"}[status]
		ts.Do("POST", "/replicas", `{"rse": "ONE", "files": [{"scope": "s", "name": "`+name+`", "bytes": 1}]}`).Want(t, status, class)
	}
}
