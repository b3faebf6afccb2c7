package job_test

import (
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

const second = 1_000_000

// store runs commands as the state machine does: rules follow each.
type store struct {
	t        rapid.TB
	tx       *txtest.Tx
	revision uint64
	now      int64
	issuer   string
	ids      byte
	// sharesTime is set while commands get the same log time, as those of one log entry do.
	sharesTime bool
}

// newStore returns a catalogue with the scope s, the RSEs HERE and THERE, and files at HERE.
func newStore(t rapid.TB, files ...string) *store {
	s := &store{t: t, tx: txtest.New(), now: 1_000 * second, issuer: "root"}
	done(s, catalogue.Genesis, &command.Genesis{
		ClusterId: txtest.UUID(1), RootIdentity: "ddmlab", RootPassword: "$argon2id$hash", KeyId: "key-1", KeySeed: make([]byte, 32),
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel,
	})
	done(s, account.AddScope, &command.AddScope{Name: "s", Account: "root"})
	done(s, account.Add, &command.AddAccount{Name: "joe", Type: "USER"})
	done(s, account.SetAttribute, &command.SetAccountAttribute{Account: "root", Key: "admin", Value: "true"})
	for i, name := range []string{"HERE", "THERE"} {
		done(s, rse.Add, &command.AddRSE{Name: name, Uuid: txtest.UUID(byte(i + 1))})
	}
	registered := &command.AddReplicas{Rse: "HERE"}
	for _, name := range files {
		registered.Files = append(registered.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 10})
	}
	done(s, catalogue.AddReplicas, registered)
	return s
}

// try runs a command with the next revision and time, and lets rules follow it.
func try[C any](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) ([]byte, error) {
	s.t.Helper()
	s.revision += 1_000_000
	if !s.sharesTime {
		s.now++
	}
	at := kv.Stamp{Revision: s.revision, Time: s.now, Issuer: s.issuer}
	switch any(c).(type) {
	case *command.Genesis, *command.CarryOutRules:
		at.Issuer = ""
	}
	before := s.tx.Clone()
	answer, err := run(s.tx, at, txtest.WithRecords(c))
	if err == nil {
		require.NoError(s.t, rule.Follow(s.tx, at))
	} else {
		s.tx = before
	}
	require.NoError(s.t, invariants.Check(s.tx))
	return answer, err
}

// inOneEntry runs the commands of do at one log time.
func (s *store) inOneEntry(do func()) {
	s.now++
	s.sharesTime = true
	defer func() { s.sharesTime = false }()
	do()
}

func done[C any](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) []byte {
	s.t.Helper()
	answer, err := try(s, run, c)
	require.NoError(s.t, err)
	return answer
}

// want makes a rule for a copy of a file at THERE.
func (s *store) want(name string, priority uint32) *rule.Rule {
	s.t.Helper()
	s.ids++
	done(s, rule.Add, &command.AddRules{
		Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: txtest.UUID(s.ids),
		Options: &command.RuleOptions{RseExpression: "THERE", Copies: 1, Priority: priority},
	})
	return s.rule(s.ids)
}

func (s *store) rule(id byte) *rule.Rule {
	s.t.Helper()
	r, found, err := rule.FindID(s.tx, [16]byte(txtest.UUID(id)))
	require.NoError(s.t, err)
	require.True(s.t, found)
	return r
}

func (s *store) replica(name, element string) *did.Replica {
	s.t.Helper()
	d, err := did.Get(s.tx, "s", name)
	require.NoError(s.t, err)
	e, err := rse.Get(s.tx, element)
	require.NoError(s.t, err)
	i, found := d.Replica(e.ID)
	if !found {
		return nil
	}
	return &d.Replicas[i]
}

func (s *store) lease(limit uint32) []*command.Job {
	s.t.Helper()
	return s.jobs(done(s, job.LeaseCopies, &command.LeaseTransfers{Limit: limit, Seconds: 60}))
}

func (s *store) jobs(answer []byte) []*command.Job {
	s.t.Helper()
	var leased command.Leased
	require.NoError(s.t, proto.Unmarshal(answer, &leased))
	return leased.Jobs
}

func (s *store) report(outcome command.JobOutcome, jobs ...*command.Job) {
	s.t.Helper()
	c := &command.ReportTransfers{}
	for _, job := range jobs {
		c.Reports = append(c.Reports, &command.JobReport{Job: job, Outcome: uint32(outcome), Reason: "disk\nfull"})
	}
	done(s, job.ReportCopies, c)
}

func names(jobs []*command.Job) (all []string) {
	for _, job := range jobs {
		all = append(all, job.Name)
	}
	return all
}
