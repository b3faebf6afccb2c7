package did

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// The record of an expired collection decodes to the same value, and is refused if it is truncated, too long
// or in no known phase.
func TestEndedRecords(t *testing.T) {
	for _, e := range []*Ended{
		{Phase: PhaseRemoving},
		{Phase: PhaseRestoring},
		{Phase: PhaseEnded, At: 7, DID: &DID{Type: command.TypeDataset, Open: true, Revision: 3}, Meta: []MetadataEntry{{"k", "1"}}},
	} {
		b := AppendEnded(nil, e)
		got, err := ParseEnded(b)
		require.NoError(t, err)
		require.Equal(t, e, got)
		for n := range b {
			_, err = ParseEnded(b[:n])
			require.ErrorIs(t, err, kv.ErrRecord, "phase %d cut to %d bytes", e.Phase, n)
		}
		_, err = ParseEnded(append(b, 0))
		require.ErrorIs(t, err, kv.ErrRecord, "phase %d with a byte more", e.Phase)
	}
	_, err := ParseEnded([]byte{endingFormat, 9})
	require.ErrorIs(t, err, kv.ErrRecord)
	damaged := AppendEnded(nil, &Ended{Phase: PhaseEnded, DID: &DID{Type: 9}})
	_, err = ParseEnded(damaged)
	require.ErrorIs(t, err, kv.ErrRecord)
}
