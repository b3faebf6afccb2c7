package rule_test

import (
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// store runs commands as the state machine does: rules follow each.
type store struct {
	t        rapid.TB
	tx       *txtest.Tx
	revision uint64
	now      int64
	ids      byte
	loose    bool // turns may be missing, or left over
	// sharesTime is set while commands get the same log time, as those of one log entry do.
	sharesTime bool
}

// newStore returns a catalogue with the scope s and the RSEs ONE, TWO and THREE, where root may keep
// anything.
func newStore(t rapid.TB) *store {
	t.Helper()
	return newStoreAt(t, kv.NewestFeatureLevel)
}

// newStoreAt does the same with the rules of a feature level.
func newStoreAt(t rapid.TB, level uint64) *store {
	t.Helper()
	s := &store{t: t, tx: txtest.New(), now: 1_000_000}
	done(s, catalogue.Genesis, &command.Genesis{
		ClusterId: txtest.UUID(1), RootIdentity: "ddmlab", RootPassword: "$argon2id$hash", KeyId: "key-1", KeySeed: make([]byte, 32), Schema: kv.SchemaVersion, Features: uint32(level),
	})
	done(s, account.AddScope, &command.AddScope{Name: "s", Account: "root"})
	done(s, account.SetAttribute, &command.SetAccountAttribute{Account: "root", Key: "admin", Value: "true"})
	for i, name := range []string{"ONE", "TWO", "THREE"} {
		done(s, rse.Add, &command.AddRSE{Name: name, Uuid: txtest.UUID(byte(i + 1))})
	}
	return s
}

// try runs a command as root with the next revision and time, and lets rules follow it.
func try[C any](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) error {
	s.t.Helper()
	return tryAs(s, "root", run, c)
}

// tryAs does the same as an account.
func tryAs[C any](s *store, issuer string, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) error {
	s.t.Helper()
	s.revision += 1_000_000
	if !s.sharesTime {
		s.now += 1000
	}
	at := kv.Stamp{Revision: s.revision, Time: s.now, Issuer: issuer}
	switch any(c).(type) {
	case *command.Genesis, *command.CarryOutRules, *command.ExpireDIDs, *command.LoseFiles, *command.RaiseFeatures, *command.ExpireUnavailable:
		at.Issuer = ""
	}
	before := s.tx.Clone()
	_, err := run(s.tx, at, txtest.WithRecords(c))
	if err == nil {
		err = rule.Follow(s.tx, at)
		if command.CodeOf(err) != command.CodeTooManyItems { // the share of an account
			require.NoError(s.t, err)
		}
	}
	if err != nil {
		s.tx = before
	}
	require.NoError(s.t, invariants.Check(s.tx))
	if u, ok := any(c).(*command.UpdateRule); ok && u.Account != nil {
		s.loose = true
	}
	s.checkTurns()
	return err
}

func done[C any](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) {
	s.t.Helper()
	require.NoError(s.t, try(s, run, c))
}

func (s *store) files(element string, names ...string) {
	s.t.Helper()
	var files []*command.NewFile
	for _, name := range names {
		files = append(files, &command.NewFile{Scope: "s", Name: name, Bytes: 10})
	}
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: element, Files: files})
}

func (s *store) dataset(name string, files ...string) {
	s.t.Helper()
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: name, Type: uint32(command.TypeDataset)}}})
	s.attach(name, files...)
}

func (s *store) attach(parent string, children ...string) {
	s.t.Helper()
	a := &command.Attachment{Scope: "s", Name: parent}
	for _, child := range children {
		a.Children = append(a.Children, &command.Child{File: &command.NewFile{Scope: "s", Name: child}})
	}
	if len(children) > 0 {
		done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{a}})
	}
}

func (s *store) container(name string, children ...string) {
	s.t.Helper()
	done(s, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: name, Type: uint32(command.TypeContainer)}}})
	s.attach(name, children...)
}

