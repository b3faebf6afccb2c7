package httpapi

import (
	"crypto/sha256"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func newJoinTokenServer(t *testing.T, features uint32) *testServer {
	t.Helper()
	ts := newTestServer(t)
	ts.Command(command.TypeGenesis, &command.Genesis{
		ClusterId: apitest.ClusterID[:], RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
		Schema: kv.SchemaVersion, Features: features,
	})
	return ts
}

func TestJoinTokens(t *testing.T) {
	ts := newJoinTokenServer(t, kv.NewestFeatureLevel)
	answer, _ := ts.Do("POST", "/cluster/join-tokens", `{"lifetime": 60}`).Want(t, 201, "").Value(t).(map[string]any)
	token, _ := answer["token"].(string)
	require.Len(t, token, 43)
	answer, _ = ts.Do("POST", "/cluster/join-tokens", `{"digest": "`+strings.Repeat("ab", 32)+`"}`).Want(t, 201, "").Value(t).(map[string]any)
	require.NotContains(t, answer, "token")
	v, err := ts.Reader().View()
	require.NoError(t, err)
	sum := sha256.Sum256([]byte(token))
	checked := account.CheckJoinToken(v, sum[:], "d@1", 0)
	v.Close()
	require.NoError(t, checked)

	ts.Do("POST", "/cluster/join-tokens", `{"lifetime": 100000000}`).Want(t, 400, "InvalidObject")
	ts.Do("POST", "/cluster/join-tokens", `{"lifetime": 0}`).Want(t, 400, "ValueError")
	ts.Do("POST", "/cluster/join-tokens", `{"digest": "ab"}`).Want(t, 400, "ValueError")
	ts.Do("POST", "/accounts/joe", `{"type": "USER", "email": ""}`).Want(t, 201, "")
	ts.Do("POST", "/cluster/join-tokens", `{}`, apitest.As("joe")).Want(t, 401, "AccessDenied")
}

// A member of an earlier version would stop at the command.
func TestJoinTokensWaitForTheFeatureLevel(t *testing.T) {
	ts := newJoinTokenServer(t, 1)
	ts.Do("POST", "/cluster/join-tokens", `{}`).Want(t, 503, "ResourceTemporaryUnavailable")
}
