package migration

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestSHA256IsCopiedOrCounted(t *testing.T) {
	t.Parallel()
	ctx, p := t.Context(), pair{newSite(t), newSite(t)}
	require.NoError(t, p.source.AddScope(ctx, "root", "data"))
	require.NoError(t, p.source.AddRSE(ctx, "DISK", client.RSESettings{}))
	one, other := strings.Repeat("1", 64), strings.Repeat("2", 64)
	register := func(name, adler32, sha256 string) {
		require.NoError(t, p.source.AddReplicas(ctx, "DISK", []client.NewFile{{Scope: "data", Name: name, Bytes: 5, Adler32: adler32, SHA256: sha256}}))
	}
	copied := func(name string) string {
		return all(t, p.target.ListReplicas(ctx, client.ReplicaQuery{DIDs: []client.DIDName{did(name)}}))[0].SHA256
	}
	register("only", "", one)
	register("later", "062c0215", "")
	p.copied(t)
	require.Equal(t, one, copied("only"))

	register("later", "062c0215", other)
	require.Len(t, p.differences(t), 1)
	p.copied(t)
	require.Equal(t, other, copied("later"))

	// Other content of the same size is removed from the target, and then copied.
	require.NoError(t, p.source.DeleteReplicas(ctx, "DISK", []client.DIDName{did("only")}))
	register("only", "", other)
	require.NotEmpty(t, p.differences(t))
	_, err := Copy(ctx, p.config(t))
	require.NoError(t, err)
	p.copied(t)
	require.Equal(t, other, copied("only"))
}
