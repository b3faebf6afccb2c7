package program

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// trash restore --wait, did restore --wait and rse drain read their files through this function.
func TestFilesAreReadAtANodeThatAcceptsFewItems(t *testing.T) {
	l := newLaboratory(t, nil, func(cfg *node.Config) { cfg.Limits.Items = 4 })
	l.prints("rse add DISK")
	l.prints("scope add lab")

	var names []client.DIDName
	for i := range 11 {
		names = append(names, client.DIDName{Scope: "lab", Name: fmt.Sprint("f", i)})
		l.prints(fmt.Sprintf("replica add DISK lab:f%d 1", i))
	}

	files, err := locations.ReadFiles(t.Context(), l.rootClient(), names)
	require.NoError(t, err)
	require.Len(t, files, len(names))
	for name, file := range files {
		assert.Equal(t, "AVAILABLE", file.States["DISK"], name)
	}
}
