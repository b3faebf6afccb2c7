package rule_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// reap deletes replicas from the catalogue, as a mover does that has deleted them.
func (s *store) reap(element string, names ...string) {
	s.t.Helper()
	c := &command.DeleteReplicas{Rse: element}
	for _, name := range names {
		c.Files = append(c.Files, &command.ReplicaName{Scope: "s", Name: name})
	}
	done(s, catalogue.DeleteReplicas, c)
	s.expire()
}

// lostStore returns a dataset d of the files a and b, of which a is lost and has no replica left.
func lostStore(t *testing.T) *store {
	t.Helper()
	s := newStore(t)
	s.files("ONE", "a", "b")
	s.dataset("d", "a", "b")
	s.meta("a", map[string]string{"own": "7"})
	s.bad("a", "ONE")
	s.carryOut(day)
	s.reap("ONE", "a")
	return s
}

func TestALostFileKeepsItsName(t *testing.T) {
	for name, reapAt := range map[string]int{"after the grace time": 1, "while it waits": 0} {
		t.Run(name, func(t *testing.T) {
			s := newStore(t)
			s.files("ONE", "a", "b")
			s.meta("a", map[string]string{"own": "7"})
			for _, dataset := range []string{"d", "e", "f", "g"} {
				s.dataset(dataset, "a", "b")
			}
			s.bad("a", "ONE")
			if reapAt > 0 {
				s.carryOut(day)
			}
			s.reap("ONE", "a")

			d := s.file("a")
			require.True(t, d.Lost)
			require.Empty(t, d.Replicas)
			require.EqualValues(t, 10, d.Bytes)
			require.Equal(t, uint64(1), s.file("d").Length)
			require.Equal(t, uint64(1), s.file("g").Length)
			ref, _, err := did.Find(s.tx, "s", "a")
			require.NoError(t, err)
			meta, err := did.LoadMetadata(s.tx, ref, d)
			require.NoError(t, err)
			_, found := did.FindMetadata(meta, "own")
			require.True(t, found)
		})
	}
}

func TestOnlyTheLostFileGetsItsNameBack(t *testing.T) {
	s := lostStore(t)
	register := func(bytes uint64) error {
		return try(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "TWO", Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: bytes}}})
	}
	require.Equal(t, command.CodeFileMismatch, command.CodeOf(register(11)))
	taken := &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "a", Type: uint32(command.TypeDataset)}}}
	require.Equal(t, command.CodeDIDExists, command.CodeOf(try(s, catalogue.AddDIDs, taken)))
	require.True(t, s.file("a").Lost)

	require.NoError(t, register(10))
	require.False(t, s.file("a").Lost)
	s.attach("d", "a")
	s.must("a", at("TWO"))
}

// An upload registers the replica first, and it is good only when the data is there.
func TestAnUploadThatFailsLeavesAFileLost(t *testing.T) {
	s := lostStore(t)
	s.register("TWO", "a", command.StateCopying)
	require.True(t, s.file("a").Lost)
	s.reap("TWO", "a")
	require.True(t, s.file("a").Lost)
	s.register("TWO", "a", command.StateCopying)
	s.setState("TWO", "a", command.StateAvailable)
	require.False(t, s.file("a").Lost)
}

func TestALostFileIsAttachedWithItsNewCopy(t *testing.T) {
	s := lostStore(t)
	attach := func(element string) error {
		return try(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
			{Scope: "s", Name: "d", Rse: element, Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: "a"}}}},
		}})
	}
	require.Equal(t, command.CodeUnsupportedOperation, command.CodeOf(attach("")))
	require.NoError(t, attach("TWO"))
	require.False(t, s.file("a").Lost)
	require.Equal(t, uint64(2), s.file("d").Length)
}

// The rules of a lost file last, and protect what comes back. One of its copies may still be on its way out.
func TestRulesProtectALostFileAgain(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	s.files("TWO", "a")
	one, two := s.must("a", at("ONE")), s.must("a", at("TWO"))
	s.bad("a", "ONE")
	s.bad("a", "TWO")
	s.carryOut(day)
	require.Len(t, s.leaseDeletions(false), 2)
	s.now += day.Microseconds() // the mover's lease is over
	s.setState("ONE", "a", command.StateAvailable)
	require.Equal(t, uint64(1), s.reload(one).OK)
	require.Equal(t, command.RuleStuck, s.reload(two).State, "the replica is being deleted")
	require.Equal(t, command.CodeReplicaLocked, command.CodeOf(try(s, catalogue.DeleteReplicas, &command.DeleteReplicas{
		Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "a"}},
	})))
}

// The end of its lifetime removes the name of a lost file for good.
func TestANameOfLostDataIsGivenUp(t *testing.T) {
	s := lostStore(t)
	s.meta("a", map[string]string{"lifetime": "-1"})
	s.expire()
	require.False(t, s.exists("a"))
	s.files("TWO", "a")
	require.False(t, s.file("a").Lost)
}

// A lost archive keeps the names of what it contains, which is there again with the archive.
func TestALostArchiveKeepsItsContents(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "x.zip")
	done(s, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "s", Name: "x.zip", Children: []*command.Child{{HasBytes: true, File: &command.NewFile{Scope: "s", Name: "packed", Bytes: 3}}}},
	}})
	s.bad("x.zip", "ONE")
	s.carryOut(day)
	s.reap("ONE", "x.zip")
	require.True(t, s.file("packed").Constituent)
	s.meta("x.zip", map[string]string{"lifetime": "-1"})
	s.expire()
	require.False(t, s.exists("x.zip"))
	require.False(t, s.exists("packed"))
}

// Before kv.Level9, the name of a lost file was free once its last replica was deleted.
func TestANameWasFreeAfterALoss(t *testing.T) {
	s := newStoreAt(t, kv.Level8)
	s.files("ONE", "a")
	s.must("a", at("ONE"))
	s.bad("a", "ONE")
	require.True(t, s.file("a").Lost)
	s.reap("ONE", "a")
	require.False(t, s.exists("a"))
}
