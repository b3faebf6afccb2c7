package did

import (
	"math/rand/v2"
	"reflect"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// fillSome gives some fields of a value random content. It finds the fields by reflection, so it covers future ones.
func fillSome(random *rand.Rand, v reflect.Value, oneIn int) {
	switch {
	case v.Kind() == reflect.Struct:
		for i := range v.NumField() {
			if random.IntN(oneIn) == 0 {
				fillSome(random, v.Field(i), 1)
			}
		}
	case v.Kind() == reflect.Slice || v.Kind() == reflect.Array:
		if n := random.IntN(200); v.Kind() == reflect.Slice {
			v.Set(reflect.MakeSlice(v.Type(), n, n))
		}
		for i := range v.Len() {
			fillSome(random, v.Index(i), 1)
		}
	case v.Kind() == reflect.String:
		text := make([]byte, random.IntN(300))
		fillSome(random, reflect.ValueOf(&text).Elem(), 1)
		v.SetString(string(text))
	case v.Kind() == reflect.Bool:
		v.SetBool(true)
	case v.CanInt():
		v.SetInt(int64(random.Uint64()) >> random.IntN(64))
	default:
		v.SetUint(random.Uint64() >> random.IntN(64))
	}
}

// A replica that the second reader skips is a good copy by the first reader, at the same RSE, and ends at the same byte.
func TestPlainReplicasAgreeWithTheRecord(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	search := CopySearch{View: kv.NewMemStore()}
	states := []command.ReplicaState{command.StateCopying, command.StateBad, command.StateBeingDeleted, command.StateUnavailable}
	skippedByFormat, others := map[byte]int{}, 0
	for range 20_000 {
		file := &DID{Type: command.TypeFile, Revision: random.Uint64(), Created: random.Int64(), Replicas: make([]Replica, 1)}
		r := &file.Replicas[0]
		fillSome(random, reflect.ValueOf(r).Elem(), 2+random.IntN(8))
		if r.State = command.StateAvailable; random.IntN(5) == 0 {
			r.State = states[random.IntN(len(states))]
		}
		var summary FileSummary
		require.NoError(t, summary.Parse(AppendRecord(nil, file)))
		var first kv.RecordReader
		var decoded Replica
		first.Rest = summary.rest
		readReplica(&first, &decoded, file, 0, summary.format)
		require.NoError(t, first.Err())

		id, rest, plain := skipPlainReplica(summary.rest, summary.format)
		if !plain {
			others++
			continue
		}
		skippedByFormat[summary.format]++
		verdict, err := search.verdictWithoutReports(&rse.RSE{AvailableRead: true}, &decoded)
		require.NoError(t, err)
		require.Equal(t, []any{Good, decoded.RSE, len(first.Rest)}, []any{verdict, id, len(rest)}, "%+v", decoded)
		_, _, plain = skipPlainReplica(summary.rest[:random.IntN(len(summary.rest)-len(rest))], summary.format)
		require.False(t, plain, "it is cut short: %+v", decoded)
	}
	require.Greater(t, min(skippedByFormat[1], skippedByFormat[didFormatCustody], others), 1000)
}

// On any bytes, the second reader stays within them. If both readers accept them, they agree.
func TestPlainReaderOnDamagedRecords(t *testing.T) {
	random := rand.New(rand.NewPCG(3, 4))
	for range 100_000 {
		b := make([]byte, 2+random.IntN(30))
		for i := range b {
			b[i] = byte(random.Uint32()) >> random.IntN(8)
		}
		b[1] = byte(command.StateAvailable)
		format := byte(1 + random.IntN(didFormatCustody))
		var first kv.RecordReader
		var decoded Replica
		first.Rest = b
		readReplica(&first, &decoded, &DID{}, 0, format)
		if id, rest, plain := skipPlainReplica(b, format); plain && first.Err() == nil {
			require.Equal(t, []any{decoded.RSE, len(first.Rest)}, []any{id, len(rest)}, "%x", b)
		}
	}
}
