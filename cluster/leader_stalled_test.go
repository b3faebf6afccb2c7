package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testfirewall"
	"github.com/dapple-catalogue/dapple/test/kit/testlog"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// stalling is a fleet with the default timeouts, whose disks can hang. Its clock is simulated, so its times are exact
// on any machine.
type stalling struct {
	*fleet
	disks map[string]*slowDisk
	reads map[string]*slowDisk // what apply and the checks of logins wait for
	wall  testfirewall.Firewall
	log   testlog.Buffer
}

type stallingOptions struct {
	nodes     int
	roundTrip time.Duration
	tweak     func(*Config)
}

func withStalling(t *testing.T, o stallingOptions, test func(t *testing.T, s *stalling)) {
	testrun.Slow(t)
	t.Parallel()
	simulate(t, func(t *testing.T) {
		s := &stalling{fleet: newFleet(t, []string{"a", "b", "c", "d", "e"}[:max(o.nodes, 3)]...), disks: map[string]*slowDisk{}}
		s.reads = map[string]*slowDisk{}
		s.wide = &wideNetwork{roundTrip: max(o.roundTrip, time.Millisecond)}
		s.tweak = func(c *Config) {
			disk := &slowDisk{}
			s.disks[c.NodeID] = disk
			c.Timing = core.Timing{}
			c.Logger = slog.New(slog.NewTextHandler(&s.log, nil)).With("node", c.NodeID)
			c.BeforeSync = func() { _ = disk.write() }
			s.slowReads(c)
			c.Hook = walledNetwork{s.wide, &s.wall}
			if o.tweak != nil {
				o.tweak(c)
			}
		}
		t.Cleanup(func() {
			if t.Failed() {
				t.Log(s.log.String())
			}
		})
		s.startAll()
		s.voters(len(s.names))
		time.Sleep(3 * time.Second) // the leader polls all members
		test(t, s)
	})
}

// slowReads lets a node's apply and its checks of logins hang.
func (s *stalling) slowReads(c *Config) {
	reads := &slowDisk{}
	s.reads[c.NodeID] = reads
	c.Machine.(*memMachine).beforeApply = func() { _ = reads.write() }
	c.CheckLogin = func(string) error { return reads.write() }
}

// walledNetwork is a network in memory behind a firewall.
type walledNetwork struct {
	*wideNetwork
	wall *testfirewall.Firewall
}

func (n walledNetwork) Dial(ctx context.Context, from, to string) error {
	return n.wall.Dial(ctx, from, to)
}

func (n walledNetwork) Wrap(from, to string, c net.Conn) net.Conn { return n.wall.Wrap(from, to, c) }

// stall makes a disk hang, and returns when it works again.
func (s *stalling) stall(name string, length time.Duration) {
	defer s.disks[name].hang()()
	time.Sleep(length)
}

func (s *stalling) term() uint64 { return s.nodes[s.leader()].core.Raft().CurrentTerm() }

func (s *stalling) handovers() (sum int) {
	for _, m := range s.nodes {
		sum += int(testutil.ToFloat64(m.watch.StallHandovers))
	}
	return sum
}

// keepWriting runs a client at a node until stop is called. stop requires that each write has taken effect once on
// every node, and returns the longest time that one took.
func (s *stalling) keepWriting(name string, pause time.Duration) (stop func() time.Duration) {
	var stopped atomic.Bool
	var running sync.WaitGroup
	var longest time.Duration
	counter, count, node := fmt.Sprint(name, rand.Uint64()), 0, s.nodes[name]
	running.Go(func() {
		for ; !stopped.Load(); time.Sleep(pause) {
			began := time.Now()
			if _, err := proposeFor(node, patience, counter); !assert.NoError(s.t, err, name) {
				return
			}
			count, longest = count+1, max(longest, time.Since(began))
		}
	})
	s.t.Cleanup(func() { stopped.Store(true); running.Wait() })
	return func() time.Duration {
		stopped.Store(true)
		running.Wait()
		last := s.add(name, "last")
		for other, m := range s.nodes {
			if !m.stopped {
				require.NoError(s.t, m.machine.WaitApplied(deadline(s.t), last.Index))
				require.Equal(s.t, count, m.machine.counter(counter), "the writes of %s at %s", name, other)
			}
		}
		return longest
	}
}

