package importer

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/client"
)

// A dump has the events of a closed dataset, which are the sum over its files.
func TestEventsOfADatasetAreIgnored(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	_, refused, err := s.run(t, `{"did":"data:f","size":1,"rse":"ONE","meta":{"events":7},`+
		`"datasets":[{"scope":"data","name":"set","meta":{"events":7,"beam":"lead"}}]}`)
	require.NoError(t, err)
	require.Empty(t, refused)
	var stored []string
	for meta, err := range s.MetadataOfMany(t.Context(), []client.DIDName{{Scope: "data", Name: "f"}, {Scope: "data", Name: "set"}}, "ALL") {
		require.NoError(t, err)
		stored = append(stored, string(meta["events"])+" "+string(meta["beam"]))
	}
	require.ElementsMatch(t, []string{"7 ", `null "lead"`}, stored)
}

func TestNestingOfMetadataIsLimited(t *testing.T) {
	t.Parallel()
	line := func(depth int) string {
		return `{"did":"data:f","size":1,"rse":"ONE","meta":{"k":` + strings.Repeat("[", depth) + strings.Repeat("]", depth) + `}}`
	}
	s := newSite(t)

	_, refused, err := s.run(t, line(names.MaxMetadataDepth+1))
	require.NoError(t, err)
	require.Len(t, refused, 1)
	require.Contains(t, fmt.Sprint(refused), "more than 100 lists or objects")
	_, err = s.Metadata(t.Context(), client.DIDName{Scope: "data", Name: "f"})
	require.Error(t, err, "the file is not registered without its metadata")

	_, refused, err = s.run(t, line(names.MaxMetadataDepth))
	require.NoError(t, err)
	require.Empty(t, refused)
}
