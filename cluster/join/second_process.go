package join

import (
	"context"
	"slices"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/internal/addressbook"
)

// Stay starts what keeps a member known to the others at its place, and them to it.
func (j *Joiner) Stay() {
	j.Tasks.Go(j.announce)
	j.Tasks.Go(j.watchPlace)
	j.Tasks.Go(j.keepMemory)
}

// placePause is the time without a leader, in multiples of Config.Heartbeat, after which a node asks
// the others whether they know it at another address. A shorter pause detects a copy of the node
// sooner, but sends more requests during each long election.
const placePause = 10

// Elsewhere returns the address at which another process than that of run answers as a server: two processes have
// copies of one folder. It returns "" for none.
func (j *Joiner) Elsewhere(ctx context.Context, id, run string) string {
	address := j.AddressOf(id)
	switch {
	case address == "" || run == "" || run == j.Run:
		return ""
	case id == j.ServerID():
		return address
	}
	// The process at the listed address comes first. Otherwise two copies could each be told to end.
	for _, at := range slices.Compact([]string{addressbook.Plain(address), j.Locate(id, address)}) {
		probe, cancel := context.WithTimeout(ctx, j.TimeFor(id, core.ProbeTime))
		other, answers := j.RunOf(probe, id, at)
		cancel()
		switch {
		case answers && other == run:
			return ""
		case answers:
			return at
		}
	}
	return ""
}

// watchPlace asks the others, while no leader is heard, where they know this node: it may have been
// removed, or a process with a copy of its folder may have taken its place while it could not be
// reached. If that one is gone, this node takes its place back.
func (j *Joiner) watchPlace() {
	for j.Ctx.Err() == nil {
		v := j.Leadership.Get()
		if v.LeaderID != "" {
			select {
			case <-v.Changed:
			case <-j.Ctx.Done():
			}
			continue
		}
		if j.LacksLeader(placePause * j.Config.Heartbeat) {
			j.checkPlace()
		}
	}
}

func (j *Joiner) checkPlace() {
	q, err := j.RecallQuestion()
	if err != nil {
		return // a damaged log fails the node by itself
	}
	answers := j.AskRecall(q)
	if err := j.Displaced(answers); err != nil {
		j.Fail(err)
		return
	}
	for _, a := range answers {
		j.Reconsider(a.Had, a.ServerID)
	}
	j.announceOnce()
}