func TestStalledLeaderHandsOver(t *testing.T) {
	const ms = time.Millisecond
	for name, c := range map[string]struct {
		stallingOptions
		oneDown     bool
		least, most time.Duration // of the pause at a follower
	}{
		"three nodes":       {least: 450 * ms, most: 600 * ms},
		"one of five down":  {stallingOptions{nodes: 5}, true, 450 * ms, 600 * ms},
		"no entry sent":     {stallingOptions{tweak: func(c *Config) { c.WriteLogFirst = true }}, false, 450 * ms, 600 * ms},
		"a long round trip": {stallingOptions{roundTrip: 50 * ms}, false, 1050 * ms, 2200 * ms},
		"a long timeout":    {stallingOptions{tweak: func(c *Config) { c.Heartbeat = 2 * time.Second }}, false, 1800 * ms, 2000 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			withStalling(t, c.stallingOptions, func(t *testing.T, s *stalling) {
				old, others, term := s.leader(), s.followers(), s.term()
				if c.oneDown {
					s.close(s.nodes[others[1]])
				}
				atFollower := s.keepWriting(others[0], 50*ms)
				var atLeader []func() time.Duration
				for range 8 { // so that some writes wait in Raft's queue
					atLeader = append(atLeader, s.keepWriting(old, 100*ms+rand.N(100*ms)))
				}
				time.Sleep(500*ms + rand.N(200*ms))
				s.stall(old, 2800*ms)
				pause := atFollower()
				require.GreaterOrEqual(t, pause, c.least-50*ms, "the follower's write may have begun after the stall")
				require.LessOrEqual(t, pause, c.most)
				for _, stop := range atLeader {
					require.LessOrEqual(t, stop(), c.most+c.most/3)
				}
				require.Equal(t, term+1, s.term())
				require.NotEqual(t, old, s.leader())
				require.Equal(t, 1, s.handovers())
				require.Contains(t, s.log.String(), `msg="another voter is to lead" node=`+old+` why="the disk of this leader has stalled`)
			})
		})
	}
}

// A follower that lags is not sent the entry that hangs. The leader needs it for a majority all the same.
func TestStalledLeaderWithALaggingFollower(t *testing.T) {
	withStalling(t, stallingOptions{nodes: 5}, func(t *testing.T, s *stalling) {
		old, others := s.leader(), s.followers()
		s.close(s.nodes[others[0]])
		catchUp := s.disks[others[1]].hang()
		for range 10 {
			s.add(old, "x")
		}
		defer s.disks[old].hang()()
		_, err := proposeFor(s.nodes[old], 10*time.Millisecond, "y")
		require.Equal(t, command.CodeUnknownOutcome, command.CodeOf(err))
		catchUp()
		time.Sleep(300 * time.Millisecond)
		require.Equal(t, s.nodes[old].core.Raft().LastIndex(), s.nodes[others[1]].core.Raft().LastIndex(), "it has got that entry")
		time.Sleep(300 * time.Millisecond)
		require.NotEqual(t, old, s.leader())
		require.Equal(t, 1, s.handovers())
	})
}

