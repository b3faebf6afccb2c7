package cluster

import (
	"context"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/command"
)

// readers has the claims of a write, by the first step in which the write reads the leader's state.
var readers = map[string]string{"apply": "", "a login check": "claims"}

// silenceAndElection bounds a pause without a handover. That pause is under 5 s, unless Raft's random timers split the
// vote, and each further round takes up to 1 s. A leader that misses the stall needs 30 s.
const silenceAndElection = 8 * time.Second

// writeAs sends one write, and returns how long it took.
func (s *stalling) writeAs(claims, name string, limit time.Duration) (time.Duration, error) {
	ctx, cancel := context.WithTimeout(command.WithLogin(context.Background(), claims), limit)
	defer cancel()

	began := time.Now()
	_, err := s.nodes[name].Propose(ctx, command.TypeAddScope, "root", []byte("read"))
	return time.Since(began), err
}

// hangInRead makes a node's reads hang now, and its writes just after an append that begins now.
func (s *stalling) hangInRead(name string) (release func()) {
	releaseReads := s.reads[name].hang()
	releaseWrites := make(chan func(), 1)
	time.AfterFunc(10*time.Millisecond, func() { releaseWrites <- s.disks[name].hang() })

	return sync.OnceFunc(func() {
		(<-releaseWrites)()
		releaseReads()
	})
}

func TestDiskThatHangsInAReadIsHandedOver(t *testing.T) {
	for step, claims := range readers {
		t.Run(step, func(t *testing.T) {
			withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
				old, follower, term := s.leader(), s.followers()[0], s.term()
				time.Sleep(rand.N(200 * time.Millisecond))
				release := s.hangInRead(old)
				defer release()

				pause, err := s.writeAs(claims, follower, patience)
				require.NoError(t, err)
				require.LessOrEqual(t, pause, 850*time.Millisecond)
				require.Equal(t, 1, s.handovers())

				time.Sleep(time.Second)
				require.ErrorContains(t, s.nodes[old].Ready(deadline(t)), "its disk has stalled")

				release()
				s.add(old, "last")
				s.counted(old, "read", 1)
				require.Equal(t, term+1, s.term())
			})
		})

		t.Run(step+" whose caller has given up", func(t *testing.T) {
			withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
				old := s.leader()
				defer s.hangInRead(old)()

				_, err := s.writeAs(claims, old, 20*time.Millisecond)
				require.Error(t, err)
				time.Sleep(time.Second)
				require.Equal(t, 1, s.handovers())
			})
		})

		t.Run(step+" without a handover", func(t *testing.T) {
			withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
				old, others := s.leader(), s.followers()
				for _, name := range others { // a voter that has just had a longer stall is not a successor
					var stall sync.WaitGroup
					stall.Go(func() { s.stall(name, 5*time.Second) })
					time.Sleep(time.Millisecond)
					s.add(old, "x")
					stall.Wait()
					time.Sleep(time.Second)
				}
				defer s.hangInRead(old)()

				pause, err := s.writeAs(claims, others[0], patience)
				require.NoError(t, err)
				require.LessOrEqual(t, pause, silenceAndElection)
				require.Zero(t, s.handovers())
			})
		})
	}
}

// A leader that has not applied its term's first entry knows no member's health, so it falls silent.
func TestDiskThatHangsInATermsFirstApply(t *testing.T) {
	withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
		first, next := s.leader(), s.followers()[0]
		defer s.reads[next].hang()()
		go func() { _ = s.change(first, members.Lead, next) }()
		time.Sleep(500 * time.Millisecond)
		require.True(t, s.nodes[next].core.IsLeader())
		defer s.disks[next].hang()()

		pause, err := s.writeAs("", first, patience)
		require.NoError(t, err)
		require.LessOrEqual(t, pause, silenceAndElection)
	})
}

