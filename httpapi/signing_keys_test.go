package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestSigningKeysRotate(t *testing.T) {
	ts := newAuthServer(t)
	ts.AddUsers()
	before := ts.Token("root")
	old := apitest.Bearing(before)
	made := ts.Do("POST", "/cluster/signing-keys", "", old).Want(t, 201, "").Value(t).(map[string]any)["id"].(string)
	fresh := ts.Token("root")
	ts.Do("GET", "/auth/validate", "", old).Want(t, 200, "")
	keys := ts.Do("GET", "/cluster/signing-keys", "", apitest.Bearing(fresh)).Want(t, 200, "").Value(t).([]any)
	require.Len(t, keys, 2)
	require.Equal(t, []any{"k1", false}, []any{keys[0].(map[string]any)["id"], keys[0].(map[string]any)["signs"]})
	require.Equal(t, []any{made, true}, []any{keys[1].(map[string]any)["id"], keys[1].(map[string]any)["signs"]})
	ts.Do("DELETE", "/cluster/signing-keys/"+made, "", apitest.Bearing(fresh)).Want(t, 409, "UnsupportedOperation")
	ts.Do("DELETE", "/cluster/signing-keys/none", "", apitest.Bearing(fresh)).Want(t, 404, "KeyNotFound")
	ts.Do("DELETE", "/cluster/signing-keys/k1", "", apitest.Bearing(fresh)).Want(t, 200, "")
	ts.Do("GET", "/auth/validate", "", old).Want(t, 401, "CannotAuthenticate")
	ts.Do("GET", "/auth/validate", "", apitest.Bearing(fresh)).Want(t, 200, "")

	// Tokens signed with the deleted key are refused.
	_, joe := ts.LoginAs("joe", "joes", "secret")
	ts.Do("POST", "/cluster/signing-keys", "", apitest.Bearing(joe)).Want(t, 401, "AccessDenied")
	ts.Do("GET", "/cluster/signing-keys", "", apitest.Bearing(joe)).Want(t, 401, "AccessDenied")
	ts.Do("DELETE", "/cluster/signing-keys/k1", "", apitest.Bearing(joe)).Want(t, 401, "AccessDenied")
}
