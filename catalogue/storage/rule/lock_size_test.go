package rule_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// size returns the bytes of all keys and values.
func (s *store) size() (bytes int) {
	s.t.Helper()
	require.NoError(s.t, s.tx.Scan([]byte{0}, []byte{0xff}, func(key, value []byte) (bool, error) {
		bytes += len(key) + len(value)
		return true, nil
	}))
	return bytes
}

// A rule on a large dataset must not cost a record for each file.
func TestBytesPerLock(t *testing.T) {
	const files = 900
	s := newStore(t)
	names := make([]string, files)
	for i := range names {
		names[i] = fmt.Sprintf("file%04d", i)
	}
	s.files("ONE", names...)
	s.dataset("d", names...)
	before := s.size()
	r := s.must("d", &command.RuleOptions{Copies: 1, RseExpression: "ONE"})
	s.carryOut(0)
	require.Equal(t, command.RuleOK, s.reload(r).State)
	perLock := float64(s.size()-before) / files
	t.Logf("%.1f bytes per lock", perLock)
	require.Less(t, perLock, 10.0)
}
