package did

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// The events of a dataset stay the same while they move between its two records.
func TestEventsMoveBetweenRecords(t *testing.T) {
	tx, at, ref, d := txtest.New(), kv.Stamp{}, refOf("d"), &DID{Type: command.TypeDataset}
	check := func(err error, holds bool, want ...MetadataEntry) {
		t.Helper()
		require.NoError(t, err)
		d, err = ParseRecord(AppendRecord(nil, d))
		require.NoError(t, err)
		require.Equal(t, holds, d.HoldsEvents())
		meta, err := LoadMetadata(tx, ref, d)
		require.NoError(t, err)
		require.Equal(t, want, meta)
	}
	events := func(n string) MetadataEntry { return MetadataEntry{MetaEvents, n} }
	own := MetadataEntry{"own", "1"}
	kv.PutFeatureLevel(tx, kv.Level9)
	check(PutMetadata(tx, at, ref, d, []MetadataEntry{own}), false, own)
	check(AddEvents(tx, at, ref, d, 3), false, events("3"), own)
	kv.PutFeatureLevel(tx, kv.Level10)
	check(AddEvents(tx, at, ref, d, 1), true, events("4"), own)
	check(AddEvents(tx, at, ref, d, 1), true, events("5"), own)
	check(PutMetadata(tx, at, ref, d, []MetadataEntry{{Key: "own"}}), false, events("5"))
	check(PutMetadata(tx, at, ref, d, []MetadataEntry{own}), true, events("5"), own)
	check(AddEvents(tx, at, ref, d, -5), true, own)
	check(PutMetadata(tx, at, ref, d, []MetadataEntry{{Key: "own"}}), false)
}
