package console

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestLocalPathStaysOnThisHost(t *testing.T) {
	for _, next := range []string{"///other.example/../ui/x", "////other.example/../ui/x", "//other.example/ui/", "https://other.example/ui/", "/ui/../x", `/ui/\x`} {
		require.Equal(t, Root, localPath(next), next)
	}
	require.Equal(t, "/ui/rules?state=OK", localPath("/ui/rules?state=OK"))
}
