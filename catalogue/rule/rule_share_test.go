package rule_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// newSharedStore returns a store with the ordinary accounts ann and eve, who have a scope each and quota at ONE.
func newSharedStore(t *testing.T, level uint64) *store {
	s := newStoreAt(t, level)
	for _, name := range []string{"ann", "eve"} {
		done(s, account.Add, &command.AddAccount{Name: name, Type: "USER"})
		done(s, account.AddScope, &command.AddScope{Name: name, Account: name})
		done(s, limit.Set, &command.SetAccountLimit{Account: name, Rse: "ONE", Bytes: -1})
	}
	return s
}

func (s *store) setShare(name string, value int) {
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: "share/" + name, Value: fmt.Sprint(value)}})
}

// rulesAs adds rules with the nth spelling of the RSE ONE on DIDs, which are written scope:name.
func (s *store) rulesAs(issuer string, n int, waiting bool, dids ...string) error {
	c := &command.AddRules{Options: at("ONE" + strings.Repeat("|ONE", n))}
	c.Options.AskApproval = waiting
	for i, full := range dids {
		scope, name, _ := strings.Cut(full, ":")
		c.Dids, c.Ids = append(c.Dids, &command.DIDName{Scope: scope, Name: name}), fmt.Appendf(c.Ids, "%012d%04d", s.revision, i)
	}
	return tryAs(s, issuer, rule.Add, c)
}

// holders makes collections of eve that each hold a DID of the scope s, and returns their names.
func (s *store) holders(kind command.DIDType, prefix string, n int, child string) (names []string, err error) {
	c := &command.AddDIDs{Bulk: true}
	for i := range n {
		d := &command.NewCollection{Scope: "eve", Name: fmt.Sprint(prefix, i), Type: uint32(kind)}
		if child != "" {
			d.Children = []*command.Child{{File: &command.NewFile{Scope: "s", Name: child}}}
		}
		c.Dids, names = append(c.Dids, d), append(names, "eve:"+d.Name)
	}
	return names, tryAs(s, "eve", catalogue.AddDIDs, c)
}

func requireShare(t *testing.T, err error, setting string) {
	t.Helper()
	require.Equal(t, command.CodeTooManyItems, command.CodeOf(err), err)
	require.ErrorContains(t, err, "share/"+setting)
}

func TestRulesOfOthersDoNotUseUpTheOwnersShare(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.setShare("rules-above", 3)
	s.dataset("d")
	for i := range 3 {
		require.NoError(t, s.rulesAs("eve", i, true, "s:d"))
	}
	requireShare(t, s.rulesAs("eve", 3, true, "s:d"), "rules-above")
	require.NoError(t, s.rulesAs("ann", 0, false, "s:d"))
	require.NoError(t, s.rulesAs("root", 0, false, "s:d"))
}

func TestShareOfWaitingRules(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.setShare("waiting-rules", 3)
	sets, err := s.holders(command.TypeDataset, "d", 4, "")
	require.NoError(t, err)
	requireShare(t, s.rulesAs("eve", 0, true, sets...), "waiting-rules")
	require.NoError(t, s.rulesAs("eve", 0, true, sets[:3]...))
	first := fmt.Appendf(nil, "%012d%04d", s.revision-1_000_000, 0)
	requireShare(t, s.rulesAs("eve", 0, true, sets[3]), "waiting-rules")
	require.NoError(t, s.rulesAs("ann", 0, true, sets[3]))
	require.NoError(t, s.rulesAs("eve", 1, false, sets[3]), "a rule that does not wait")

	done(s, rule.Judge, &command.JudgeRule{Id: first, Approve: true})
	require.NoError(t, s.rulesAs("eve", 0, true, sets[3]))
}

func TestShareAboveADID(t *testing.T) {
	for _, level := range []uint64{kv.Level9, kv.Level10} {
		s := newSharedStore(t, level)
		check := func(err error, _ string) { require.NoError(t, err) }
		if level == kv.Level10 {
			s.setShare("rules-above", 3)
			s.setShare("collections-above", 8)
			check = func(err error, setting string) { requireShare(t, err, setting) }
		}
		s.dataset("d")
		s.dataset("later")
		boxes, err := s.holders(command.TypeContainer, "c", 4, "d")
		require.NoError(t, err)
		check(s.rulesAs("eve", 0, true, boxes...), "rules-above")

		empty, err := s.holders(command.TypeContainer, "e", 4, "")
		require.NoError(t, err)
		require.NoError(t, s.rulesAs("eve", 0, true, empty...))
		attach := &command.AttachDIDs{Bulk: true}
		for i := range empty {
			attach.Attachments = append(attach.Attachments, &command.Attachment{
				Scope: "eve", Name: fmt.Sprint("e", i), Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "later"}}},
			})
		}
		check(tryAs(s, "eve", catalogue.AttachDIDs, attach), "rules-above")

		_, err = s.holders(command.TypeContainer, "more", 5, "d")
		check(err, "collections-above")
		require.NoError(t, s.rulesAs("ann", 0, false, "s:d"))
	}
}

