package rule_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// chaos sends random commands of every kind that rules have to do with, whether they make sense or not, while
// the leader's work lags behind. Package invariants defines the conditions that must hold after each command.
type chaos struct {
	*store
	*rapid.T
	ids               [][]byte // of rules
	copies, deletions []*command.Job
}

func TestRandomCommandsLeaveRulesIntact(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		c := &chaos{store: newStore(t), T: t}
		done(c.store, account.Add, &command.AddAccount{Name: "ann", Type: "USER"})
		for _, element := range elements {
			done(c.store, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: element, Bytes: 45})
		}
		c.addStrangers()
		for range 6 {
			c.register()
		}
		steps := []func(){
			c.register, c.collect, c.collect, c.attachSome, c.attachSome, c.attachSome, c.detachSome, c.want, c.want, c.want, c.update, c.replace, c.judge,
			c.change, c.declare, c.delete, c.copy, c.reap, c.reap, c.endDID, c.work, c.work, c.element,
			c.claim, c.claim, c.claimState, c.verify, c.suspect,
		}
		for range rapid.IntRange(5, 60).Draw(t, "steps") {
			steps[rapid.IntRange(0, len(steps)-1).Draw(t, "step")]()
		}
		for range 3 {
			c.expire()
			c.carryOut(48 * time.Hour)
		}
	})
}

func (c *chaos) one(label string, n int) int { return rapid.IntRange(0, n-1).Draw(c.T, label) }
func (c *chaos) yes(label string) bool       { return rapid.Bool().Draw(c.T, label) }
func (c *chaos) of(label string, all ...string) string {
	return rapid.SampledFrom(all).Draw(c.T, label)
}
func (c *chaos) fileName() string   { return fmt.Sprint("f", c.one("file", 5)) }
func (c *chaos) collection() string { return c.of("collection", "d0", "d1", "d2", "c0", "c1", "c2") }

func (c *chaos) anyDID() string {
	if c.yes("a file") {
		return c.fileName()
	}
	return c.collection()
}
func (c *chaos) place() string { return c.of("rse", elements...) }
func (c *chaos) expression() string {
	return c.of("expression", "ONE", "TWO", "ONE|THREE", "*", `*\ONE`)
}

func (c *chaos) register() {
	_ = try(c.store, catalogue.AddReplicas, &command.AddReplicas{Rse: c.place(), Files: []*command.NewFile{
		{Scope: "s", Name: c.fileName(), Bytes: 10, Tombstone: int64(c.one("tombstone", 2)) * 7},
	}})
}

func (c *chaos) collect() {
	name := c.collection()
	kind := command.TypeDataset
	if name[0] == 'c' {
		kind = command.TypeContainer
	}
	_ = try(c.store, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: name, Type: uint32(kind)}}})
}

func (c *chaos) attachSome() {
	_ = try(c.store, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "s", Name: c.collection(), Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: c.anyDID()}}}},
	}})
}

func (c *chaos) detachSome() {
	_ = try(c.store, catalogue.DetachDIDs, &command.DetachDIDs{Scope: "s", Name: c.collection(), Children: []*command.DIDName{{Scope: "s", Name: c.anyDID()}}})
}

func (c *chaos) options() *command.RuleOptions {
	o := &command.RuleOptions{
		RseExpression: c.expression(), Copies: uint32(1 + c.one("copies", 2)), Account: c.of("account", "root", "root", "ann", "eve"),
		Grouping: uint32(rapid.SampledFrom([]command.RuleGrouping{command.GroupAll, command.GroupDataset, command.GroupNone}).Draw(c.T, "grouping")),
		Locked:   c.one("locked", 8) == 0, PurgeReplicas: c.yes("purge"), SplitContainer: c.one("split", 6) == 0, AskApproval: c.one("approval", 8) == 0,
	}
	switch c.one("when", 6) {
	case 0:
		o.Lifetime = of(int64(c.one("lifetime", 3)))
	case 1:
		o.DelayInjection = 1
	case 2:
		o.SourceExpression = "TWO"
	}
	return o
}

func (c *chaos) want() {
	id := c.id()
	if try(c.store, rule.Add, &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: c.anyDID()}}, Ids: id, Options: c.options()}) == nil {
		c.ids = append(c.ids, id)
	}
}

func (c *chaos) ruleID() []byte {
	if len(c.ids) == 0 {
		return c.id()
	}
	return c.ids[c.one("rule", len(c.ids))]
}

func (c *chaos) update() {
	u := &command.UpdateRule{Id: c.ruleID()}
	switch c.one("option", 11) {
	case 0, 1:
		u.Lifetime = of(int64(0))
	case 2:
		u.State = of(uint32(command.RuleSuspended))
	case 3:
		u.State, u.CancelRequests = of(uint32(command.RuleStuck)), true
	case 4:
		u.Boost = true
	case 5:
		u.Priority = of(uint32(4))
	case 6:
		u.Account = of(c.of("new account", "root", "ann"))
	case 7:
		u.Locked = of(c.yes("lock"))
	case 8:
		u.Child = c.ruleID()
	case 9:
		u.Child = []byte{}
	case 10:
		_ = try(c.store, rule.Delete, &command.DeleteRule{Id: u.Id})
		return
	}
	_ = try(c.store, rule.Update, u)
}

