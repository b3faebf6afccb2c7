package join

import (
	"context"
	"encoding/hex"
	"fmt"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// checkHistory returns halt.ErrDiverged if a majority of the voters has applied other entries than this node. One
// member is not enough, not even a leader: it may be the one whose entries the cluster has lost.
func (j *Joiner) checkHistory(responses []RecallAnswer) error {
	// Voters count by name, because the one with the older folder may have rejoined under a new server id since.
	forked, from := map[string]bool{}, ^uint64(0)
	for _, a := range responses {
		if index, found := j.forkOf(a); found {
			forked[core.NameOf(a.ServerID)], from = true, min(from, index)
		}
	}
	var names []string
	for _, s := range j.KnownServers() {
		if name := core.NameOf(string(s.ID)); s.Suffrage == raft.Voter && forked[name] {
			names = append(names, name)
		}
	}
	if len(names) <= j.KnownVoters()/2 {
		return nil
	}
	return fmt.Errorf("%w: a majority of the voters (%s) has applied other entries from index %d on",
		halt.ErrDiverged, strings.Join(names, ", "), from)
}

// forkOf returns the index from which a responding member is known to have applied other entries than this node.
func (j *Joiner) forkOf(a RecallAnswer) (index uint64, found bool) {
	history, err := hex.DecodeString(a.History)
	if err != nil {
		return 0, false
	}
	return j.Config.Machine.ForkFrom(history)
}

// watchHistory compares a follower's history with its leader's, soon after each change of leader and then every ten
// heartbeat timeouts. The leader may have opened its connections before either node had applied the entries that differ.
func (j *Joiner) watchHistory() {
	for pause := j.Config.Heartbeat; j.Ctx.Err() == nil; {
		v := j.Leadership.Get()
		j.Sleep(pause, v.Epoch.Done())
		if v.Epoch.Err() != nil {
			pause = j.Config.Heartbeat
			continue
		}
		pause = min(2*pause, duplicateCheckPause*j.Config.Heartbeat)
		if j.forksFromLeader(v) {
			j.checkOwnMembership()
		}
	}
}

// forksFromLeader reports whether the leader of a view is known to have applied other entries than this node.
func (j *Joiner) forksFromLeader(v core.View) bool {
	if v.Leading || v.LeaderID == "" {
		return false
	}
	ctx, cancel := context.WithTimeout(v.Epoch, j.TimeFor(v.LeaderID, core.AskTime))
	defer cancel()
	code, history, err := j.CallMember(ctx, v.LeaderID, core.MethodHistory, nil)
	if err != nil {
		return false
	}
	_, found := j.Config.Machine.ForkFrom(history)
	return code == command.CodeOK && found
}
