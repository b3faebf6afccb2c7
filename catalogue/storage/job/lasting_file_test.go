package job_test

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

var histories = flag.Uint64("histories", 60, "the number of random histories of a lasting file")

// history is a random life of the file s:f. The catalogue may refuse any step.
type history struct {
	*store
	random *rand.Rand
	steps  []string
	purges bool
}

func newHistory(base *store, seed, level uint64, purges bool) *history {
	h := &history{store: new(*base), random: rand.New(rand.NewPCG(seed, 0)), purges: purges}
	h.tx = base.tx.Clone()
	kv.PutFeatureLevel(h.tx, level)
	for range 12 {
		h.step()
	}
	return h
}

func (h *history) pick(all ...string) string { return all[h.random.IntN(len(all))] }

func (h *history) exists() bool {
	_, err := did.Get(h.tx, "s", "f")
	return err == nil
}

func (h *history) step() {
	act := h.pick("rule", "rule", "rule", "end", "move", "copy", "copy", "copy", "replace", "replace", "replace", "register", "tombstone",
		"deleting", "delete", "bad", "expire", "evict")
	issuer, at, name := h.pick("app", "app", "root", "root", "joe"), h.pick("HERE", "THERE"), h.pick("f", "set", "set")
	rarely, id := h.random.IntN(4) == 0, txtest.UUID(byte(1+h.random.IntN(3)))
	if !h.exists() {
		return
	}
	var tombstone int64
	if rarely {
		tombstone = h.now + day
	}
	var err error
	h.issuer = issuer
	switch replica := []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: at}}; act {
	case "rule":
		h.ids++
		options := &command.RuleOptions{Account: issuer, Copies: 1, RseExpression: at, PurgeReplicas: rarely && h.purges}
		_, err = try(h.store, rule.Add, &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: txtest.UUID(h.ids), Options: options})
	case "end":
		h.end(id)
	case "move":
		h.ids++
		_, err = try(h.store, rule.Move, &command.MoveRule{Id: id, RseExpression: at, NewId: txtest.UUID(h.ids)})
	case "copy":
		h.finishCopies()
	case "replace", "register":
		d := h.file("f")
		f := &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: d.MD5, Tombstone: tombstone}
		if r := h.replica("f", at); r != nil && act == "replace" {
			f.Md5, f.Replace, f.IfVersion = fmt.Sprintf("%032x", 2+len(h.steps)), true, r.Revision
		}
		_, err = try(h.store, rule.Registrar().Add, &command.AddReplicas{Rse: at, Files: []*command.NewFile{f}})
	case "tombstone":
		c := &command.SetTombstones{Replicas: replica}
		if rarely {
			c.Times = []int64{tombstone}
		}
		_, err = try(h.store, catalogue.SetTombstones, c)
	case "deleting":
		change := &command.ReplicaChange{Scope: "s", Name: "f", State: uint32(command.StateBeingDeleted)}
		_, err = try(h.store, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: at, Files: []*command.ReplicaChange{change}})
	case "delete":
		_, err = try(h.store, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: at, Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
	case "bad":
		_, err = try(h.store, catalogue.DeclareBad, &command.DeclareBad{Reason: "x", Replicas: replica})
	case "expire":
		if _, missing := did.Get(h.tx, "s", name); missing == nil && h.purges {
			h.as("root", func() { h.expire(name) })
		}
	case "evict":
		h.evict()
	}
	h.issuer = "root"
	done(h.store, rule.CarryOut, &command.CarryOutRules{Limit: 100})
	if err == nil {
		h.steps = append(h.steps, fmt.Sprint(issuer, " ", act, " ", at, " ", name, " ", rarely, " ", id[0], id[15], ";"))
	}
}

func (h *history) end(id []byte) {
	h.issuer = "root"
	if _, err := try(h.store, rule.Delete, &command.DeleteRule{Id: id}); err == nil {
		h.now += 3601 * second
		done(h.store, rule.CarryOut, &command.CarryOutRules{Limit: 100})
	}
}

func (h *history) evict() {
	h.issuer = "root"
	for range 3 {
		for _, deletion := range h.doomed(&command.LeaseDeletions{Greedy: true, Limit: 10}) {
			h.discard(deletion)
		}
	}
}

// outlives reports whether a copy of the file would remain after the trash has expired, and all rules have ended.
func (h *history) outlives() bool {
	after := &history{store: new(*h.store)}
	after.tx = h.tx.Clone()
	after.expireTrash()
	for id := h.ids; id > 0; id-- {
		after.end(txtest.UUID(id))
	}
	after.now += 2 * day
	after.evict()
	if !after.exists() {
		return false
	}
	for _, r := range after.file("f").Replicas {
		if r.IsSource() {
			return true
		}
	}
	return false
}

