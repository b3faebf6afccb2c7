package did

import (
	"encoding/hex"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// FileSummary has its own decoder, which must follow the record's layout for every kind of checksum and format.
func TestFileSummaryAgreesWithTheRecord(t *testing.T) {
	forms := func(digits int) []string {
		return []string{"", strings.Repeat("a", digits), strings.Repeat("A", digits)}
	}
	sum, _ := hex.DecodeString(strings.Repeat("a", 64))
	var summary FileSummary
	for i := range 54 {
		file := &DID{
			Type: command.TypeFile, Revision: 900, Account: 300, Created: 1 << 50, Updated: 1 << 51, Bytes: 1 << 40, Home: []byte("home"),
			Adler32: forms(8)[i%3], MD5: forms(32)[i/3%3], SHA256: forms(64)[i/9%3],
			Replicas: []Replica{
				{RSE: 2, State: command.StateAvailable, Revision: 800, Created: 1 << 51, Updated: 1 << 51, Path: "/p", Locks: []uint64{4}},
				{RSE: 700, State: command.StateBad, Revision: 900, Created: 1 << 50, Updated: 1 << 52, Claimant: uint32(i / 27)},
			},
		}
		record := AppendRecord(nil, file)
		require.NoError(t, summary.Parse(record))
		replicas, err := summary.Replicas()
		require.NoError(t, err)
		require.Equal(t, []any{file.Created, file.Bytes, file.Replicas, file.MD5 != "", file.SHA256 != ""},
			[]any{summary.Created, summary.Bytes, replicas, summary.HasMD5(sum[:16]), summary.HasSHA256(sum)})
		require.Error(t, summary.Parse(record[:10]))
	}
	require.Error(t, summary.Parse(nil))
}
