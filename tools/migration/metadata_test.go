package migration

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// Rucio's database has checksums without their leading zeros, which the target would refuse.
func TestChecksumWithoutLeadingZeros(t *testing.T) {
	t.Parallel()
	short, whole := fields{"adler32": json.RawMessage(`"CC737EB"`)}, fields{"adler32": json.RawMessage(`"0cc737eb"`)}
	require.Equal(t, "0cc737eb", short.adler32())
	require.True(t, sameContent(short, whole))
	require.Empty(t, fields{"adler32": json.RawMessage("null")}.adler32())
}

func TestOwnKeyWithoutAValueIsCopied(t *testing.T) {
	testrun.Slow(t)
	s := newSwitched(t, func(s switched) {
		require.NoError(t, s.tables.SetMetadata(t.Context(), did("a"), object{"reviewer": nil}))
	})
	for side, c := range map[string]*client.Client{"source": s.tables, "target": s.cluster} {
		own, err := metadataByName(c.MetadataOfMany(t.Context(), []client.DIDName{did("a")}, client.OwnMetadata))
		require.NoError(t, err)
		require.Contains(t, own["a"], "reviewer", side)
	}
}

func TestFieldsThatNoRequestSetsAreReported(t *testing.T) {
	for key, value := range map[string]string{"suppressed": "true", "obsolete": "true", "did_type": `"CONTAINER"`} {
		r := &run{tally: &tally{cfg: &Config{}}}
		r.noteUnchangeable(kindCollection, did("set"), fields{key: []byte(value)}, fields{})
		require.Len(t, r.finishReport().Changed, 1, key)
	}
}

func TestOwnMetadataKeepTheirSpelling(t *testing.T) {
	there := metadata{own: map[string]fields{"set": {"price": []byte("3.0")}}}
	change := (&run{}).compareMetadata(did("set"), there, metadata{}, nil)
	text, err := json.Marshal(change)
	require.NoError(t, err)
	require.Contains(t, string(text), "3.0")
}