// swap moves all copies of the withdrawn file to the trash, and restores any one good entry.
func (h *history) swap() bool {
	if _, err := h.setAvailability("f", did.Withdrawn); err != nil {
		return false
	}
	done(h.store, rule.CarryOut, &command.CarryOutRules{Limit: 100})
	for _, at := range []string{"HERE", "THERE"} {
		if h.replica("f", at) != nil {
			h.obsolete(at, "f")
		}
	}
	h.now += day
	h.evict()
	entries := h.allEntries()
	e := entries[h.random.IntN(len(entries))]
	if e.MD5 == "" {
		return false
	}
	if _, err := try(h.store, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{e.ID}}); err != nil {
		return false
	}

	h.reportTrash(h.leaseTrash(h.now), command.JobDone)
	h.mustSetAvailability("f", "AVAILABLE")
	done(h.store, rule.CarryOut, &command.CarryOutRules{Limit: 100})
	h.steps = append(h.steps, fmt.Sprint("swap ", e.RSE, " ", e.Release.Cause))
	return h.file("f").Replicas[0].Claimant == 0
}

func newHistoryBase(t *testing.T) *store {
	s := newApplicationStore(t)
	s.as("root", func() {
		s.protocol("HERE", "davs", "here.example", "/x")
		s.protocol("THERE", "davs", "there.example", "/x")
	})
	s.keepDataset(&command.RuleOptions{RseExpression: "THERE"})
	s.attach("f")
	return s
}

func TestFileOutlivesItsRulesAfterASwap(t *testing.T) {
	base, swaps, lost := newHistoryBase(t), 0, 0
	for seed := range *histories {
		if h := newHistory(base, seed, kv.NewestFeatureLevel, false); h.outlives() && h.swap() {
			swaps++
			if !h.outlives() {
				lost++
				t.Log(seed, h.steps)
			}
		}
	}
	require.NotZero(t, swaps)
	require.Zero(t, lost, "of %d swaps", swaps)
}

func TestFileExpiresAsAtLevel18WithoutASwap(t *testing.T) {
	base, freed := newHistoryBase(t), 0
	for seed := range *histories {
		before, h := newHistory(base, seed, kv.Level18, true), newHistory(base, seed, kv.NewestFeatureLevel, true)
		stays := before.outlives()
		if !stays {
			freed++
		}
		assert.True(t, stays == h.outlives(), "seed %d, stays at 18: %t: %v", seed, stays, h.steps)
	}
	require.NotZero(t, freed)
}

func TestLastCopyOfALastingFileIsExaminedOnce(t *testing.T) {
	h := &history{store: newCopiedStore(t)}
	h.issuer = "root"
	h.mustSetAvailability("f", did.Withdrawn)
	h.obsolete("HERE", "f")
	h.evict()
	h.mustSetAvailability("f", "AVAILABLE")
	h.end(txtest.UUID(1))
	h.evict()
	require.Zero(t, h.replica("f", "THERE").Tombstone)

	h.obsolete("THERE", "f")
	h.evict()
	require.False(t, h.exists())
}

func TestRestoreOfALastCopyBringsTheMarkBack(t *testing.T) {
	h := &history{store: newHistoryBase(t)}
	h.issuer = "root"
	h.finishCopies()
	h.mustSetAvailability("f", did.Withdrawn)
	h.obsolete("HERE", "f")
	h.evict()
	h.mustSetAvailability("f", "AVAILABLE")
	h.end(txtest.UUID(1))

	h.obsolete("THERE", "f")
	h.evict()
	require.False(t, h.exists())

	entries := h.allEntries()
	h.restore(entries[len(entries)-1].ID)
	require.True(t, h.file("f").Lasting)

	h.keep("f", &command.RuleOptions{RseExpression: "THERE"})
	require.True(t, h.outlives())
}

// The histories have no rule with purge_replicas. Its end gives a file up only through a copy that is not a spare one.
func TestTemporaryFileExpiresAsAtLevel18AfterASwap(t *testing.T) {
	base, freed := newHistoryBase(t), 0
	for seed := range *histories {
		before := newHistory(base, seed, kv.Level18, false)
		if !before.exists() || before.outlives() || !before.swap() || before.outlives() {
			continue
		}
		freed++
		h := newHistory(base, seed, kv.NewestFeatureLevel, false)
		assert.True(t, h.swap() && !h.outlives(), "seed %d: %v", seed, h.steps)
	}
	require.NotZero(t, freed)
}

func TestLaterNamesakeOfAHeldFileExpiresWithItsRule(t *testing.T) {
	h := &history{store: newTrashStore(t, "f")}
	h.mustSetAvailability("f", did.Withdrawn)
	held := h.trashFile("f")

	h.now += day
	h.cache("HERE", "f")
	h.restore(h.trashFile("f"))
	h.keep("f", &command.RuleOptions{RseExpression: "HERE"})
	require.True(t, h.entry(held).IsWithdrawn())
	require.False(t, h.outlives())
}

func TestInvariantsRefuseTheMarkBelowLevel19(t *testing.T) {
	s := newTrashStore(t, "a")
	s.mustSetAvailability("a", did.Withdrawn)
	kv.PutFeatureLevel(s.tx, kv.Level18)
	require.ErrorContains(t, invariants.Check(s.tx), "lasting below feature level 19")
}
