package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
)

// visits counts the keys that scans come to.
type visits struct {
	kv.View
	n int
}

func (c *visits) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	return c.View.Scan(low, high, func(key, value []byte) (bool, error) {
		c.n++
		return visit(key, value)
	})
}

// Leased copies are found without reading all waiting copies.
func TestLeasedCopies(t *testing.T) {
	s := newStore(t, "a", "b", "c", "d", "e")
	there, err := rse.Get(s.tx, "THERE")
	require.NoError(t, err)
	list := func() (names []string, read int) {
		kv.PutClock(s.tx, 1, s.now+1)
		v := &visits{View: s.tx}
		for r, err := range transfer.Leased(v, func(rse uint32) bool { return rse == there.ID }) {
			require.NoError(t, err)
			names = append(names, r.File.Name)
		}
		return names, v.n
	}
	for _, name := range []string{"a", "b", "c", "d"} {
		s.want(name, 3)
	}
	s.want("e", 5)
	names, read := list()
	require.Empty(t, names)
	require.Equal(t, 1, read, "the counts")

	s.lease(2)
	names, read = list()
	require.Equal(t, []string{"a", "e"}, names)
	require.Equal(t, 3, read)
	s.now += 60 * second
	names, _ = list()
	require.Empty(t, names, "the mover has died")
}
