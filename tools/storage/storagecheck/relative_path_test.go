package storagecheck

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// The key of an object may have two slashes.
func TestRelativePathWithTwoSlashes(t *testing.T) {
	t.Parallel()
	relative, own, found := newFolders([]string{"/disk"}).relativePath(".//store//a")
	require.True(t, found)
	require.Equal(t, []string{"store/a", "/store//a"}, []string{relative, own})
}
