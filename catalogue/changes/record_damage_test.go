package changes

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// Every damaged record of the feed is refused.
func TestDamagedRecords(t *testing.T) {
	var names changeNames
	names.reset(formatIndexedKeys)
	event := names.appendChange(nil, &Change{Kind: ReplicaAdded, Ref: kv.Ref{Scope: 1, Name: "f"}, RSE: "ONE"})
	record := func(count uint64, events []byte) []byte {
		h := recordHeader{format: formatIndexedKeys, index: 9, time: 1, issuer: "joe", count: count}
		return append(h.append(nil), events...)
	}
	key := changeKey(9)
	read := func(key, value []byte) error {
		r, err := OpenRecord(key, value)
		if err != nil {
			return err
		}
		_, err = r.Encode()
		return err
	}
	require.NoError(t, read(key, record(1, event)))
	require.ErrorIs(t, read(key[:8], record(1, event)), kv.ErrKey)
	require.ErrorIs(t, read(append(changeKey(9), 0), record(1, event)), kv.ErrKey)
	for name, value := range map[string][]byte{
		"no events":               record(0, nil),
		"more events than before": record(10, event),
		"an event is missing":     record(2, event),
		"a byte is left over":     record(1, append(event[:len(event):len(event)], 0)),
		"unknown kind":            record(1, append([]byte{99}, event[1:]...)),
		"unknown flag":            record(1, []byte{byte(DIDDeleted), 0x80, 0x80, 0x80, 0x01}),
		"RSE out of order":        record(1, []byte{byte(RSEDeleted), changeRSE, 1, 1, 'A'}),
		"key out of order":        record(1, []byte{shortChange, 1, 1, 'k', 1, '7'}),
		"short in the old format": append([]byte{formatPlainKeys}, record(1, []byte{shortChange, 0, 1, 'k', 1, '7'})[1:]...),
		"shares too much":         record(1, []byte{byte(DIDDeleted), changeRef, 1, 1, 'a'}),
	} {
		require.ErrorIs(t, read(key, value), kv.ErrRecord, name)
	}
}
