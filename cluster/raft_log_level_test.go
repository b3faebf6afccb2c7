package cluster

import (
	"errors"
	"log/slog"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/watch"
)

// Raft's messages keep their level unless something expected explains them.
func TestRaftLevels(t *testing.T) {
	f := newFleet(t, "a", "b")
	f.startAll()
	f.voters(2)
	leader, follower := f.nodes[f.leader()], f.nodes[f.followers()[0]]
	require.Equal(t, slog.LevelInfo, leader.watch.RaftLevel(slog.LevelWarn, "rejecting pre-vote request since we have a leader", nil), "two stand after a start")
	past := time.Now().Add(-time.Hour)
	leader.core.RaftSince.Store(&past)
	leader.watch.LeadSince.Store(&past)
	eventually(t, func() bool { return leader.watch.Peer(follower.core.ServerID()).Ever }, "it is polled")
	leader.watch.ChangePeer(follower.core.ServerID(), func(p *watch.Peer) { p.Again = past })
	var peer raft.Server
	for _, s := range leader.core.Servers() {
		if string(s.ID) == follower.core.ServerID() {
			peer = s
		}
	}
	broken := errors.New("broken")
	failures := map[string][]any{
		"failed to appendEntries to":                       {"peer", peer, "error", broken},
		"failed to heartbeat to":                           {"peer", peer.Address, "backoff time", time.Second, "error", broken},
		"failed to pipeline appendEntries":                 {"peer", peer, "error", broken},
		"failed to make requestVote RPC":                   {"target", peer, "error", broken, "term", uint64(3)},
		"failed to contact":                                {"server-id", peer.ID, "time", time.Hour},
		"failed to contact quorum of nodes, stepping down": nil,
		"heartbeat timeout reached, starting election":     {"last-leader-addr", peer.Address, "last-leader-id", peer.ID},
		"Election timeout reached, restarting election":    nil,
		"appendEntries rejected, sending older logs":       {"peer", peer, "next", uint64(7)},
		"failed to decode incoming command":                {"error", broken},
		"rejecting vote request since we have a leader":    {"from", peer.Address, "leader", peer.Address, "leader-id", string(peer.ID)},
	}
	requireLevels := func(quiet bool, when string) {
		for message, args := range failures {
			got := leader.watch.RaftLevel(slog.LevelError, message, args)
			require.Equal(t, quiet, got < slog.LevelWarn, "%s %s: %v", when, message, got)
		}
	}
	requireLevels(false, "out of the blue")
	gone := raft.Server{ID: "b@0", Address: peer.Address}
	_, _, replaced := leader.core.Transport.CallServer(t.Context(), string(gone.ID), string(peer.Address), 0, nil)
	require.ErrorContains(t, replaced, "refused by the peer")
	require.Equal(t, slog.LevelDebug, leader.watch.RaftLevel(slog.LevelError, "failed to appendEntries to", []any{"peer", gone, "error", broken}), "it was removed")
	require.Equal(t, slog.LevelDebug, leader.watch.RaftLevel(slog.LevelError, "failed to heartbeat to", []any{"peer", peer.Address, "error", replaced}))
	leader.watch.Announced(follower.core.ServerID(), true)
	requireLevels(true, "when the other has said that it stops")
	require.True(t, leader.watch.MayLackQuorum(time.Now()), "it stops, and this node may be next")
	require.False(t, leader.watch.MayLackQuorum(past), "it does not come back")
	leader.watch.Announced(follower.core.ServerID(), false)
	requireLevels(true, "when it is just back")
	leader.watch.ChangePeer(follower.core.ServerID(), func(p *watch.Peer) { p.Back = past })
	requireLevels(false, "when it is back for long")
	leader.core.RaftSince.Store(nil)
	leader.core.Leadership.Known.Store(false)
	require.Equal(t, slog.LevelInfo, leader.watch.RaftLevel(slog.LevelWarn, "Election timeout reached, restarting election", nil), "at the start")
	leader.core.RaftSince.Store(&past)

	behind := []any{"previous-index", uint64(9), "last-index", uint64(4), "error", broken}
	require.Equal(t, slog.LevelInfo, leader.watch.RaftLevel(slog.LevelWarn, "failed to get previous log", behind))
	hole := []any{"previous-index", uint64(4), "last-index", uint64(9), "error", broken}
	require.Equal(t, slog.LevelWarn, leader.watch.RaftLevel(slog.LevelWarn, "failed to get previous log", hole), "its log has a hole")
	require.Equal(t, slog.LevelError, leader.watch.RaftLevel(slog.LevelError, "failed to get log", []any{"index", uint64(2), "error", broken}), "it has that one")
	require.Equal(t, slog.LevelInfo, leader.watch.RaftLevel(slog.LevelError, "failed to get log", []any{"index", uint64(0), "error", broken}), "it was cut")
	require.Equal(t, slog.LevelWarn, leader.watch.RaftLevel(slog.LevelWarn, "skipping application of old log", nil))
	require.Equal(t, slog.LevelError, leader.watch.RaftLevel(slog.LevelError, "failed to commit logs", nil))
	require.Equal(t, slog.LevelDebug, leader.watch.RaftLevel(slog.LevelDebug, "failed to contact", nil))
}

// A member that stops says so: the others expect that it does not answer, until it is back.
func TestStopIsAnnounced(t *testing.T) {
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	gone := f.followers()[0]
	id := f.nodes[gone].core.ServerID()
	f.close(f.nodes[gone])
	for name, m := range f.nodes {
		require.Equal(t, name != gone, m.watch.IsAway(id), name)
	}
	f.start(gone)
	f.ready(gone)
	for name, m := range f.nodes {
		eventually(t, func() bool { return !m.watch.IsAway(id) }, "%s does not know that %s is back", name, gone)
	}

	f.stop(gone) // as if killed
	for _, m := range f.nodes {
		require.False(t, m.watch.IsAway(id))
	}
}

// The word of a member's start may not have arrived yet. That member must still hear of a stop, or it warns of it.
func TestStopIsAnnouncedToAMemberThatSeemsAway(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	gone, other := f.nodes[f.followers()[0]], f.nodes[f.followers()[1]]
	id := gone.core.ServerID()

	gone.watch.Announced(other.core.ServerID(), true)
	f.close(gone)

	require.True(t, other.watch.IsAway(id))
}

// A follower that misses the word of a member's start hears it a little later.
func TestStartIsAnnouncedAgain(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	f.startAll()
	f.voters(3)
	gone, other := f.followers()[0], f.followers()[1]
	id := f.nodes[gone].core.ServerID()
	f.close(f.nodes[gone])
	require.True(t, f.nodes[other].watch.IsAway(id))
	f.net.Cut(gone, other)
	f.start(gone)
	f.ready(gone)
	f.net.Heal(gone, other)
	eventually(t, func() bool { return !f.nodes[other].watch.IsAway(id) }, "%s does not know that %s is back", other, gone)
}
