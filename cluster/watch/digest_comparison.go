package watch

import (
	"slices"
	"sync"

	"github.com/hashicorp/raft"
)

// digestComparison holds a leader's comparison of the digests of its members' states at one index. The
// zero value is ready.
type digestComparison struct {
	mu     sync.Mutex
	index  uint64
	own    string
	others map[string]string // the other members' digests, by server id
	agreed string            // the digest that a majority of the voters has; empty if it is not known
	differ []string          // members that have another digest than the majority, or all if there is no majority
	last   uint64            // the last index at which a majority of the voters had the same digest
	rounds int               // number of times that the members' digests were evaluated at the compared log index
}

// beginAt begins comparing the members' digests of the replicated state with own, this node's digest at a log
// index, unless that comparison is in progress. It returns the digest on which a majority agrees, or "" if that is
// not known yet.
func (c *digestComparison) beginAt(index uint64, own string) (agreed string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if index != c.index {
		c.index, c.own, c.others, c.agreed, c.rounds = index, own, map[string]string{}, "", 0
	}
	return c.agreed
}

// recordDigest records a member's digest at an index. It ignores digests for other indexes than the compared
// one.
func (c *digestComparison) recordDigest(member string, index uint64, digest string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if index > 0 && index == c.index && digest != "" {
		c.others[member] = digest
	}
}

// AgreedIndex returns the last log index at which a majority of the voters had the same digest of the state.
func (c *digestComparison) AgreedIndex() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// silentVoterPolls applies when the leader compares the members' state hashes, and no hash has a majority. It is
// the number of polls for which the leader waits for a voter that has sent none. That voter could break the tie,
// but may be down for long.
const silentVoterPolls = 3

// evaluateDigests compares the members' digests of the replicated state. It returns the digest that a majority of
// the voters has, the members that have another one, and whether that list has changed. A member that differed
// before stays on the list while it sends no digest. If this node is no longer the leader, the comparison ends, and
// the list is empty.
func (c *digestComparison) evaluateDigests(self string, servers []raft.Server, leads bool) (agreed string, differ []string, news bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !leads {
		c.index = 0 // no longer the leader: end the comparison, so that a later one starts over even at the same index
	}
	if c.index == 0 {
		news, c.differ = len(c.differ) > 0, nil
		return "", nil, news
	}
	known := map[string]string{self: c.own}
	for _, s := range servers {
		if digest := c.others[string(s.ID)]; digest != "" {
			known[string(s.ID)] = digest
		}
	}
	several, silent := c.findMajority(servers, known)
	c.rounds++
	if c.agreed == "" && silent && (!several || c.rounds <= silentVoterPolls) {
		return "", c.differ, false // no majority for one digest yet, so keep the previous list of differing members
	}
	for _, s := range servers {
		member := string(s.ID)
		digest, answered := known[member]
		differs := slices.Contains(c.differ, member) // a member that sent no digest keeps its previous verdict
		if answered {
			differs = digest != c.agreed && (c.agreed != "" || several)
		}
		if differs {
			differ = append(differ, member)
		}
	}
	slices.Sort(differ)
	news = !slices.Equal(differ, c.differ)
	c.differ = differ
	return c.agreed, differ, news
}

// findMajority records the digest that a majority of the voters has, if there is one. It reports whether the
// voters have different digests, and whether any voter has not sent one.
func (c *digestComparison) findMajority(servers []raft.Server, known map[string]string) (several, silent bool) {
	votes, voters := map[string]int{}, 0
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if digest, answered := known[string(s.ID)]; answered {
			votes[digest]++
		} else {
			silent = true
		}
	}
	for digest, count := range votes {
		if 2*count > voters {
			c.agreed, c.last = digest, c.index
		}
	}
	return len(votes) > 1, silent
}

// Own returns the log index at which the members' states are compared, and the hash of this node's state there.
func (c *digestComparison) Own() (index uint64, digest string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.index, c.own
}
