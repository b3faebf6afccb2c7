package storagecheck

import (
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// A check has declared good files lost. A mover has deleted one of them since, and is deleting another.
func TestUndoLost(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.register(t, "a", "b", "gone", "going")
	closed, open := client.DIDName{Scope: "data", Name: "closed"}, client.DIDName{Scope: "data", Name: "open"}
	for _, dataset := range []client.DIDName{closed, open} {
		require.NoError(t, s.AddDID(t.Context(), dataset, "DATASET"))
		require.NoError(t, s.Attach(t.Context(), dataset, []client.DIDName{{Scope: "data", Name: "a"}, {Scope: "data", Name: "gone"}}))
	}
	require.NoError(t, s.SetOpen(t.Context(), closed, false))
	lost, dumped := &strings.Builder{}, &strings.Builder{}
	for _, name := range []string{"a", "b", "gone", "going", "never"} {
		fmt.Fprintf(lost, "data\t%s\tx/%s\n", name, name)
		fmt.Fprintf(dumped, `{"scope":"data","name":%q,"bytes":1,"replicas":[{"rse":"SITE_DISK"}],"datasets":[{"scope":"data","name":"closed"},{"scope":"data","name":"open"}]}`+"\n", name)
	}
	for _, name := range []string{"a", "gone", "going"} {
		_, err := s.DeclareBadAt(t.Context(), rse, []client.DIDName{{Scope: "data", Name: name}}, "missing")
		require.NoError(t, err)
	}
	require.NoError(t, s.DeleteReplicas(t.Context(), rse, []client.DIDName{{Scope: "data", Name: "gone"}}))
	require.NoError(t, s.UpdateStates(t.Context(), rse, []client.NewState{{Scope: "data", Name: "going", State: "B"}}))

	var refused []string
	note := func(why string) { refused = append(refused, why) }
	files, err := UndoLost(t.Context(), s.Client, rse, strings.NewReader(lost.String()), note)
	require.NoError(t, err)
	require.Equal(t, Files{{Scope: "data", Name: "a"}: {}, {Scope: "data", Name: "b"}: {}}, files)
	require.Len(t, refused, 3)
	meta, err := s.Metadata(t.Context(), client.DIDName{Scope: "data", Name: "gone"})
	require.NoError(t, err)
	require.Equal(t, "LOST", meta["availability"])

	require.NoError(t, s.Detach(t.Context(), open, []client.DIDName{{Scope: "data", Name: "a"}}))
	refused = nil
	attached, err := AttachAgain(t.Context(), s.Client, files, strings.NewReader(dumped.String()), note)
	require.NoError(t, err)
	require.Empty(t, refused)
	require.EqualValues(t, 4, attached)
	for dataset, want := range map[client.DIDName][]string{closed: {"a", "b"}, open: {"a", "b"}} {
		var names []string
		for file, err := range s.ListContent(t.Context(), dataset) {
			require.NoError(t, err)
			names = append(names, file.Name)
		}
		require.Equal(t, want, names)
		d, err := s.GetDID(t.Context(), dataset)
		require.NoError(t, err)
		require.Equal(t, dataset == open, d.Open)
	}

	// A dataset that is gone does not keep others from getting their files.
	refused = nil
	attached, err = AttachAgain(t.Context(), s.Client, files, strings.NewReader(strings.ReplaceAll(dumped.String(), "open", "none")), note)
	require.NoError(t, err)
	require.Len(t, refused, 2)
	require.EqualValues(t, 2, attached)
}

func TestUndoSkipsBlankLines(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.register(t, "a")
	refused := func(why string) { t.Error(why) }

	files, err := UndoLost(t.Context(), s.Client, rse, strings.NewReader("  \ndata\ta\tx/a\n\t\r\n"), refused)
	require.NoError(t, err)
	require.Equal(t, Files{{Scope: "data", Name: "a"}: {}}, files)

	_, err = AttachAgain(t.Context(), s.Client, files, strings.NewReader(" \n"+`{"scope":"data","name":"a"}`), refused)
	require.NoError(t, err)
}
