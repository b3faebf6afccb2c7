package limits

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// A write that succeeds ends the limit, and other refusals do not count.
func TestRefusedWritesAreForgotten(t *testing.T) {
	r, err := newDeniedWrites()
	require.NoError(t, err)
	for range 3 * refusedBurst {
		r.Record("joe", command.CodeDIDExists)
		require.NoError(t, r.Admit("joe"))
	}
	for range refusedBurst {
		r.Record("joe", command.CodeAccessDenied)
	}
	require.Error(t, r.Admit("joe"))
	r.Record("joe", command.CodeOK)
	require.NoError(t, r.Admit("joe"))
}
