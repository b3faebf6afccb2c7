package join

import (
	"context"
	"sync"

	"github.com/dapple-catalogue/dapple/cluster/core"
)

// watchRemoval stops this node soon after it was removed. The leader tells a removed node nothing, but only stops
// sending to it. Until the node knows, it would answer reads with old data, like a node that is cut off.
func (j *Joiner) watchRemoval() {
	for j.Ctx.Err() == nil {
		v := j.Leadership.Get()
		if v.LeaderID == "" && v.LastLeader != "" {
			j.askIfRemoved(v)
			j.Sleep(j.Config.Heartbeat, v.Changed)
			continue
		}
		select {
		case <-v.Changed:
		case <-j.Ctx.Done():
		}
	}
}

// askIfRemoved announces this node to all other members at once, so that a silent one delays nothing. It fails the node
// if their leader refuses it as removed. The other announcements handle all other responses.
func (j *Joiner) askIfRemoved(v core.View) {
	addresses := j.peerAddresses(v) // a slow DNS lookup must not use up the time for the answers
	ctx, cancel := context.WithTimeout(v.Epoch, j.TimeFor("", core.ProbeTime))
	defer cancel()
	var asking sync.WaitGroup
	for _, address := range addresses {
		asking.Go(func() {
			if a, err := j.askJoin(ctx, address, true); err == nil && a.Refused != "" && !a.Duplicate {
				j.Fail(j.permanentRefusal(a))
			}
		})
	}
	asking.Wait()
}
