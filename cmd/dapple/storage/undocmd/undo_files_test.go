package undocmd

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestRestoreReadsNoTrashOfOtherScopes(t *testing.T) {
	files := map[client.DIDName]bool{{Scope: "raw", Name: "one"}: true}
	require.Equal(t, []client.TrashQuery{{Scope: "raw", Name: "one"}}, trashQueriesFor(files))

	for i := range filesByName {
		files[client.DIDName{Scope: "lab", Name: fmt.Sprint(i)}] = true
	}
	require.ElementsMatch(t, []client.TrashQuery{{Scope: "raw"}, {Scope: "lab"}}, trashQueriesFor(files))
}
