package httpapi

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Rucio's clients read the configuration by section and option.
func TestConfiguration(t *testing.T) {
	ts := newSettingsServer(t, kv.NewestFeatureLevel)
	ts.Do("PUT", "/cluster/settings/name-schema", `{"value": "cms"}`).Want(t, 200, "")
	policy := map[string]any{"permission": "generic", "schema": "cms", "lfn2pfn_algorithm_default": "hash"}
	require.Equal(t, map[string]any{"policy": policy}, ts.Do("GET", "/config", "").Want(t, 200, "").Value(t))
	require.Equal(t, policy, ts.Do("GET", "/config/policy", "").Want(t, 200, "").Value(t))
	require.Equal(t, "cms", ts.Do("GET", "/config/policy/schema", "").Want(t, 200, "").Value(t))
	for _, path := range []string{"/config/database", "/config/database/default", "/config/policy/package"} {
		ts.Do("GET", path, "").Want(t, 404, "ConfigNotFound")
	}
}

// A Dapple setting can be changed under the name of Rucio's configuration option.
func TestConfigurationChangesSettings(t *testing.T) {
	ts := newSettingsServer(t, kv.NewestFeatureLevel)
	schema := func() any { return ts.Do("GET", "/config/policy/schema", "").Want(t, 200, "").Value(t) }
	byDefault := schema()
	ts.Do("POST", "/config", `{"policy": {"schema": "atlas"}}`).Want(t, 201, "")
	require.Equal(t, "atlas", schema())
	require.Equal(t, map[string]any{"name-schema": "atlas"}, ts.Do("GET", "/cluster/settings/name-schema", "").Want(t, 200, "").Value(t))
	ts.Do("PUT", "/config/policy/schema/cms", "").Want(t, 201, "")
	require.Equal(t, "cms", schema())
	ts.Do("DELETE", "/config/policy/schema", "").Want(t, 200, "")
	require.Equal(t, byDefault, schema())
	for _, refused := range []string{
		`{"policy": {"schema": "nosuch"}}`, `{"policy": {"package": "x"}}`, `{"policy": {"schema": 5}}`, `{"policy": {"schema": "cms"}, "x": {"y": 1}}`,
		`{"policy": 1}`, `{"": {"x": 1}}`, `{"x": {"": 1}}`, `{"x": {"a/b": 1}}`,
	} {
		ts.Do("POST", "/config", refused).Want(t, 400, "ValueError")
	}
	ts.Do("DELETE", "/config/policy", "").Want(t, 400, "ValueError")
	require.Equal(t, byDefault, schema())
}

// Everything else is kept, with types as Rucio reads them.
func TestConfigurationKeepsOptions(t *testing.T) {
	ts := newSettingsServer(t, kv.NewestFeatureLevel)
	ts.Do("POST", "/config", `{"own": {"a": "x", "b": "5", "c": 1.5, "d": "Yes", "e": false, "f": null, "g": [1, "y"], "h": "<\"&>"}}`).Want(t, 201, "")
	ts.Do("PUT", "/config/own/a/%2d7", "").Want(t, 201, "")
	want := map[string]any{"a": -7.0, "b": 5.0, "c": 1.5, "d": true, "e": false, "f": nil, "g": []any{1.0, "y"}, "h": `<"&>`}
	require.Equal(t, want, ts.Do("GET", "/config/own", "").Want(t, 200, "").Value(t))
	require.Equal(t, 5.0, ts.Do("GET", "/config/own/b", "").Want(t, 200, "").Value(t))
	require.Empty(t, ts.Do("GET", "/cluster/settings", "").Want(t, 200, "").Value(t), "only admins see options")

	ts.Do("DELETE", "/config/own/a", "").Want(t, 200, "")
	ts.Do("DELETE", "/config/own/a", "").Want(t, 404, "ConfigNotFound")
	ts.Do("DELETE", "/config/ow", "").Want(t, 404, "ConfigNotFound")
	ts.Do("DELETE", "/config/own", "").Want(t, 200, "")
	ts.Do("GET", "/config/own", "").Want(t, 404, "ConfigNotFound")
}

func TestConfigurationIsBounded(t *testing.T) {
	ts := newSettingsServer(t, kv.NewestFeatureLevel)
	options := map[string]int{}
	for i := range 500 {
		options[fmt.Sprint(i)] = i
	}
	body, err := json.Marshal(map[string]any{"full": options})
	require.NoError(t, err)
	ts.Do("POST", "/config", string(body)).Want(t, 201, "")
	ts.Do("POST", "/config", `{"full": {"1": 2}}`).Want(t, 201, "")
	ts.Do("POST", "/config", `{"full": {"more": 2}}`).Want(t, 400, "ValueError")
	ts.Do("POST", "/config", `{"full": {"1": "`+strings.Repeat("x", 5000)+`"}}`).Want(t, 400, "ValueError")
}