// Rules that came later than the file are bounded where they lock it.
func TestShareOfLocksOnAFile(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.setShare("rules-above", 3)
	s.files("ONE", "f")
	s.dataset("later")
	sets, err := s.holders(command.TypeDataset, "d", 4, "f")
	require.NoError(t, err)
	require.NoError(t, s.rulesAs("eve", 0, false, sets[:3]...))
	requireShare(t, s.rulesAs("eve", 0, false, sets[3]), "rules-above")
	requireShare(t, s.rulesAs("eve", 0, true, sets[3]), "rules-above")
	require.NoError(t, s.rulesAs("ann", 0, false, "s:f"))

	s.setShare("rules-above", 1)
	require.NoError(t, s.rulesAs("root", 0, false, sets[3]))
	done(s, rule.Add, &command.AddRules{ // no check on the way down reaches a file that comes later
		Dids: []*command.DIDName{{Scope: "s", Name: "later"}}, Ids: s.id(), Options: &command.RuleOptions{Account: "eve", RseExpression: "ONE", Copies: 1},
	})
	s.attach("later", "f")
	stuck := s.find(txtest.UUID(s.ids))
	require.Equal(t, command.RuleStuck, stuck.State)
	require.Contains(t, stuck.Error, "share/rules-above")
	require.Len(t, s.replica("f", "ONE").Locks, 5, "locks above the limit stay")
}

// A rule on a crowded file comes and goes without the rules of others, and leaves their locks alone.
func TestCrowdedFile(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.files("ONE", "f")
	s.dataset("d", "f")
	const others = 70
	sets, err := s.holders(command.TypeDataset, "d", others, "f")
	require.NoError(t, err)
	require.NoError(t, s.rulesAs("eve", 0, false, sets...))
	s.carryOut(0)
	require.Len(t, s.replica("f", "ONE").Locks, others)

	writes := s.tx.Writes
	r := s.must("d", at("ONE"))
	require.Less(t, s.tx.Writes-writes, others, "the rules of eve are not stored again")
	require.Equal(t, command.RuleOK, r.State)
	require.Len(t, s.replica("f", "ONE").Locks, others+1)

	done(s, rule.Delete, &command.DeleteRule{Id: r.ID[:]})
	s.carryOut(2 * time.Hour)
	s.gone(r)
	require.Len(t, s.replica("f", "ONE").Locks, others)

	done(s, catalogue.DetachDIDs, &command.DetachDIDs{Scope: "eve", Name: "d0", Children: []*command.DIDName{{Scope: "s", Name: "f"}}})
	require.Len(t, s.replica("f", "ONE").Locks, others-1)
}

// scanCounter counts the records that scans visit.
type scanCounter struct {
	*txtest.Tx
	visited int
}

func (c *scanCounter) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	return c.Tx.Scan(low, high, func(key, value []byte) (bool, error) {
		c.visited++
		return visit(key, value)
	})
}

// The rules that have yet to lock a file do not each read all datasets that hold it.
func TestRulesOfAFileInManyDatasets(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	const holders, rules = 300, 40
	s.files("ONE", "f")
	s.dataset("d")
	_, err := s.holders(command.TypeDataset, "d", holders, "f")
	require.NoError(t, err)
	boxes, err := s.holders(command.TypeContainer, "c", rules, "d")
	require.NoError(t, err)
	require.NoError(t, s.rulesAs("eve", 0, false, boxes...))

	tx, at := &scanCounter{Tx: s.tx}, kv.Stamp{Revision: s.revision + 1_000_000, Time: s.now, Issuer: "root"}
	file := []*command.Child{{File: &command.NewFile{Scope: "s", Name: "f"}}}
	_, err = catalogue.AttachDIDs(tx, at, &command.AttachDIDs{Attachments: []*command.Attachment{{Scope: "s", Name: "d", Children: file}}})
	require.NoError(t, err)
	tx.Followed() // as if the leader had yet to come to the file
	at.Revision += 1_000_000
	_, err = catalogue.DetachDIDs(tx, at, &command.DetachDIDs{Scope: "eve", Name: "d0", Children: []*command.DIDName{{Scope: "s", Name: "f"}}})
	require.NoError(t, err)
	s.tx.Put(append([]byte{kv.TableUnsettled}, kv.AppendRef(nil, kv.Ref{Scope: 1, Name: "d"})...), rule.AppendUnsettled(nil, &rule.Unsettled{}))
	require.NoError(t, rule.Follow(tx, at))
	require.Len(t, s.replica("f", "ONE").Locks, rules)
	require.Less(t, tx.visited, 10*holders)
}
