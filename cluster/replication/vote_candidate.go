package replication

import (
	"bytes"
	"slices"

	"github.com/hashicorp/raft"
)

// candidateSeparator separates the candidate's address from its server id in a Raft vote request. No address
// contains it.
var candidateSeparator = []byte{0}

// nameCandidate adds the candidate's server id to the address in a vote request. Raft records a vote
// by that address, and repeats the vote for any request with the same term and address. So a member
// that took over a candidate's address could be elected in the same term as that candidate.
func nameCandidate(h *raft.RPCHeader) {
	if len(h.Addr) > 0 {
		h.Addr = slices.Concat(h.Addr, candidateSeparator, h.ID)
	}
}

// DecodePeer implements raft.Transport. Vote requests carry the candidate's server id after its address. DecodePeer
// strips the id, because Raft compares the address with its current leader's to tell whether the candidate is that
// leader.
func (t *Transport) DecodePeer(encoded []byte) raft.ServerAddress {
	address, _, _ := bytes.Cut(encoded, candidateSeparator)
	return t.NetworkTransport.DecodePeer(address)
}