func (s *store) add(name, expression string, copies uint32) (*rule.Rule, error) {
	s.t.Helper()
	return s.addWith(name, &command.RuleOptions{RseExpression: expression, Copies: copies})
}

func (s *store) addWith(name string, o *command.RuleOptions) (*rule.Rule, error) {
	s.t.Helper()
	id := s.id()
	err := try(s, rule.Add, &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: id, Options: o})
	if err != nil {
		return nil, err
	}
	return s.find(id), nil
}

// must makes a rule that nothing refuses.
func (s *store) must(name string, o *command.RuleOptions) *rule.Rule {
	s.t.Helper()
	o.Copies = max(o.Copies, 1)
	r, err := s.addWith(name, o)
	require.NoError(s.t, err)
	return r
}

// at returns options for one copy.
func at(expression string) *command.RuleOptions {
	return &command.RuleOptions{RseExpression: expression, Copies: 1}
}

// id returns a new id of a rule.
func (s *store) id() []byte {
	s.ids++
	return txtest.UUID(s.ids)
}

func (s *store) find(id []byte) *rule.Rule {
	s.t.Helper()
	r, found, err := rule.FindID(s.tx, [16]byte(id))
	require.NoError(s.t, err)
	require.True(s.t, found)
	return r
}

// gone asserts that a rule does not exist any more.
func (s *store) gone(r *rule.Rule) {
	s.t.Helper()
	_, found, err := rule.Load(s.tx, r.Number)
	require.NoError(s.t, err)
	require.False(s.t, found)
}

// carryOut lets time pass and does what the leader does until nothing is due.
func (s *store) carryOut(passed time.Duration) {
	s.t.Helper()
	s.now += passed.Microseconds()
	for range 100 {
		lost, err := catalogue.FilesToLose(s.tx, s.now, 1)
		require.NoError(s.t, err)
		if len(lost) > 0 {
			done(s, rule.LoseFiles, &command.LoseFiles{Limit: 2})
		}
		next, found, err := catalogue.NextExpiry(s.tx)
		require.NoError(s.t, err)
		if found && next <= s.now {
			done(s, rule.EndTemporary, &command.ExpireUnavailable{Limit: 2})
		}
		due, err := rule.Due(s.tx, s.now)
		require.NoError(s.t, err)
		if !due && len(lost) == 0 && (!found || next > s.now) {
			return
		}
		done(s, rule.CarryOut, &command.CarryOutRules{Limit: 10})
	}
	s.t.Fatal("there is always more to do")
}

func (s *store) setState(element, name string, state command.ReplicaState) {
	s.t.Helper()
	done(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: element, Files: []*command.ReplicaChange{
		{Scope: "s", Name: name, State: uint32(state)},
	}})
}

// replica returns the replica of a file at ONE, TWO or THREE.
func (s *store) replica(name, element string) *did.Replica {
	s.t.Helper()
	r, err := rse.Get(s.tx, element)
	require.NoError(s.t, err)
	d := s.file(name)
	i, found := d.Replica(r.ID)
	require.True(s.t, found)
	return &d.Replicas[i]
}

// request returns the request for a copy, or nil if there is none.
func (s *store) request(name, element string) *transfer.Request {
	s.t.Helper()
	r, err := rse.Get(s.tx, element)
	require.NoError(s.t, err)
	ref, _, err := did.Find(s.tx, "s", name)
	require.NoError(s.t, err)
	request, _, err := transfer.Load(s.tx, ref, r.ID)
	require.NoError(s.t, err)
	return request
}

func (s *store) reload(r *rule.Rule) *rule.Rule {
	s.t.Helper()
	now, found, err := rule.Load(s.tx, r.Number)
	require.NoError(s.t, err)
	require.True(s.t, found)
	return now
}

func (s *store) file(name string) *did.DID {
	s.t.Helper()
	d, err := did.Get(s.tx, "s", name)
	require.NoError(s.t, err)
	return d
}

func (s *store) closeDID(name string) {
	s.t.Helper()
	done(s, catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: name})
}
