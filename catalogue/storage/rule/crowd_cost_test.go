package rule_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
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

// The check reaches parents in the order of their scopes, so each account is the crowd once.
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

// The daily allowance for incomplete checks would let ann add only two of her rules.
func TestCrowdOfOthersDoesNotUseUpTheAllowance(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.dataset("d")
	box := &command.NewCollection{Scope: "ann", Name: "box", Type: uint32(command.TypeContainer)}
	box.Children = []*command.Child{{File: &command.NewFile{Scope: "s", Name: "d"}}}
	require.NoError(t, tryAs(s, "ann", catalogue.AddDIDs, &command.AddDIDs{Bulk: true, Dids: []*command.NewCollection{box}}))
	_, err := s.holders(command.TypeContainer, "c", 1100, "d")
	require.NoError(t, err)
	s.setShare("rules-above", 4)
	for i := range 4 {
		require.NoError(t, s.rulesAs("ann", i, true, "ann:box"))
	}
	requireShare(t, s.rulesAs("ann", 0, true, "s:d"), "rules-above")
}

// The first DID of the request uses up what the check reads of other accounts.
func TestCrowdedDIDDoesNotHideTheOthersOfARequest(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.files("ONE", "crowded", "f")
	s.dataset("d", "f")
	_, err := s.holders(command.TypeDataset, "d", 1100, "crowded")
	require.NoError(t, err)
	s.setShare("collections-above", 5)
	child := func(name string) *command.Child {
		return &command.Child{File: &command.NewFile{Scope: "s", Name: name}}
	}
	c := &command.AddDIDs{Bulk: true, Dids: []*command.NewCollection{
		{Scope: "ann", Name: "files", Type: uint32(command.TypeDataset), Children: []*command.Child{child("crowded"), child("f")}},
	}}
	for i := range 6 {
		c.Dids = append(c.Dids, &command.NewCollection{Scope: "ann", Name: fmt.Sprint("c", i), Type: uint32(command.TypeContainer), Children: []*command.Child{child("d")}})
	}
	requireShare(t, tryAs(s, "ann", catalogue.AddDIDs, c), "collections-above")
}

func TestRuleDoesNotReadAllRulesOfOthers(t *testing.T) {
	testrun.Slow(t)
	const sets, each = 100, 30
	s := newSharedStore(t, kv.Level10)
	names, err := s.holders(command.TypeDataset, "d", sets, "")
	require.NoError(t, err)
	box := &command.NewCollection{Scope: "ann", Name: "box", Type: uint32(command.TypeContainer)}
	for i := range sets {
		box.Children = append(box.Children, &command.Child{File: &command.NewFile{Scope: "eve", Name: fmt.Sprint("d", i)}})
	}
	require.NoError(t, tryAs(s, "ann", catalogue.AddDIDs, &command.AddDIDs{Bulk: true, Dids: []*command.NewCollection{box}}))
	for i := range each {
		require.NoError(t, s.rulesAs("eve", i, true, names...))
	}
	add := &command.AddRules{Options: at("ONE"), Dids: []*command.DIDName{{Scope: "ann", Name: "box"}}, Ids: make([]byte, 16)}
	add.Options.AskApproval = true
	tx := countSearches(s.tx)
	_, err = rule.Add(tx, kv.Stamp{Revision: s.revision + 1_000_000, Time: s.now, Issuer: "ann"}, add)
	require.NoError(t, err)
	require.Less(t, tx.gets, sets*each*2/3)
}

// Every account may write to the scope mock, so collections there are not a crowd of others for an account that has some.
func TestOwnCollectionsInASharedScopeAreNoCrowd(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	done(s, account.AddScope, &command.AddScope{Name: "mock", Account: "root"})
	s.dataset("d")
	c := &command.AddDIDs{Bulk: true}
	for i := range 1100 {
		child := []*command.Child{{File: &command.NewFile{Scope: "s", Name: "d"}}}
		c.Dids = append(c.Dids, &command.NewCollection{Scope: "mock", Name: fmt.Sprintf("c%04d", i), Type: uint32(command.TypeContainer), Children: child})
	}
	require.NoError(t, tryAs(s, "eve", catalogue.AddDIDs, c))
	s.setShare("rules-above", 2)
	require.NoError(t, s.rulesAs("eve", 0, true, "mock:c1097", "mock:c1098"))
	requireShare(t, s.rulesAs("eve", 0, true, "mock:c1099"), "rules-above")
}

// Each container in mock is above the dataset through one in ann's scope. The request begins with a crowded file.
func TestCrowdedDIDDoesNotHideASharedScope(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	done(s, account.AddScope, &command.AddScope{Name: "mock", Account: "root"})
	s.files("ONE", "crowded")
	s.dataset("d")
	_, err := s.holders(command.TypeDataset, "d", 1100, "crowded")
	require.NoError(t, err)
	s.setShare("rules-above", 2)
	attach := func(name string) error {
		inner := &command.NewCollection{Scope: "ann", Name: name, Type: uint32(command.TypeContainer)}
		outer := &command.NewCollection{Scope: "mock", Name: name, Type: uint32(command.TypeContainer)}
		outer.Children = []*command.Child{{File: &command.NewFile{Scope: "ann", Name: name}}}
		files := &command.NewCollection{Scope: "ann", Name: name + ".files", Type: uint32(command.TypeDataset)}
		require.NoError(t, tryAs(s, "ann", catalogue.AddDIDs, &command.AddDIDs{Bulk: true, Dids: []*command.NewCollection{inner, outer, files}}))
		require.NoError(t, s.rulesAs("ann", 0, true, "mock:"+name))
		return tryAs(s, "ann", catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
			{Scope: "ann", Name: name + ".files", Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "crowded"}}}},
			{Scope: "ann", Name: name, Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "d"}}}},
		}})
	}
	require.NoError(t, attach("a"))
	require.NoError(t, attach("b"))
	requireShare(t, attach("c"), "rules-above")
}

func TestAttachmentLooksForOtherParentsOnce(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	set := &command.NewCollection{Scope: "ann", Name: "d", Type: uint32(command.TypeDataset)}
	for i := range 100 {
		s.files("ONE", fmt.Sprint("f", i))
		set.Children = append(set.Children, &command.Child{File: &command.NewFile{Scope: "s", Name: fmt.Sprint("f", i)}})
	}
	tx, stamp := countSearches(s.tx), kv.Stamp{Revision: s.revision + 1_000_000, Time: s.now, Issuer: "ann"}
	_, err := catalogue.AddDIDs(tx, stamp, &command.AddDIDs{Bulk: true, Dids: []*command.NewCollection{set}})
	require.NoError(t, err)
	require.NoError(t, rule.Follow(tx, stamp))
	require.Less(t, tx.scans[did.ParentsPrefix(kv.Ref{})[0]], 10)
}
