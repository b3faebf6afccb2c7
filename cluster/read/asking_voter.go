package read

import "github.com/hashicorp/raft"

// indexForVoter returns the commit index without a round of calls, if this leader and the voter that asks for it
// are a majority in one term. request holds the term and the id of the asking node, which read that term after its
// reads had arrived.
//
// The index is valid only for those reads, because the request may be of any age. So it does not count as a
// confirmation of the leadership. See DESIGN.md.
func (r *Reader) indexForVoter(request []byte) (index uint64, ok bool) {
	term, asker, ok := decodeTerm(request)
	v, c := r.Leadership.Get(), r.Raft()
	if !ok || !v.Leading || !v.Ready || term != v.Term {
		return 0, false
	}
	index = c.CommitIndex()
	if !areMajority(r.Servers(), c.ID, asker) {
		return 0, false
	}
	return index, c.CurrentTerm() == v.Term && c.State() == raft.Leader
}

// areMajority reports whether a and b are two voters, and more than half of the voters among servers.
func areMajority(servers []raft.Server, a, b raft.ServerID) bool {
	voters, have := 0, 0
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == a || s.ID == b {
			have++
		}
	}
	return have == 2 && have > voters/2
}
