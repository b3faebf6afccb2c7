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
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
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

// Collections below a change that the check has no time for count against a daily allowance, so filler hides nothing.
func TestFillerDoesNotHideRules(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.setShare("rules-above", 3)
	s.setShare("collections-above", 20) // the check visits half as many
	s.dataset("victim")
	hiding := func(prefix string) (top string) {
		filler, err := s.holders(command.TypeDataset, prefix+"-filler", 10, "")
		require.NoError(t, err)
		inner, err := s.holders(command.TypeContainer, prefix+"-inner", 1, "victim")
		require.NoError(t, err)
		outer := &command.NewCollection{Scope: "eve", Name: prefix, Type: uint32(command.TypeContainer)}
		for _, name := range append(filler, inner...) {
			outer.Children = append(outer.Children, &command.Child{File: &command.NewFile{Scope: "eve", Name: strings.TrimPrefix(name, "eve:")}})
		}
		full := &command.NewCollection{Scope: "eve", Name: prefix + "-full", Type: uint32(command.TypeContainer), Children: outer.Children[:len(filler)]}
		outer.Children = append(outer.Children[len(filler):], &command.Child{File: &command.NewFile{Scope: "eve", Name: full.Name}})
		require.NoError(t, tryAs(s, "root", catalogue.AddDIDs, &command.AddDIDs{Bulk: true, Dids: []*command.NewCollection{full, outer}}))
		return "eve:" + prefix
	}
	first, second := hiding("a"), hiding("b")
	for i := range 2 {
		require.NoError(t, s.rulesAs("eve", i, true, first))
	}
	requireShare(t, s.rulesAs("eve", 0, true, second), "rules-above")
	require.NoError(t, s.rulesAs("ann", 0, true, second))
	s.now += (24 * time.Hour).Microseconds()
	require.NoError(t, s.rulesAs("eve", 0, true, second))
}

// attachMany puts new files into a dataset. A command settles 1,000 of them, and leaves the others to the leader.
func (s *store) attachMany(dataset, prefix string, n int) (names []string) {
	for i := range n {
		names = append(names, fmt.Sprintf("%s%04d", prefix, i))
	}
	s.files("ONE", names...)
	s.attach(dataset, names...)
	return names
}

// A rule does not lock a crowded file that has left its dataset before the leader came to it.
func TestCrowdedFileThatHasLeft(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.dataset("d")
	s.must("d", at("ONE"))
	last := s.attachMany("d", "f", 1001)[1000]
	_, err := s.holders(command.TypeDataset, "d", 70, last)
	require.NoError(t, err)
	done(s, catalogue.DetachDIDs, &command.DetachDIDs{Scope: "s", Name: "d", Children: []*command.DIDName{{Scope: "s", Name: last}}})
	s.carryOut(0)
	require.Empty(t, s.replica(last, "ONE").Locks)
}

// deletedTurns counts the deleted turns at which scans begin. The store steps over each until it has compacted them.
type deletedTurns struct {
	*txtest.Tx
	deleted []string
	passed  int
}

func (d *deletedTurns) Delete(key []byte) {
	if d.Tx.Delete(key); key[0] == kv.TableTurn {
		d.deleted = append(d.deleted, string(key))
	}
}

func (d *deletedTurns) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	for _, key := range d.deleted {
		if key >= string(low) && key < string(high) {
			d.passed++
		}
	}
	return d.Tx.Scan(low, high, visit)
}

func TestStepDoesNotPassDeletedTurnsForEachFile(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.dataset("d")
	s.must("d", at("ONE"))
	s.attachMany("d", "f", 1400)
	tx := &deletedTurns{Tx: s.tx}
	_, err := rule.CarryOut(tx, kv.Stamp{Revision: s.revision + 1_000_000, Time: s.now}, &command.CarryOutRules{Limit: 1000})
	require.NoError(t, err)
	require.Len(t, tx.deleted, 400)
	require.Less(t, tx.passed, 30*len(tx.deleted))
}

// A command that releases the locks of many rules on each file leaves more files to the leader.
func TestReleasedLocksCount(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.dataset("d")
	boxes, err := s.holders(command.TypeContainer, "c", 64, "d")
	require.NoError(t, err)
	require.NoError(t, s.rulesAs("eve", 0, false, boxes...))
	detach := &command.DetachDIDs{Scope: "s", Name: "d"}
	for _, name := range append(s.attachMany("d", "e", 60), s.attachMany("d", "f", 60)...) {
		detach.Children = append(detach.Children, &command.DIDName{Scope: "s", Name: name})
	}
	require.Len(t, s.replica("f0059", "ONE").Locks, len(boxes))
	done(s, catalogue.DetachDIDs, detach)
	require.NotEmpty(t, s.replica("f0059", "ONE").Locks)
	s.carryOut(0)
	require.Empty(t, s.replica("f0059", "ONE").Locks)
}

// The attachment of a file reads every attachment above its dataset, and few containers can have very many.
func TestAttachmentsAboveADIDCount(t *testing.T) {
	s := newSharedStore(t, kv.Level10)
	s.setShare("collections-above", 20)
	s.dataset("d")
	lower, err := s.holders(command.TypeContainer, "c", 8, "d")
	require.NoError(t, err)
	above := func(name string) error {
		upper := &command.NewCollection{Scope: "eve", Name: name, Type: uint32(command.TypeContainer)}
		for _, child := range lower {
			upper.Children = append(upper.Children, &command.Child{File: &command.NewFile{Scope: "eve", Name: strings.TrimPrefix(child, "eve:")}})
		}
		return tryAs(s, "eve", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{upper}})
	}
	for i := range 4 {
		require.NoError(t, above(fmt.Sprint("upper", i)))
	}
	requireShare(t, above("more"), "collections-above")
	require.NoError(t, s.rulesAs("ann", 0, false, "s:d"))
}

func TestGivenScopeDoesNotUseUpAShare(t *testing.T) {
	for _, creator := range []string{"eve", "root"} {
		s := newSharedStore(t, kv.Level10)
		s.setShare("collections-above", 4)
		s.dataset("d")
		hold := func(creator, issuer, scope, name string) error {
			box := &command.NewCollection{Scope: scope, Name: name, Type: uint32(command.TypeContainer)}
			require.NoError(t, tryAs(s, creator, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{box}}))
			return tryAs(s, issuer, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
				{Scope: scope, Name: name, Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "d"}}}},
			}})
		}
		for i := range 4 {
			require.NoError(t, hold(creator, "eve", "eve", fmt.Sprint("c", i)))
		}
		requireShare(t, hold(creator, "eve", "eve", "more"), "collections-above")

		require.NoError(t, tryAs(s, "eve", account.SetScopeOwner, &command.SetScopeOwner{Name: "eve", Account: "ann"}))
		require.NoError(t, hold("ann", "ann", "ann", "mine"), creator)
		require.NoError(t, s.rulesAs("ann", 0, false, "s:d"), creator)
		requireShare(t, hold("root", "ann", "eve", "used"), "collections-above")
	}
}
