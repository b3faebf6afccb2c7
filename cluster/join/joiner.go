package join

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/transport"
)

// Joiner makes this node a member, and serves the calls of other nodes that form, join or restart. It is safe
// for concurrent use.
type Joiner struct {
	*core.Core
	// TakeIn handles a join request as the leader. It must be set before the node starts.
	TakeIn func(context.Context, Request) (Answer, error)

	book    *seedAddresses
	repeats core.RepeatedMessages
	later   atomic.Pointer[LaterMembership]

	mu     sync.Mutex
	hosts  []string // addresses of the members, from the leader's response to this node's join
	pledge pledge
}

// ReadAddresses reads the addresses of other nodes from the settings, and checks them against the number of nodes
// that are expected to form a new cluster (BootstrapExpect).
func (j *Joiner) ReadAddresses() (err error) {
	if j.book, err = newSeedAddresses(j.Config.ClusterAdvertise, j.Config.Join, j.Config.Resolver); err != nil {
		return err
	}
	if j.book.UsesDNS() && j.Config.TLS != nil && len(j.Config.TLS.Names) == 0 {
		return errors.New("join has a name in DNS, which does not say whose certificates to trust: set cluster-tls-names too")
	}
	if j.Config.Learner {
		j.Config.BootstrapExpect = 0 // a learner (a non-voting node) only joins a cluster, and never forms one
		return nil
	}
	j.Config.BootstrapExpect, err = j.book.Expected(j.Config.BootstrapExpect)
	return err
}

// BecomeMember returns when this node may run Raft as a member of a cluster, or with the reason why it never
// will.
func (j *Joiner) BecomeMember() error {
	if (j.Identity().ClusterID() == transport.ClusterID{}) {
		if err := j.joinOrForm(); err != nil {
			return err
		}
	}
	j.Transport.SetCluster(j.Identity().ClusterID())
	j.Tasks.Go(j.searchMembers)
	if m := j.Identity(); m.Started && !m.Rejoining {
		if err := j.checkOwnProgress(); err != nil {
			return err
		}
	}
	if j.Identity().Rejoining {
		return j.rejoinCluster()
	}
	return nil
}

// JoinAddresses returns the addresses at which this node looks for other nodes, members or not.
func (j *Joiner) JoinAddresses(ctx context.Context) []string { return j.book.All(ctx) }

// Stay starts the background work of a member. It announces the node's address to leaders, and looks for a second
// process with the node's id. It also saves the commit index and the membership periodically, so that the node
// notices later if its log was rolled back.
func (j *Joiner) Stay() {
	j.Tasks.Go(j.announceToLeaders)
	j.Tasks.Go(j.watchOwnMembership)
	j.Tasks.Go(j.watchRemoval)
	j.Tasks.Go(j.watchHistory)
	j.Tasks.Go(j.keepMemory)
}
