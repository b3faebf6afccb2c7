package join

import (
	"cmp"
	"context"
	"slices"

	"github.com/dapple-catalogue/dapple/cluster/addressbook"
	"github.com/dapple-catalogue/dapple/cluster/core"
)

// duplicateCheckPause is the time without a leader, in multiples of Config.Heartbeat, after which a node asks the
// other members whether its id is in use at another address. That happens if a second process runs on a copy of
// its data folder. A shorter pause detects this sooner, but sends more requests during each long election.
const duplicateCheckPause = 10

// Elsewhere returns the address at which a second process runs with the server id, or "" if there is none. run
// is the random id (Core.Run) of the first process. Two such processes have copies of one data folder.
func (j *Joiner) Elsewhere(ctx context.Context, id, run string) string {
	address := j.AddressOf(id)
	switch {
	case address == "" || run == "" || run == j.Run:
		return ""
	case id == j.ServerID():
		return address
	}
	// Always probe the address in the membership list first, so that every member picks the same one of two
	// processes with this server id. If members probed in different orders, both processes could be told to exit.
	for _, at := range slices.Compact([]string{addressbook.Plain(address), j.Locate(id, address)}) {
		probe, cancel := context.WithTimeout(ctx, j.TimeFor(id, core.ProbeTime))
		other, responds := j.RunOf(probe, id, at)
		cancel()
		switch {
		case responds && other == run:
			return ""
		case responds:
			return at
		}
	}
	return ""
}

// watchOwnMembership checks this node's membership whenever it has lacked a leader for a while. The node may
// have another history than the cluster, have been removed, or have been replaced by a process with a copy of its
// folder. If that process is gone, this node announces its address again.
func (j *Joiner) watchOwnMembership() {
	for j.Ctx.Err() == nil {
		v := j.Leadership.Get()
		if v.LeaderID != "" {
			select {
			case <-v.Changed:
			case <-j.Ctx.Done():
			}
			continue
		}
		if j.LacksLeader(duplicateCheckPause * j.Config.Heartbeat) {
			j.checkOwnMembership()
		}
	}
}

func (j *Joiner) checkOwnMembership() {
	q, err := j.RecallQuestion()
	if err != nil {
		return // skip the check; if the Raft log is damaged, its store stops the node anyway
	}
	responses := j.AskRecall(q)
	if err := cmp.Or(j.Displaced(responses), j.checkHistory(responses)); err != nil {
		j.Fail(err)
		return
	}
	for _, a := range responses {
		j.Reconsider(a.Had, a.ServerID)
	}
	j.announceOnce()
}
