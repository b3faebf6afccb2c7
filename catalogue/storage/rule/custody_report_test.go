package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

func TestWhichReportsMakeACopySuspect(t *testing.T) {
	const finding = command.ReasonVerify + "the storage has no such file"
	for _, c := range []struct {
		level          uint64
		issuer, reason string
		now, later     did.Verdict
	}{
		{kv.Level10, "joe", "odd", did.Suspect, did.Good},
		{kv.Level10, "root", finding, did.Suspect, did.Good},
		{kv.Level11, "joe", finding, did.Good, did.Good},
		{kv.Level11, "root", "odd", did.Suspect, did.Good},
		{kv.Level11, "root", finding, did.Suspect, did.Suspect},
	} {
		s := newCustody(t, c.level)
		ref, _, err := did.Find(s.tx, "s", "f")
		require.NoError(t, err)
		verdictAfter := func(wait time.Duration) did.Verdict {
			kv.PutClock(s.tx, 1, s.now+wait.Microseconds())
			file, err := did.MustLoad(s.tx, ref)
			require.NoError(t, err)
			verdict, err := did.VerdictOn(s.tx, ref, &file.Replicas[0])
			require.NoError(t, err)
			return verdict
		}
		for range 101 { // more than a deletion examines
			require.NoError(t, tryAs(s, c.issuer, catalogue.DeclareSuspicious, &command.DeclareSuspicious{
				Reason: c.reason, Replicas: []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: "ONE"}},
			}))
		}
		require.Equal(t, c.now, verdictAfter(0), "%+v", c)
		require.Equal(t, c.later, verdictAfter(6*24*time.Hour), "%+v", c)
	}
}
