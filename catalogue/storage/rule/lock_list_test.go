package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
)

// scans counts the scans that a query is in.
type scans struct {
	kv.View
	open int
}

func (s *scans) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	s.open++
	defer func() { s.open-- }()
	return s.View.Scan(low, high, visit)
}

// nested returns a store with containers in one another, and a rule on the outermost. Some files and a dataset
// are in several.
func nested(t *testing.T) (*store, *rule.Rule) {
	s := newStore(t)
	s.files("ONE", "a", "b", "c", "d", "e")
	s.dataset("d1", "a", "b")
	s.dataset("d2", "b", "c")
	s.dataset("d3", "a", "d")
	s.dataset("elsewhere", "a", "e")
	s.container("c1", "d1", "d2")
	s.container("c2", "d2", "d3")
	s.container("outer", "c1", "c2")
	return s, s.must("outer", at("ONE"))
}

func TestLocksAreListedOnce(t *testing.T) {
	s, r := nested(t)
	view := &scans{View: s.tx}
	depth := map[string]int{}
	for l, err := range rule.Locks(view, r) {
		require.NoError(t, err)
		require.NotContains(t, depth, l.File.Name)
		depth[l.File.Name] = view.open
	}
	// A page of the list continues at the keys of its scans, so each collection on the way has one.
	require.Equal(t, map[string]int{"a": 3, "b": 3, "c": 3, "d": 3}, depth)
}

func TestListsOfLocksEndEarly(t *testing.T) {
	s, r := nested(t)
	files, locks := 0, 0
	for _, err := range rule.LocksWithin(s.tx, r, func() bool { files++; return files <= 3 }) {
		require.NoError(t, err)
		locks++
	}
	require.Equal(t, 4, files)
	require.LessOrEqual(t, locks, 3)
	require.NotZero(t, locks)
}
