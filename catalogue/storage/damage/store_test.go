package damage_test

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

const second, hour = 1_000_000, 3600 * 1_000_000

// store runs commands as the state machine does.
type store struct {
	t        *testing.T
	tx       *txtest.Tx
	revision uint64
	now      int64
	issuer   string
	// sharesTime is set while commands get the same log time, as those of one log entry do.
	sharesTime bool
}

// newStore returns a catalogue with the RSEs HERE and THERE, which both have the files.
func newStore(t *testing.T, files ...string) *store {
	t.Helper()
	s := &store{t: t, tx: txtest.New(), now: 1_000 * hour, issuer: "root"}
	done(s, catalogue.Genesis, &command.Genesis{
		ClusterId: txtest.UUID(1), RootIdentity: "ddmlab", RootPassword: "$argon2id$hash", KeyId: "key-1", KeySeed: make([]byte, 32),
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel,
	})
	done(s, account.AddScope, &command.AddScope{Name: "s", Account: "root"})
	done(s, account.Add, &command.AddAccount{Name: "joe", Type: "USER"})
	for i, name := range []string{"HERE", "THERE"} {
		paths := &command.RSESettings{Lfn2PfnAlgorithm: &[]string{"identity", "hash"}[i]}
		done(s, rse.Add, &command.AddRSE{Name: name, Uuid: txtest.UUID(byte(i + 1)), Settings: paths})
		s.register(name, files...)
	}
	return s
}

func (s *store) register(rse string, files ...string) {
	c := &command.AddReplicas{Rse: rse}
	for _, name := range files {
		c.Files = append(c.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 10})
	}
	done(s, catalogue.AddReplicas, c)
}

// inOneEntry runs the commands of do at one log time.
func (s *store) inOneEntry(do func()) {
	s.now += second
	s.sharesTime = true
	defer func() { s.sharesTime = false }()
	do()
}

func try[C any](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) ([]byte, error) {
	s.t.Helper()
	s.revision += 1_000_000
	if !s.sharesTime {
		s.now += second
	}
	at := kv.Stamp{Revision: s.revision, Time: s.now, Issuer: s.issuer}
	if _, first := any(c).(*command.Genesis); first {
		at.Issuer = ""
	}
	before := s.tx.Clone()
	answer, err := run(s.tx, at, txtest.WithRecords(c))
	if err != nil {
		txtest.Refused(s.t, before, at, command.CodeOf(err), run, c) // it has written nothing
		s.tx = before
	}
	require.NoError(s.t, invariants.Check(s.tx))
	return answer, err
}

func done[C any](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C) []byte {
	s.t.Helper()
	answer, err := try(s, run, c)
	require.NoError(s.t, err)
	return answer
}

func (s *store) replica(name, at string) did.Replica {
	s.t.Helper()
	d, err := did.Get(s.tx, "s", name)
	require.NoError(s.t, err)
	element, err := rse.Get(s.tx, at)
	require.NoError(s.t, err)
	i, found := d.Replica(element.ID)
	require.True(s.t, found)
	return d.Replicas[i]
}

// declare declares a replica at HERE, and returns the letter of the declaration.
func (s *store) declare(name string) (string, error) {
	s.t.Helper()
	answer, err := try(s, damage.Declare, &command.DeclareDamaged{Rse: "HERE", Scope: "s", Name: name, Reason: "9 bytes"})
	if err != nil {
		return "", err
	}
	var declared command.DeclaredDamaged
	require.NoError(s.t, proto.Unmarshal(answer, &declared))
	return string(rune(declared.State)), nil
}

// set sets an attribute of HERE.
func (s *store) set(key, value string) {
	s.t.Helper()
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "HERE", Key: key, Value: value})
}

// reports returns the reasons of the declarations about a replica at HERE.
func (s *store) reports(name string) (all []string) {
	s.t.Helper()
	element, err := rse.Get(s.tx, "HERE")
	require.NoError(s.t, err)
	for d, err := range did.Declarations(s.tx, kv.IDKey(kv.TableBadReplica, element.ID)) {
		require.NoError(s.t, err)
		if d.Ref.Name == name {
			all = append(all, string(rune(d.State))+" "+d.Reason)
		}
	}
	return all
}
