package certfiles

import (
	"log/slog"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcert"
	"github.com/dapple-catalogue/dapple/test/kit/testdisk"
)

func TestHangingFileKeepsTheCredentialsUntilItResponds(t *testing.T) {
	authority := testcert.NewAuthority(t)
	files := authority.Issue(t, authority, "localhost")
	loader, err := Open(Files(files), slog.New(slog.DiscardHandler))
	require.NoError(t, err)
	first := loader.InUse()

	authority.Reissue(t, files, "localhost")
	lease := testdisk.BlockOpens(t, files.Key)
	for range 100 {
		require.Same(t, first, loader.Current())
	}
	require.NoError(t, loader.Problem())
	require.EqualValues(t, 1, loader.overdue.Load(), "only the first caller leaves a reading behind")

	lease.Release()
	require.Eventually(t, func() bool { return loader.Current() != first }, time.Minute, 10*time.Millisecond)
}