// A stalled node serves reads while it leads, and refuses them without a wait once another node leads.
func TestReadsAtAStalledNode(t *testing.T) {
	requireRefusals := func(t *testing.T, n *member) {
		began := time.Now()
		_, err := n.ReadIndex(deadline(t))
		for _, err := range []error{err, n.Ready(deadline(t)), n.CheckStall()} {
			require.Equal(t, command.CodeNotReady, command.CodeOf(err))
			require.ErrorContains(t, err, "its disk has stalled")
		}
		require.Zero(t, time.Since(began))
		require.True(t, n.KnowsLeader(), "reads would fall back")
	}
	t.Run("leader", func(t *testing.T) {
		withStalling(t, stallingOptions{tweak: func(c *Config) { c.StallLimit = time.Hour }}, func(t *testing.T, s *stalling) {
			old, others := s.leader(), s.followers()
			n, goOn := s.nodes[old], sync.OnceFunc(s.disks[old].hang())
			defer goOn()
			_, err := proposeFor(n, 300*time.Millisecond, "x")
			require.Equal(t, command.CodeUnknownOutcome, command.CodeOf(err))
			require.NoError(t, n.Ready(deadline(t)))
			time.Sleep(500 * time.Millisecond)
			requireRefusals(t, n)
			time.Sleep(time.Second)
			require.Contains(t, s.nodes[s.leader()].watch.HealthOf(n.core.ServerID()).Fault, "stalled")

			for _, name := range others {
				s.close(s.nodes[name])
			}
			time.Sleep(3 * time.Second)
			requireRefusals(t, n)
		})
	})
	t.Run("idle follower", func(t *testing.T) { // it hangs while it stores the new term
		withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
			leader, others := s.leader(), s.followers()
			n, waited := s.nodes[others[0]], make(chan error, 1)
			defer s.disks[others[0]].hang()()
			go func() { waited <- n.AwaitUnlessStalled(deadline(t), n.machine.AppliedIndex()+100) }()
			s.mustChange(leader, members.Lead, others[1])
			time.Sleep(time.Second)
			requireRefusals(t, n)
			require.Len(t, waited, 1, "a wait that began before the stall goes on")
			require.ErrorContains(t, <-waited, "its disk has stalled")
			s.add(others[0], "x")
		})
	})
	t.Run("follower", func(t *testing.T) {
		withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
			leader, others := s.leader(), s.followers()
			n, goOn := s.nodes[others[0]], sync.OnceFunc(s.disks[others[0]].hang())
			defer goOn()
			s.add(leader, "x")
			time.Sleep(time.Second)
			require.NoError(t, n.CheckStall(), "under its old leader")
			s.mustChange(leader, members.Lead, others[1])
			time.Sleep(time.Second)
			requireRefusals(t, n)
			s.add(others[0], "x")
			goOn()
			s.counted(others[0], "x", 2)
			s.ready(others[0])
		})
	})
}

// The stalls begin up to 150 ms apart, and so do their ends. The leader's is often the first to begin and the last to end.
func TestSharedStallsCauseNoElection(t *testing.T) {
	withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
		const apart = 150 * time.Millisecond
		leader, term, random := s.leader(), s.term(), rand.New(rand.NewPCG(1, 2))
		for round := range 25 {
			length := 100*time.Millisecond + time.Duration(random.Int64N(int64(2400*time.Millisecond)))
			var stalls sync.WaitGroup
			for _, name := range s.names {
				late, early := apart, apart
				switch {
				case round%2 == 1:
					late, early = time.Duration(random.Int64N(int64(apart))), time.Duration(random.Int64N(int64(apart)))
				case name == leader:
					late, early = 0, 0
				}
				stalls.Go(func() {
					time.Sleep(late)
					s.stall(name, length+2*apart-late-early)
				})
			}
			time.Sleep(time.Millisecond)
			s.add(leader, "x")
			stalls.Wait()
			if round < 4 {
				time.Sleep(31 * time.Second) // the nodes forget the stall
			}
			require.NoError(t, s.nodes[leader].Ready(deadline(t)))
		}
		require.Equal(t, term, s.term())
	})
}

func TestFrequentStallsCauseNoPingPong(t *testing.T) {
	t.Run("at the preferred leader", func(t *testing.T) {
		withStalling(t, stallingOptions{tweak: func(c *Config) { c.PreferredLeaders = []string{"c"} }}, func(t *testing.T, s *stalling) {
			returns := func() { eventually(t, func() bool { return s.leader() == "c" }, "c does not become the leader") }
			returns()
			term, stop := s.term(), s.keepWriting("a", time.Second)
			for range 20 {
				s.stall("c", 2*time.Second)
				time.Sleep(3 * time.Second)
			}
			stop()
			require.Equal(t, term+1, s.term())
			returns()
		})
	})
	t.Run("at each node in turn", func(t *testing.T) {
		withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
			term, order := s.term(), append([]string{s.leader()}, s.followers()...)
			for round := range 36 {
				var stall sync.WaitGroup
				stall.Go(func() { s.stall(order[round%3], 2*time.Second) })
				time.Sleep(time.Millisecond)
				s.add("a", "x")
				stall.Wait()
				time.Sleep(time.Second)
			}
			require.LessOrEqual(t, s.term(), term+2, "once all disks have stalled, no other leader would do better")
		})
	})
	t.Run("at whichever node leads", func(t *testing.T) {
		withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
			term := s.term()
			for range 8 {
				var stall sync.WaitGroup
				leader := s.leader()
				stall.Go(func() { s.stall(leader, 2*time.Second) })
				time.Sleep(time.Millisecond)
				s.add(leader, "x")
				stall.Wait()
				time.Sleep(time.Second)
			}
			require.Equal(t, term+2, s.term())
		})
	})
}

