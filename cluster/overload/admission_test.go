package overload

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// overloaded makes answers to a node's clients slow for long.
func overloaded(a *Admission) {
	now := time.Now()
	a.limiter.recordResponse(now, 1, false, Load{})
	for range 100 {
		now = now.Add(windowLength)
		a.limiter.recordResponse(now, 2*slowResponse, false, Load{2 * minCommands, 2 * minBytes})
	}
}

// Under overload a node refuses its own clients, and the bodies that they are still sending count
// too. Other nodes limit their clients themselves.
func TestOverloadRefusesOwnClients(t *testing.T) {
	const size = 10
	a := NewAdmission(Load{10000, 1 << 30})
	for range minCommands {
		a.Accept("", size, true)
		a.Accept("", size, false)
	}
	require.Empty(t, a.Refusal("", size, Load{}, false), "nothing is slow yet")
	overloaded(a)
	require.Contains(t, a.Refusal("", size, Load{}, false), "more is asked of the cluster than it does")
	require.Empty(t, a.Refusal("", size, Load{}, true))
	a.NoLeader()
	require.Empty(t, a.Refusal("", size, Load{}, false), "waiting for a leader is no overload")

	a = NewAdmission(Load{10000, 1 << 30})
	for range minCommands {
		a.Accept("", size, true)
	}
	require.Empty(t, a.Refusal("", 0, Load{minCommands, 0}, false), "nothing is slow yet")
	overloaded(a)
	require.NotEmpty(t, a.Refusal("", 0, Load{minCommands, 0}, false))
	require.NotEmpty(t, a.Refusal("", 0, Load{minAnySize, minBytes}, false))
	require.Empty(t, a.Refusal("", 0, Load{minCommands - 1, 0}, false))
	a.Accept("", size, false)
	require.NotEmpty(t, a.Refusal("", 0, Load{minCommands - 1, 0}, false), "commands and bodies add up")
	a.NewLeader()
	require.Empty(t, a.Refusal("", 0, Load{minCommands, 0}, false))
}

// A full queue refuses everybody. A single command is accepted at any size.
func TestFullQueueRefusesAllAccounts(t *testing.T) {
	a := NewAdmission(Load{2, 100})
	require.Empty(t, a.Refusal("", 1000, Load{}, false))
	a.Accept("", 60, true)
	require.NotEmpty(t, a.Refusal("", 50, Load{}, true))
	require.Empty(t, a.Refusal("", 40, Load{}, true))
	a.Accept("", 10, false)
	require.NotEmpty(t, a.Refusal("", 1, Load{}, true))
	require.Equal(t, Load{2, 70}, a.Pending())
	require.Equal(t, Load{1, 10}, a.PendingOwn())
	a.Finish("", 60, true)
	a.Finish("", 10, false)
	require.Zero(t, a.Pending())
	require.Zero(t, a.PendingOwn())
}

// If the leader's queue is full, a follower briefly refuses its own clients. It still accepts
// forwarded commands: it gets those only if it is the leader by now.
func TestNodePausesWhenTheLeaderRefuses(t *testing.T) {
	a := NewAdmission(Load{10000, 1 << 30})
	a.LeaderRefused()
	require.NotEmpty(t, a.Refusal("", 0, Load{}, false))
	require.Empty(t, a.Refusal("", 0, Load{}, true))
	a.refused = a.refused.Add(-leaderPause)
	require.Empty(t, a.Refusal("", 0, Load{}, false))
}

// Under overload, an account with few requests is still served while another one floods the node.
func TestEachAccountHasItsShare(t *testing.T) {
	a := NewAdmission(Load{10000, 1 << 30})
	for range 2 * minCommands {
		a.Accept("flood", 10, false)
	}
	overloaded(a)
	require.NotEmpty(t, a.Refusal("flood", 10, Load{}, false))
	accepted := 0
	for ; a.Refusal("other", 10, Load{}, false) == ""; accepted++ {
		a.Accept("other", 10, false)
	}
	require.Equal(t, minCommands/2, accepted, "half of the limit")
	require.Empty(t, a.Refusal("third", 10, Load{}, false))
	require.NotEmpty(t, a.Refusal("third", minBytes/2, Load{}, false), "more bytes than its share")
	require.NotEmpty(t, a.Refusal("third", 10, Load{minCommands / 2, 0}, false), "with the bodies that are on their way")
	for range accepted {
		a.Finish("other", 10, false)
	}
	require.Empty(t, a.Refusal("other", 10, Load{}, false))
	require.Len(t, a.accounts.pending, 1)
}
