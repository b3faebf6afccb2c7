package mover

import (
	"fmt"
	"net/http"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/teststorage"
)

// A storage that responds is left alone only after several files have stalled there in a row.
func TestOneStalledFile(t *testing.T) {
	t.Parallel()
	m, _, _ := newDeleter(t)
	file, err := m.replicas.Find([]string{teststorage.Start(t, teststorage.Kind{Answer: teststorage.Status(http.StatusForbidden)}).URL + "/f"})
	require.NoError(t, err)
	note := func(name int, err error) []string {
		m.noteFileResult(t.Context(), &m.copier.silentCopies, &client.Job{RSE: "TO", Name: fmt.Sprint(name)}, file, err)
		return m.copier.silentCopies.listRSEs()
	}
	for range manyStalls {
		require.Empty(t, note(1, errStalled))
	}
	require.Empty(t, note(2, errStalled))
	require.Empty(t, note(3, nil))
	require.Empty(t, note(4, errStalled))
	require.Empty(t, note(5, errStalled))
	require.Equal(t, []string{"TO"}, note(6, errStalled))
}
