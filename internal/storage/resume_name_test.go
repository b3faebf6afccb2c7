package storage

import (
	"testing"

	"github.com/stretchr/testify/require"
)

// A retry finds the partial file of an earlier attempt by this name, also after an upgrade.
func TestNameOfAResumableUploadIsStable(t *testing.T) {
	upload := Content{Resumable: true, Writer: "mover-1"}

	require.Equal(t, ".dapple-05ac5882-be23-52ef-bd93-a5a7adbc1e1a.part", upload.webPartName("/data/lab/a.root"))
}