// Without proof that a majority can write, the leader stays.
func TestStalledLeaderNeedsAMajority(t *testing.T) {
	withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
		leader, term := s.leader(), s.term()
		s.close(s.nodes[s.followers()[0]])
		stop := s.keepWriting(leader, 200*time.Millisecond)
		s.stall(leader, 2*time.Second)
		stop()
		require.Equal(t, term, s.term())
		require.Zero(t, s.handovers())
	})
}

func TestStalledLeaderMindsBrokenLinks(t *testing.T) {
	// stallBesideLinks breaks the links between pairs of nodes, waits for their alarms, and stalls the leader for 1 s.
	stallBesideLinks := func(t *testing.T, s *stalling, pairs ...[2]string) {
		leader := s.leader()
		for _, pair := range pairs {
			s.wall.Block(pair[0], s.addrs[pair[1]])
		}
		time.Sleep(5 * time.Second)
		require.Len(t, s.nodes[leader].watch.BrokenLinks(), len(pairs))

		stop := s.keepWriting(leader, 50*time.Millisecond)
		s.stall(leader, time.Second)
		stop()
	}
	checkOften := func(c *Config) { c.LinkInterval = time.Second }

	t.Run("no follower could win", func(t *testing.T) {
		withStalling(t, stallingOptions{tweak: checkOften}, func(t *testing.T, s *stalling) {
			others, term := s.followers(), s.term()
			stallBesideLinks(t, s, [2]string{others[0], others[1]}, [2]string{others[1], others[0]})
			require.Equal(t, term, s.term())
			for _, name := range others {
				s.add(name, "x")
			}
		})
	})
	for first := range 3 {
		t.Run(fmt.Sprint("two of four followers have none ", first), func(t *testing.T) {
			withStalling(t, stallingOptions{nodes: 5, tweak: checkOften}, func(t *testing.T, s *stalling) {
				others := s.followers()
				pair := [2]string{others[first], others[first+1]}
				stallBesideLinks(t, s, pair)
				require.Equal(t, 1, s.handovers())
				require.Contains(t, others, s.leader())
				require.NotContains(t, pair, s.leader())
			})
		})
	}
	t.Run("each follower has one, and could win", func(t *testing.T) {
		withStalling(t, stallingOptions{nodes: 5, tweak: checkOften}, func(t *testing.T, s *stalling) {
			leader, others := s.leader(), s.followers()
			s.wall.Block(others[0], s.addrs[others[1]])
			s.wall.Block(others[2], s.addrs[others[3]])
			time.Sleep(5 * time.Second)
			require.Len(t, s.nodes[leader].watch.BrokenLinks(), 2)

			defer s.disks[leader].hang()()
			_, err := proposeFor(s.nodes[leader], time.Second, "x")
			require.NoError(t, err)
			require.Equal(t, 1, s.handovers())
		})
	})
}

// Disks that are always slow cause no election, and are not slowed further by tests.
func TestSlowDisksAreNoStall(t *testing.T) {
	const syncTime = 250 * time.Millisecond
	var slow atomic.Bool
	withStalling(t, stallingOptions{tweak: func(c *Config) {
		c.BeforeSync = func() {
			if slow.Load() {
				time.Sleep(syncTime)
			}
		}
	}}, func(t *testing.T, s *stalling) {
		leader, term := s.leader(), s.term()
		slow.Store(true)
		for range 5 {
			s.add(leader, "x")
		}
		time.Sleep(time.Second)
		stop := s.keepWriting(leader, 0)
		time.Sleep(5 * time.Second)
		require.Less(t, stop(), syncTime+syncTime/10)
		require.Equal(t, term, s.term())
		slow.Store(false)
	})
}

func TestSyncThatFails(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a")
	var broken atomic.Bool
	f.tweak = func(c *Config) {
		c.RefuseAppend = func() error { return map[bool]error{true: errFull}[broken.Load()] }
	}
	f.startAll()
	handle := func() command.Code {
		code, _ := f.nodes["a"].watch.HandleSync(context.Background(), nil)
		return code
	}
	eventually(t, func() bool { return handle() == command.CodeOK }, "a working disk proves nothing")
	broken.Store(true)
	require.Equal(t, command.CodeNotReady, handle())
	broken.Store(false)
}
