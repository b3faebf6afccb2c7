package console_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestPageOfAFileWithOnlyASHA256(t *testing.T) {
	base, root := newCatalogue(t, "f")
	sum := strings.Repeat("5a", 32)
	require.NoError(t, root.AddReplicas(t.Context(), "DISK", []client.NewFile{{Scope: "s", Name: "x", Bytes: 1, SHA256: sum}}))
	v := newVisitor(t, base)
	v.logIn("")
	_, page, _ := v.get("/ui/dids/s/x")
	require.Contains(t, page, "<dt>SHA-256</dt><dd><code>"+sum)
	require.NotContains(t, page, "<dt>Checksum</dt>")
}
