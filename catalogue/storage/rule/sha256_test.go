package rule_test

import (
	"strconv"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/replaytest"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
)

const someSHA256 = "e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855"

// newOnlySHA256 returns the catalogue of newCustody, with a file g at ONE that has only a SHA-256.
func newOnlySHA256(t *testing.T) *store {
	t.Helper()
	s := newCustody(t, kv.Level13)
	s.says("root", "ONE", &command.NewFile{Scope: "s", Name: "g", Bytes: 10, Sha256: someSHA256})
	return s
}

// verifies reports that a mover has read a file of 10 bytes, and returns whether that counts.
func (s *store) verifies(element, name string, f *command.ReadFile) bool {
	s.t.Helper()
	f.Scope, f.Name, f.Bytes = "s", name, 10
	return len(answered(s, damage.Verify, &command.VerifyReplicas{Rse: element, Files: []*command.ReadFile{f}}, &command.NotVerified{}).Items) == 0
}

func (s *store) leaseFor(checksSHA256 bool) []*command.Job {
	s.t.Helper()
	c := &command.LeaseTransfers{Mover: &command.Mover{Schemes: []string{"davs"}, Sha256: checksSHA256}}
	return answered(s, job.LeaseCopies, c, &command.Leased{}).Jobs
}

func TestOnlyItsSHA256VerifiesAFile(t *testing.T) {
	s := newOnlySHA256(t)
	require.False(t, s.verifies("ONE", "g", &command.ReadFile{Adler32: adler, Md5: md5, Compared: true}))
	require.False(t, s.verifies("ONE", "g", &command.ReadFile{Adler32: adler, Sha256: strings.Repeat("0", 64)}))
	require.True(t, s.file("g").HasOnlySHA256())
	require.Zero(t, s.replica("g", "ONE").Verified)

	s.says("joe", scratch, &command.NewFile{Scope: "s", Name: "g", Bytes: 10})
	require.True(t, s.verifies(scratch, "g", &command.ReadFile{Sha256: someSHA256}))
	require.False(t, s.replica("g", scratch).Adopted, "a SHA-256 cannot be forged")

	require.True(t, s.verifies("ONE", "g", &command.ReadFile{Adler32: adler, Md5: md5, Sha256: someSHA256}))
	require.Equal(t, adler+md5, s.file("g").Adler32+s.file("g").MD5)
}

func TestWhoAddsAndDropsASHA256(t *testing.T) {
	s, f := newCustody(t, kv.Level13), fileF('A')
	require.True(t, s.verifies("ONE", "f", &command.ReadFile{Adler32: adler, Sha256: someSHA256}))
	f.Sha256 = someSHA256
	s.says("joe", scratch, f)
	require.Empty(t, s.file("f").SHA256, "neither a mover nor a stranger adds one")
	s.says("ann", scratch, f)
	require.Equal(t, someSHA256, s.file("f").SHA256)

	require.True(t, s.verifies("ONE", "f", &command.ReadFile{Adler32: adler, Md5: md5}))
	require.Empty(t, s.file("f").MD5, "the mover has not compared the SHA-256")

	set := func(key, value string) {
		done(s, catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{
			{Scope: "s", Name: "f", Set: map[string]string{key: strconv.Quote(value)}},
		}})
		replaytest.Require(t, s.tx)
	}
	set("sha256", "the user's own")
	set("adler32", adler)
	require.Equal(t, someSHA256, s.file("f").SHA256)
	set("adler32", "0000abcd")
	require.Empty(t, s.file("f").SHA256)
}

func TestCopyOfAFileWithOnlyASHA256(t *testing.T) {
	for sum, want := range map[string]command.ReplicaState{
		someSHA256: command.StateAvailable, "": command.StateCopying, strings.Repeat("0", 64): command.StateCopying,
	} {
		s := newOnlySHA256(t)
		s.must("g", at("TWO"))
		require.Empty(t, s.leaseFor(false))
		obstacles, err := transfer.NewObstacles(s.tx)
		require.NoError(t, err)
		route, err := s.request("g", "TWO").Route(s.tx, s.file("g"), &command.Job{Scope: "s", Name: "g"})
		require.NoError(t, err)
		require.Contains(t, obstacles.Of(route), "only a SHA-256")

		jobs := s.leaseFor(true)
		require.Len(t, jobs, 1)
		done(s, job.ReportCopies, &command.ReportTransfers{Reports: []*command.JobReport{
			{Job: jobs[0], Outcome: uint32(command.JobDone), Source: "ONE", Adler32: adler, Sha256: sum},
		}})
		require.Equal(t, want, s.replica("g", "TWO").State)
		require.Equal(t, want != command.StateAvailable, s.file("g").HasOnlySHA256())
	}
}

func TestEveryMoverCopiesAFileWithAnotherChecksum(t *testing.T) {
	s, f := newCustody(t, kv.Level13), fileF('A')
	f.Sha256 = someSHA256
	s.says("root", "ONE", f)
	s.ruleOf("ann", "TWO", false)
	s.copies(&command.JobReport{Source: "ONE", Adler32: adler})
	require.Equal(t, command.StateAvailable, s.replica("f", "TWO").State)
}

func TestLostFileReturnsOnlyWithItsSHA256(t *testing.T) {
	s := newOnlySHA256(t)
	done(s, catalogue.DeclareBad, &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "g", Rse: "ONE"}}})
	require.ErrorContains(t, s.trySaying("root", "TWO", &command.NewFile{Scope: "s", Name: "g", Bytes: 10, Adler32: adler}), "give its sha256")
	s.says("root", "TWO", &command.NewFile{Scope: "s", Name: "g", Bytes: 10, Sha256: someSHA256})
}
