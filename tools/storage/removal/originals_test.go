package removal

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestSubfolderIsInsertedIntoThePathOnly(t *testing.T) {
	for folder, want := range map[string]string{"/local": "/local/aside/sub/a #1%", "/local/sub": "/local/sub/aside/a #1%", "/": "/aside/local/sub/a #1%"} {
		require.Equal(t, "file://localhost"+want, insertSubfolder("file://localhost/local/sub/a #1%", folder, "aside"))
	}
}
