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
	others map[string]string // by server id
	agreed string            // of a majority of voters; empty if it is not known
	differ []string          // members that have another digest than the majority, or all where there is none
	last   uint64            // the last index with a majority
	rounds int               // polls since the comparison began
}

// ask begins the comparison at an index where this node has made its last digest, unless it is under
// way. It returns the digest on which a majority agrees, empty if that is not known.
func (c *digestComparison) ask(index uint64, own string) (agreed string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if index != c.index {
		c.index, c.own, c.others, c.agreed, c.rounds = index, own, map[string]string{}, "", 0
	}
	return c.agreed
}

// heard records a member's digest at an index, or index 0 if the leader requested none.
func (c *digestComparison) heard(member string, index uint64, digest string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if index > 0 && index == c.index && digest != "" {
		c.others[member] = digest
	}
}

// AgreedIndex returns the last index at which a majority agreed.
func (c *digestComparison) AgreedIndex() uint64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.last
}

// patience is after how many polls differing voters are reported although another one is silent, which would tell
// who is right but may be down for long.
const patience = 3

// settle compares what is known and returns the digest of a majority of the voters, the members
// that have another one, and whether that is news. A member that differed and is silent now still
// differs. If this node no longer leads, the comparison ends, and no member differs.
func (c *digestComparison) settle(self string, servers []raft.Server, leads bool) (agreed string, differ []string, news bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !leads {
		c.index = 0 // ask starts over, also at the same index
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
	several, silent := c.count(servers, known)
	c.rounds++
	if c.agreed == "" && silent && (!several || c.rounds <= patience) {
		return "", c.differ, false // nothing is known of this index yet
	}
	for _, s := range servers {
		member := string(s.ID)
		digest, answered := known[member]
		differs := slices.Contains(c.differ, member) // as before, if it is silent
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

// count notes the digest of a majority of the voters. It reports whether the voters have several
// digests, and whether one of them is silent.
func (c *digestComparison) count(servers []raft.Server, known map[string]string) (several, silent bool) {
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

// Own returns this node's digest and its index.
func (c *digestComparison) Own() (index uint64, digest string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.index, c.own
}
