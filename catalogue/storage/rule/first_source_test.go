package rule_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
)

// leaseCopies returns the copies that a mover gets now.
func (s *store) leaseCopies() []*command.Job {
	s.t.Helper()
	var leased command.Leased
	done(s, func(tx changes.Tx, at kv.Stamp, c *command.LeaseTransfers) ([]byte, error) {
		answer, err := job.LeaseCopies(tx, at, c)
		if err == nil {
			err = proto.Unmarshal(answer, &leased)
		}
		return answer, err
	}, &command.LeaseTransfers{Limit: 100, Seconds: 60})
	return leased.Jobs
}

// move does what a mover does: it makes the copies that have a source, and reports the others as
// failed. It returns how many it has made.
func (s *store) move() (made int) {
	s.t.Helper()
	jobs := s.leaseCopies()
	c := &command.ReportTransfers{}
	for _, job := range jobs {
		report := &command.JobReport{Job: job, Outcome: uint32(command.JobFailed), Reason: "no RSE that can be read has the file"}
		if s.request(job.Name, job.Rse).SourceExpression == "" && s.isAvailable(job.Name) {
			report.Outcome, report.Reason = uint32(command.JobDone), ""
			made++
		}
		c.Reports = append(c.Reports, report)
	}
	done(s, job.ReportCopies, c)
	return made
}

func (s *store) isAvailable(name string) bool {
	s.t.Helper()
	for _, replica := range s.file(name).Replicas {
		if replica.State == command.StateAvailable {
			return true
		}
	}
	return false
}

// register adds a replica in a state.
func (s *store) register(element, name string, state command.ReplicaState) {
	s.t.Helper()
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: element, Files: []*command.NewFile{
		{Scope: "s", Name: name, Bytes: 10, State: uint32(state)},
	}})
}

// onlyBad registers a file whose only replica is bad, and that no rule has wanted so far.
func (s *store) onlyBad(element, name string) {
	s.t.Helper()
	s.files(element, name)
	s.bad(name, element)
	require.Equal(s.t, command.StateBad, s.replica(name, element).State)
}

func TestABadReplicaIsReplacedOnceThereIsASource(t *testing.T) {
	for name, appear := range map[string]func(s *store){
		"a new replica":            func(s *store) { s.files("TWO", "a") },
		"one that was unavailable": func(s *store) { s.setState("THREE", "a", command.StateAvailable) },
		"it is good again itself":  func(s *store) { s.setState("ONE", "a", command.StateAvailable) },
		"both in the same instant": func(s *store) { s.files("TWO", "a"); s.setState("ONE", "a", command.StateAvailable) },
		"a copy that a client made": func(s *store) {
			s.register("TWO", "a", command.StateCopying)
			s.setState("TWO", "a", command.StateAvailable)
		},
	} {
		for _, grouping := range []command.RuleGrouping{command.GroupAll, command.GroupDataset, command.GroupNone} {
			t.Run(name+", "+grouping.String(), func(t *testing.T) {
				s := newStore(t)
				s.onlyBad("ONE", "a")
				s.register("THREE", "a", command.StateUnavailable)
				s.files("ONE", "b")
				s.dataset("d", "a", "b")
				s.container("c", "d")
				set := s.must("c", &command.RuleOptions{RseExpression: "ONE", Grouping: uint32(grouping)})
				file := s.must("a", at("ONE"))
				require.Equal(t, command.RuleReplicating, set.State)
				require.Nil(t, s.request("a", "ONE"), "the only replica is not copied over itself")

				appear(s)
				s.move()
				require.Equal(t, command.StateAvailable, s.replica("a", "ONE").State)
				require.Equal(t, command.RuleOK, s.reload(set).State)
				require.Equal(t, command.RuleOK, s.reload(file).State)
				require.Nil(t, s.request("a", "ONE"))
			})
		}
	}
}

// A replica may be BAD without a declaration, because a client has set its state.
func TestABadReplicaWithoutADeclarationIsReplaced(t *testing.T) {
	s := newStore(t)
	s.register("ONE", "a", command.StateBad)
	r := s.must("a", at("ONE"))
	s.move()
	s.files("TWO", "a")
	require.Equal(t, 1, s.move())
	require.Equal(t, command.RuleOK, s.reload(r).State)
}

func TestStuckCopiesBeginOnceThereIsASource(t *testing.T) {
	s := newStore(t)
	s.register("ONE", "a", command.StateUnavailable)
	r := s.must("a", at("TWO"))
	for range 3 {
		require.Zero(t, s.move())
		s.now += time.Hour.Microseconds()
	}
	require.Equal(t, command.RuleStuck, s.reload(r).State)

	s.setState("ONE", "a", command.StateAvailable)
	require.Equal(t, command.RuleReplicating, s.reload(r).State)
	require.Equal(t, 1, s.move())
	require.Equal(t, command.RuleOK, s.reload(r).State)
}

// A copy that has failed waits before it is tried again. One that lacked a source need not.
func TestCopiesThatLackedASourceDoNotWait(t *testing.T) {
	s := newStore(t)
	s.register("ONE", "a", command.StateUnavailable)
	r := s.must("a", at("TWO"))
	require.Zero(t, s.move())
	require.Empty(t, s.leaseCopies())
	s.files("THREE", "a")
	require.Zero(t, s.request("a", "TWO").Attempts)
	require.Equal(t, 1, s.move())
	require.Equal(t, command.RuleOK, s.reload(r).State)
}

func TestCopiesWaitForTheSourcesOfTheirRule(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "a")
	r := s.must("a", &command.RuleOptions{RseExpression: "TWO", SourceExpression: "THREE"})
	require.Equal(t, command.RuleStuck, r.State)
	s.files("THREE", "a")
	require.Equal(t, command.RuleReplicating, s.reload(r).State)
	require.Equal(t, "THREE", s.request("a", "TWO").SourceExpression)
}

func TestFurtherSourcesChangeNothing(t *testing.T) {
	for name, c := range map[string]struct {
		prepare func(s *store)
		state   command.ReplicaState
	}{
		"a client uploads the replica": {func(s *store) {
			s.register("TWO", "a", command.StateCopying)
			s.must("a", at("TWO"))
		}, command.StateCopying},
		"it is stuck for another reason": {func(s *store) {
			s.files("ONE", "a")
			s.must("a", at("TWO"))
			s.setState("TWO", "a", command.StateUnavailable)
		}, command.StateUnavailable},
		"its rule is suspended": {func(s *store) {
			s.register("TWO", "a", command.StateUnavailable)
			r := s.must("a", at("TWO"))
			s.setState("TWO", "a", command.StateUnavailable)
			s.update(r, &command.UpdateRule{State: of(uint32(command.RuleSuspended))})
		}, command.StateUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStore(t)
			c.prepare(s)
			s.files("THREE", "a")
			require.Equal(t, c.state, s.replica("a", "TWO").State)
			require.Nil(t, s.request("a", "TWO"))
		})
	}
}
