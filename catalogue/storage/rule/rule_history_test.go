package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// past returns how many entries the history of a DID has.
func (s *store) past(name string) (n int) {
	s.t.Helper()
	ref, _, err := did.Find(s.tx, "s", name)
	require.NoError(s.t, err)
	for _, err := range rule.History(s.tx, ref) {
		require.NoError(s.t, err)
		n++
	}
	return n
}

// use makes rules for a file and ends them.
func (s *store) use(name string, rules int) {
	s.t.Helper()
	for range rules {
		s.endNow(s.must(name, at("ONE")))
	}
}

func TestHistoryOfADIDIsBounded(t *testing.T) {
	for level, most := range map[uint64]int{kv.Level8: 110, kv.Level9: 100} {
		s := newStoreAt(t, level)
		s.files("ONE", "a")
		s.use("a", 55)
		require.Equal(t, most, s.past("a"))
	}
}

func TestLongHistoryFromBeforeIsBounded(t *testing.T) {
	s := newStoreAt(t, kv.Level8)
	s.files("ONE", "a")
	s.use("a", 60)
	done(s, catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.Level9})
	s.use("a", 1)
	require.Equal(t, 118, s.past("a"))
	s.use("a", 9)
	require.Equal(t, 100, s.past("a"))
}

func TestOldHistoryIsForgotten(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a", "b", "c")
	s.use("a", 3)
	s.now += (89 * 24 * time.Hour).Microseconds()
	s.use("b", 3)
	require.Equal(t, 6, s.past("a"))
	s.now += (2 * 24 * time.Hour).Microseconds()
	s.use("c", 6)
	require.Zero(t, s.past("a"))
	require.Equal(t, 6, s.past("b"))

	s.set(catalogue.SettingHistory, "24h")
	s.now += (2 * 24 * time.Hour).Microseconds()
	s.use("a", 10)
	require.Zero(t, s.past("b"))
	require.Zero(t, s.past("c"))
	require.Equal(t, 20, s.past("a"))
}
