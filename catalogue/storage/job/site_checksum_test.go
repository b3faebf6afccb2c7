package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

const siteAdler32, siteMD5 = "0cc737eb", "0123456789abcdef0123456789abcdef"

func (s *store) checksums(name string) [2]string {
	s.t.Helper()
	d, err := did.Get(s.tx, "s", name)
	require.NoError(s.t, err)
	return [2]string{d.Adler32, d.MD5}
}

// A wrong checksum would make movers replace the sound replicas of all other sites.
func TestSiteMoverGivesNoChecksumToTheFileOfAnotherSite(t *testing.T) {
	s := newStore(t)
	files := []*command.NewFile{{Scope: "s", Name: "none", Bytes: 10}, {Scope: "s", Name: "some", Bytes: 10, Adler32: siteAdler32}}
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: files})
	s.now += day
	s.want("none", 3)
	s.want("some", 3)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "HERE", Files: []*command.NewFile{{Scope: "s", Name: "both", Bytes: 10}}})
	s.now += day
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: "THERE", Files: []*command.NewFile{{Scope: "s", Name: "both", Bytes: 10}}})
	read := func(element, name string) {
		done(s, damage.Verify, &command.VerifyReplicas{Rse: element, Files: []*command.ReadFile{
			{Scope: "s", Name: name, Bytes: 10, Adler32: siteAdler32, Md5: siteMD5},
		}})
	}

	s.actAsMoverOf("THERE")
	for _, j := range s.lease(10) {
		done(s, job.ReportCopies, &command.ReportTransfers{Reports: []*command.JobReport{
			{Job: j, Outcome: uint32(command.JobDone), Source: "HERE", Adler32: siteAdler32, Md5: siteMD5},
		}})
	}
	require.Zero(t, s.checksums("none"), "only the mover itself says what it has read at HERE")
	require.Equal(t, command.StateAvailable, s.replica("none", "THERE").State)
	read("THERE", "some")
	require.Equal(t, [2]string{siteAdler32, ""}, s.checksums("some"))
	require.NotZero(t, s.replica("some", "THERE").Verified)
	read("THERE", "both")
	require.Zero(t, s.checksums("both"))
	require.Zero(t, s.replica("both", "THERE").Verified, "a size proves nothing")

	s.issuer = "root"
	s.actAsMoverOf("HERE")
	read("HERE", "both")
	require.Equal(t, [2]string{siteAdler32, siteMD5}, s.checksums("both"))
}
