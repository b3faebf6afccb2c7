package catalogue_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/replaytest"
	"github.com/dapple-catalogue/dapple/command"
)

// TestRandomCommandsWhileDIDsEnd runs commands between the steps in which collections are removed
// and restored. Each command may be refused. The catalogue must be sound after each, the feed must
// describe its state, and the work must finish.
func TestRandomCommandsWhileDIDsEnd(t *testing.T) {
	files, datasets, containers := []string{"f0", "f1", "f2", "f3"}, []string{"d0", "d1"}, []string{"c0", "c1", "c2"}
	collections := slices.Concat(datasets, containers)
	rapid.Check(t, func(t *rapid.T) {
		s := newDIDStore(t)
		s.revision += 1_000_000
		s.index(1)
		s.files(files...)
		s.collections(command.TypeDataset, datasets...)
		s.collections(command.TypeContainer, containers...)
		for _, d := range datasets {
			s.attach(d, files...)
			s.attach("c0", d)
			s.attach("c1", d)
		}
		s.attach("c2", "c0")
		s.unchecked = true
		one := func(from []string) string { return rapid.SampledFrom(from).Draw(t, "name") }
		step := func() uint32 { return rapid.Uint32Range(1, 3).Draw(t, "limit") }
		try := func(err error) { _ = err } // refusals are allowed, but one that has written fails the test
		actions := map[string]func(*rapid.T){
			"": func(t *rapid.T) {
				require.NoError(t, invariants.Check(s.tx))
			},
			"lifetime": func(*rapid.T) {
				try(didTry(s, "root", catalogue.SetMetadata, lifetimeOf(one(slices.Concat(collections, files)), one([]string{"-1", "-1", "3", "null"}))))
			},
			"expire":  func(*rapid.T) { s.expire(step()) },
			"expire2": func(*rapid.T) { s.expire(step()) },
			"expire named": func(*rapid.T) {
				s.expire(step(), one(collections))
			},
			"resurrect": func(*rapid.T) {
				try(didTry(s, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: step(), Dids: namesOf(one(collections))}))
			},
			"attach": func(*rapid.T) {
				if parent := one(collections); slices.Contains(datasets, parent) {
					try(didTry(s, "root", catalogue.AttachDIDs, attachTo(parent, one(files))))
				} else {
					try(didTry(s, "root", catalogue.AttachDIDs, attachTo(parent, one(collections))))
				}
			},
			"detach": func(*rapid.T) {
				try(didTry(s, "root", catalogue.DetachDIDs, detachFrom(one(collections), one(slices.Concat(collections, files)))))
			},
			"make": func(*rapid.T) {
				try(didTry(s, "root", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
					{Scope: "s", Name: one(collections), Type: uint32(rapid.SampledFrom([]command.DIDType{command.TypeDataset, command.TypeContainer}).Draw(t, "type"))},
				}}))
			},
			"events": func(*rapid.T) {
				try(didTry(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{
					{Scope: "s", Name: one(files), Set: map[string]string{did.MetaEvents: one([]string{"3", "8"})}},
				}}))
			},
			"close": func(*rapid.T) {
				try(didTry(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: one(collections), Open: rapid.Bool().Draw(t, "open")}))
			},
			"delete": func(*rapid.T) {
				try(didTry(s, "root", catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: one(files)}}}))
			},
			"register": func(*rapid.T) {
				name := one(slices.Concat(files, collections))
				try(didTry(s, "root", catalogue.AddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{
					{Scope: "s", Name: name, Bytes: rapid.Uint64Range(10, 11).Draw(t, "bytes"), Meta: map[string]string{"lifetime": "2"}},
				}}))
			},
			"forget": func(*rapid.T) {
				s.revision += rapid.SampledFrom([]uint64{1, 1_000_000}).Draw(t, "later")
				try(didTry(s, "", catalogue.ForgetExpired, &command.ForgetExpired{Limit: step()}))
			},
		}
		t.Repeat(actions)
		left := 1000
		for ; s.work().Expire && left > 0; left-- {
			s.expire(2)
		}
		require.NotZero(t, left, "the work ends")
		require.NoError(t, invariants.Check(s.tx))
		replaytest.Require(t, s.tx)
	})
}

// endModelled removes a collection with as many commands as it takes.
func (s *didStore) endModelled(name string, limit uint32) error {
	if d, err := did.Get(s.tx, "s", name); err == nil && d.Type == command.TypeFile {
		return command.Errorf(command.CodeUnsupportedOperation, "%s is a file", name)
	}
	if err := didTry(s, "root", catalogue.SetMetadata, lifetimeOf(name, "-1")); err != nil {
		return err
	}
	for {
		if _, err := did.Get(s.tx, "s", name); err != nil {
			return s.finishWork(limit)
		}
		if err := didTry(s, "", catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: limit, Dids: namesOf(name)}); err != nil {
			return err
		}
	}
}

// finishWork runs ExpireDIDs until nothing is left to do. The catalogue must be sound after each
// command.
func (s *didStore) finishWork(limit uint32) error {
	for {
		if err := invariants.Check(s.tx); err != nil {
			return err
		}
		hiding, err := did.FindHidden(s.tx)
		if err != nil || !hiding.Any {
			return err
		}
		if err := didTry(s, "", catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: limit}); err != nil {
			return err
		}
	}
}

// forgetAll forgets all expired collections.
func (s *didStore) forgetAll(limit uint32) error {
	window := func(value string) *command.SetSetting {
		return &command.SetSetting{Setting: &command.Setting{Name: catalogue.SettingResurrectWindow, Value: value}}
	}
	if err := didTry(s, "root", catalogue.SetSetting, window("0s")); err != nil {
		return err
	}
	for {
		left := 0
		err := s.tx.Scan([]byte{kv.TableEnded}, []byte{kv.TableEnded + 1}, func(_, _ []byte) (bool, error) { left++; return true, nil })
		if err != nil || left == 0 {
			return errors.Join(err, didTry(s, "root", catalogue.SetSetting, window("")))
		}
		if err := didTry(s, "", catalogue.ForgetExpired, &command.ForgetExpired{Limit: limit}); err != nil {
			return err
		}
	}
}
