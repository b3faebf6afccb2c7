package rule_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// searchCounter counts lookups and scans. Each is a search in the store.
type searchCounter struct {
	changes.Tx
	gets  int
	scans map[byte]int // by table
}

func countSearches(tx changes.Tx) *searchCounter {
	return &searchCounter{Tx: tx, scans: map[byte]int{}}
}

func (c *searchCounter) Get(key []byte) ([]byte, bool, error) {
	c.gets++
	return c.Tx.Get(key)
}

func (c *searchCounter) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	c.scans[low[0]]++
	return c.Tx.Scan(low, high, visit)
}

func TestRuleDoesNotReadAllCollectionsOfOthers(t *testing.T) {
	const holders = 3000
	s := newSharedStore(t, kv.Level10)
	s.files("ONE", "f")
	s.dataset("d")
	for name, kind := range map[string]command.DIDType{"f": command.TypeDataset, "d": command.TypeContainer} {
		_, err := s.holders(kind, name, holders, name)
		require.NoError(t, err)

		tx, stamp := countSearches(s.tx.Clone()), kv.Stamp{Revision: s.revision + 1_000_000, Time: s.now, Issuer: "ann"}
		_, err = rule.Add(tx, stamp, &command.AddRules{Options: at("ONE"), Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: make([]byte, 16)})
		require.NoError(t, err)
		require.Less(t, tx.gets, holders/2, name)
	}
}

// The scope of ann comes before that of eve, so the check reaches them in a fixed order. It is tried with each as the crowd.
func TestCollectionsOfOthersDoNotHideAnAccountsOwn(t *testing.T) {
	for crowd, holder := range map[string]string{"ann": "eve", "eve": "ann"} {
		s := newSharedStore(t, kv.Level10)
		s.files("ONE", "f")
		hold := func(issuer, prefix string, n int) error {
			c := &command.AddDIDs{Bulk: true}
			for i := range n {
				file := []*command.Child{{File: &command.NewFile{Scope: "s", Name: "f"}}}
				c.Dids = append(c.Dids, &command.NewCollection{Scope: issuer, Name: fmt.Sprint(prefix, i), Type: uint32(command.TypeDataset), Children: file})
			}
			return tryAs(s, issuer, catalogue.AddDIDs, c)
		}
		require.NoError(t, hold(crowd, "crowd", 1500))
		s.setShare("collections-above", 5)
		require.NoError(t, hold(holder, "own", 5))
		requireShare(t, hold(holder, "more", 1), "collections-above")
	}
}

func TestDetachmentAsksOnceForPendingWork(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.dataset("ruled")
	s.must("ruled", at("ONE"))
	s.dataset("d")
	detach := &command.DetachDIDs{Scope: "s", Name: "d"}
	for _, name := range s.attachMany("d", "f", 100) {
		detach.Children = append(detach.Children, &command.DIDName{Scope: "s", Name: name})
	}
	tx, stamp := countSearches(s.tx), kv.Stamp{Revision: s.revision + 1_000_000, Time: s.now, Issuer: "root"}
	_, err := catalogue.DetachDIDs(tx, stamp, detach)
	require.NoError(t, err)
	require.NoError(t, rule.Follow(tx, stamp))
	require.Equal(t, 1, tx.scans[kv.TableUnsettled])
}