func (c *chaos) replace() {
	id := c.id()
	var err error
	if c.yes("move") {
		move := &command.MoveRule{Id: c.ruleID(), RseExpression: c.expression(), NewId: id}
		if c.yes("override") {
			move.Override, move.Overridden = c.options(), []string{c.of("what", "copies", "ask_approval", "delay_injection", "split_container", "account")}
		}
		err = try(c.store, rule.Move, move)
	} else {
		err = try(c.store, rule.Reduce, &command.ReduceRule{Id: c.ruleID(), Copies: 1, ExcludeExpression: c.of("without", "", "ONE"), NewId: id})
	}
	if err == nil {
		c.ids = append(c.ids, id)
	}
}

func (c *chaos) judge() {
	_ = try(c.store, rule.Judge, &command.JudgeRule{Id: c.ruleID(), Approve: c.yes("approve")})
}

func (c *chaos) change() {
	state := rapid.SampledFrom([]command.ReplicaState{
		command.StateAvailable, command.StateUnavailable, command.StateTemporarilyUnavailable, command.StateCopying, command.StateBad, command.StateBeingDeleted,
	}).Draw(c.T, "state")
	_ = try(c.store, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: c.place(), Files: []*command.ReplicaChange{{Scope: "s", Name: c.fileName(), State: uint32(state)}},
	})
}

func (c *chaos) declare() {
	_ = try(c.store, catalogue.DeclareBad, &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: "s", Name: c.fileName(), Rse: c.place()}}, Force: c.yes("force")})
}

func (c *chaos) delete() {
	_ = try(c.store, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: c.place(), Files: []*command.ReplicaName{{Scope: "s", Name: c.fileName()}}})
}

// leased runs a command that gives out jobs.
func leased[C any](c *chaos, run func(changes.Tx, kv.Stamp, C) ([]byte, error), message C) []*command.Job {
	jobs := &command.Leased{}
	done(c.store, func(tx changes.Tx, at kv.Stamp, m C) ([]byte, error) {
		answer, err := run(tx, at, m)
		require.NoError(c.T, err)
		return answer, proto.Unmarshal(answer, jobs)
	}, message)
	return jobs.Jobs
}

func (c *chaos) reports(jobs []*command.Job) (reports []*command.JobReport) {
	for range c.one("reports", 3) {
		if len(jobs) > 0 {
			reports = append(reports, &command.JobReport{
				Job: jobs[c.one("job", len(jobs))], Reason: "why", Outcome: uint32(rapid.SampledFrom([]command.JobOutcome{command.JobDone, command.JobDone, command.JobFailed, command.JobReturned}).Draw(c.T, "outcome")),
			})
		}
	}
	return reports
}

func (c *chaos) copy() {
	c.copies = append(c.copies, leased(c, job.LeaseCopies, &command.LeaseTransfers{Limit: 2, Seconds: 1})...)
	done(c.store, job.ReportCopies, &command.ReportTransfers{Reports: c.reports(c.copies)})
}

func (c *chaos) reap() {
	for _, job := range leased(c, job.LeaseDeletions, &command.LeaseDeletions{Limit: 2, Seconds: 1, Greedy: c.yes("greedy"), KeepsLastCopies: true}) {
		require.Empty(c.T, c.replica(job.Name, job.Rse).Locks)
		c.deletions = append(c.deletions, job)
	}
	done(c.store, job.ReportDeletions, &command.ReportDeletions{Reports: c.reports(c.deletions)})
}

func (c *chaos) endDID() {
	name := c.anyDID()
	if c.yes("resurrect") {
		_ = try(c.store, catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: []*command.DIDName{{Scope: "s", Name: name}}, Limit: 1})
		return
	}
	_ = try(c.store, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: map[string]string{"lifetime": "-1"}}}})
}

// work does some of what the leader does.
func (c *chaos) work() {
	c.now += int64(c.one("hours", 3)) * time.Hour.Microseconds()
	if c.yes("lifetimes") {
		done(c.store, catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: uint32(1 + c.one("limit", 3))})
		return
	}
	if c.yes("lose") {
		c.now += int64(c.one("days", 2)) * 24 * time.Hour.Microseconds()
		done(c.store, rule.LoseFiles, &command.LoseFiles{Limit: uint32(1 + c.one("limit", 3))})
		return
	}
	done(c.store, rule.CarryOut, &command.CarryOutRules{Limit: uint32(1 + c.one("limit", 3))})
}

// element deletes an RSE and adds it again, or says whether it can be written to.
func (c *chaos) element() {
	name := c.place()
	if c.yes("delete") && try(c.store, limit.DeleteRSE, &command.DeleteRSE{Name: name}) == nil {
		done(c.store, rse.Add, &command.AddRSE{Name: name, Uuid: slices.Concat([]byte{99}, c.id()[1:])})
		return
	}
	_ = try(c.store, rse.Update, &command.UpdateRSE{Name: name, Settings: &command.RSESettings{AvailabilityWrite: of(c.yes("writable"))}})
}