func TestLongReadOnAWorkingDiskDeposesNobody(t *testing.T) {
	const readTime = 20 * time.Second
	for step, claims := range readers {
		for _, syncTime := range []time.Duration{0, 600 * time.Millisecond} {
			t.Run(step+", syncs of "+syncTime.String(), func(t *testing.T) {
				var slow atomic.Value // the name of the node with the slow disk
				var delay atomic.Int64
				var syncs atomic.Int64
				withStalling(t, stallingOptions{tweak: func(c *Config) {
					c.BeforeSync = func() {
						if slow.Load() == c.NodeID {
							syncs.Add(1)
							time.Sleep(time.Duration(delay.Load()))
						}
					}
				}}, func(t *testing.T, s *stalling) {
					leader, term := s.leader(), s.term()
					slow.Store(leader)
					for i := range int64(10) { // a disk that slows down at once has stalled
						delay.Store(int64(syncTime) * min(i, 8) / 8)
						s.add(leader, "x")
					}

					syncs.Store(0)
					time.AfterFunc(readTime, s.reads[leader].hang())
					_, err := s.writeAs(claims, s.followers()[0], patience)
					require.NoError(t, err)
					require.Equal(t, term, s.term())

					probes := syncs.Load() / 2
					require.Greater(t, probes, int64(3))
					require.LessOrEqual(t, probes, int64(readTime/(150*time.Millisecond+4*syncTime))+2)

					time.Sleep(5 * time.Second)
					syncs.Store(0)
					time.Sleep(5 * time.Second)
					require.Zero(t, syncs.Load(), "an idle leader probes its disk")
				})
			})
		}
	}
}

// The stalls begin and end up to 150 ms apart, while the leader reads.
func TestSharedStallsInReadsCauseNoElection(t *testing.T) {
	withStalling(t, stallingOptions{}, func(t *testing.T, s *stalling) {
		const apart = 150 * time.Millisecond
		leader, term, random := s.leader(), s.term(), rand.New(rand.NewPCG(3, 4))
		upTo := func(most time.Duration) time.Duration { return time.Duration(random.Int64N(int64(most))) }

		for round := range 100 {
			var running sync.WaitGroup
			releaseReads := s.reads[leader].hang()
			running.Go(func() {
				_, err := s.writeAs([]string{"", "claims"}[round%2], leader, patience)
				assert.NoError(t, err)
			})
			time.Sleep(time.Millisecond + upTo(500*time.Millisecond))

			var stalls sync.WaitGroup
			length := 2*apart + upTo(2*time.Second-2*apart)
			for _, name := range s.names {
				late, early := upTo(apart), upTo(apart)
				if name == leader && round%4 < 2 { // the worst case: first to begin, and last to end
					late, early = 0, 0
				}
				stalls.Go(func() {
					time.Sleep(late)
					s.stall(name, length-late-early)
				})
			}
			stalls.Wait()
			releaseReads()
			running.Wait()

			if round < 8 {
				time.Sleep(31 * time.Second) // the nodes forget the stall
			}
		}
		require.Equal(t, term, s.term())
	})
}

// More writes arrive than the leader applies, so that some always wait, and appends are rare.
func TestOverloadCausesNoElection(t *testing.T) {
	var overloaded atomic.Bool
	withStalling(t, stallingOptions{tweak: func(c *Config) {
		c.QueueCommands = 100
		c.BeforeSync = func() { time.Sleep(5 * time.Millisecond) }
		c.Machine.(*memMachine).beforeApply = func() {
			if overloaded.Load() {
				time.Sleep(rand.N(time.Second))
			}
		}
	}}, func(t *testing.T, s *stalling) {
		term := s.term()
		var clients sync.WaitGroup
		var applied, refused atomic.Int64
		overloaded.Store(true)
		for client := range 300 {
			clients.Go(func() {
				for ; overloaded.Load(); time.Sleep(100 * time.Millisecond) {
					_, err := s.writeAs("claims", s.names[client%len(s.names)], patience)
					if command.CodeOf(err) == command.CodeQueueFull {
						refused.Add(1)
					} else if assert.NoError(t, err) {
						applied.Add(1)
					}
				}
			})
		}
		time.Sleep(20 * time.Second)
		overloaded.Store(false)
		clients.Wait()

		require.Positive(t, applied.Load())
		require.Positive(t, refused.Load())
		require.Equal(t, term, s.term())
	})
}
