package mover

import (
	"net/http"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// The catalogue has the MD5 of the file at ONE, and the Adler-32 of other content at TWO.
func TestRepairComparesEveryChecksum(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two, file := s.folder("ONE"), s.folder("TWO"), clientName("f")
	store(t, one, "f", "right", time.Now().Add(-time.Hour))
	store(t, two, "f", "wrong", time.Now().Add(-time.Hour))
	mixed := client.NewFile{Scope: "data", Name: "f", Bytes: 5, Adler32: checksumsOf("wrong").Adler32, MD5: checksumsOf("right").MD5}
	for _, rse := range []string{"ONE", "TWO"} {
		require.NoError(t, s.AddReplicas(t.Context(), rse, []client.NewFile{mixed}))
	}
	s.want(file, "ONE")
	s.declareBad("ONE", file)
	require.Zero(t, s.run().Copied)
	require.Equal(t, "right", contentOf(t, one, "f"))
	require.Empty(t, s.trash())

	correction := map[string]string{"value": checksumsOf("right").Adler32}
	require.NoError(t, s.Call(t.Context(), http.MethodPost, []string{"dids", "data", "f", "meta", "adler32"}, correction, nil))
	var corrected []string
	for event, err := range s.Changes(t.Context(), client.ChangeQuery{Present: true}) {
		require.NoError(t, err)
		if event.Key == "adler32" {
			corrected = append(corrected, event.Kind+" "+string(event.Value))
		}
	}
	require.Equal(t, []string{`did.changed "` + correction["value"] + `"`}, corrected)
}
