package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	scratch, chosen       = "A_SCRATCHDISK", "N_SCRATCHDISK"
	adler, md5            = "0cc737eb", "0123456789abcdef0123456789abcdef"
	otherMD5              = "ffffffffffffffffffffffffffffffff"
	storageHost, chosenAt = "davs://store.example:443", storageHost + "/site"
)

// newCustody returns a catalogue in which ann owns the scope s and its file f, which root has registered at ONE. joe
// owns the scope j. Every account may register at scratch, and at chosen, where clients choose the paths.
func newCustody(t *testing.T, level uint64) *store {
	t.Helper()
	s := newStoreAt(t, level)
	done(s, rse.Add, &command.AddRSE{Name: scratch, Uuid: []byte("scratch.........")})
	done(s, rse.Add, &command.AddRSE{Name: chosen, Uuid: []byte("chosen.........."), Settings: &command.RSESettings{Deterministic: of(false)}})
	s.serve(chosen, "/site")
	for _, element := range []string{"ONE", "TWO", scratch} {
		s.serve(element, "/"+element)
	}
	for _, name := range []string{"ann", "joe", "eve"} {
		done(s, account.Add, &command.AddAccount{Name: name, Type: "USER"})
		for _, element := range []string{"ONE", "TWO", scratch, chosen} {
			done(s, limit.Set, &command.SetAccountLimit{Account: name, Rse: element, Bytes: 1000})
		}
	}
	done(s, account.SetScopeOwner, &command.SetScopeOwner{Name: "s", Account: "ann"})
	done(s, account.AddScope, &command.AddScope{Name: "j", Account: "joe"})
	s.says("root", "ONE", fileF('A'))
	return s
}

func (s *store) serve(element, prefix string) {
	s.t.Helper()
	done(s, rse.AddProtocol, &command.AddProtocol{Rse: element, Protocol: &command.ProtocolSettings{
		Scheme: of("davs"), Hostname: of("store.example"), Port: of(int32(443)), Prefix: &prefix, Impl: of("rucio.rse.protocols.gfal.Default"),
		Wan: &command.ProtocolPriorities{Read: of(int32(1)), Write: of(int32(1)), Delete: of(int32(1))},
	}})
}

func (s *store) permit(action, who string) {
	s.t.Helper()
	done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: account.SettingPermission + action, Value: who}})
}

func fileF(state byte) *command.NewFile {
	return &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Adler32: adler, State: uint32(state)}
}

func (s *store) trySaying(issuer, element string, files ...*command.NewFile) error {
	s.t.Helper()
	return tryAs(s, issuer, catalogue.AddReplicas, &command.AddReplicas{Rse: element, Files: files})
}

// says registers replicas as an account.
func (s *store) says(issuer, element string, files ...*command.NewFile) {
	s.t.Helper()
	require.NoError(s.t, s.trySaying(issuer, element, files...))
}

// completes sets the replica of f to AVAILABLE as an account.
func (s *store) completes(issuer, element string) {
	s.t.Helper()
	require.NoError(s.t, tryAs(s, issuer, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{
		Rse: element, Files: []*command.ReplicaChange{{Scope: "s", Name: "f", State: 'A'}},
	}))
}

// ruleOf makes a rule of an account for f.
func (s *store) ruleOf(holder, expression string, purge bool) *rule.Rule {
	s.t.Helper()
	return s.must("f", &command.RuleOptions{Account: holder, RseExpression: expression, PurgeReplicas: purge})
}

func (s *store) expireRule(r *rule.Rule) {
	s.t.Helper()
	done(s, rule.Update, &command.UpdateRule{Id: r.ID[:], Lifetime: of(int64(0))})
	s.carryOut(time.Second)
	s.gone(r)
}

// answered runs a command as root, and decodes its answer.
func answered[C any, A proto.Message](s *store, run func(changes.Tx, kv.Stamp, C) ([]byte, error), c C, answer A) A {
	s.t.Helper()
	done(s, func(tx changes.Tx, at kv.Stamp, c C) ([]byte, error) {
		payload, err := run(tx, at, txtest.WithRecords(c))
		require.NoError(s.t, err)
		return nil, proto.Unmarshal(payload, answer)
	}, c)
	return answer
}

// reaped returns the RSEs at which a greedy mover may delete now.
func (s *store) reaped() (at []string) {
	s.t.Helper()
	for _, j := range answered(s, job.LeaseDeletions, &command.LeaseDeletions{Greedy: true, KeepsLastCopies: true}, &command.Leased{}).Jobs {
		at = append(at, j.Rse)
	}
	return at
}

// reads reports that a mover has read f with an md5, and returns why that does not count, or "".
func (s *store) reads(element, sum string) string {
	s.t.Helper()
	c := &command.VerifyReplicas{Rse: element, Files: []*command.ReadFile{{Scope: "s", Name: "f", Bytes: 10, Adler32: adler, Md5: sum}}}
	for _, item := range answered(s, damage.Verify, c, &command.NotVerified{}).Items {
		return item.Reason
	}
	return ""
}

// copies leases the one copy that waits, and reports it.
func (s *store) copies(report *command.JobReport) {
	s.t.Helper()
	jobs := answered(s, job.LeaseCopies, &command.LeaseTransfers{}, &command.Leased{}).Jobs
	require.Len(s.t, jobs, 1)
	report.Job = jobs[0]
	if report.Outcome == 0 {
		report.Outcome = uint32(command.JobDone)
	}
	done(s, job.ReportCopies, &command.ReportTransfers{Reports: []*command.JobReport{report}})
}

// sourceOf returns the RSE from which the copy of f to an RSE would come, or "".
func (s *store) sourceOf(element string) string {
	s.t.Helper()
	id, err := s.request("f", element).Nearest(s.tx, s.file("f"))
	require.NoError(s.t, err)
	if id == 0 {
		return ""
	}
	from, err := rse.ByID(s.tx, id)
	require.NoError(s.t, err)
	return from.Name
}

func (s *store) declareF(element string) {
	s.t.Helper()
	done(s, catalogue.DeclareBad, &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: "s", Name: "f", Rse: element}}})
}
