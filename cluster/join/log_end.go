package join

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// EntryMark identifies a log entry by index, term and checksum. Index and term are normally enough. But if a
// node has forgotten its vote, one term may have two leaders, whose different entries Raft cannot tell apart.
type EntryMark struct {
	Index uint64 `json:"index"`
	Term  uint64 `json:"term"`
	Seal  []byte `json:"seal"`
}

// isBefore reports whether a log that ends with m loses an election to one that ends with other. A nil mark
// stands for an empty log.
func (m *EntryMark) isBefore(other *EntryMark) bool {
	return other != nil && (m == nil || m.Term < other.Term || m.Term == other.Term && m.Index < other.Index)
}

// logEnd returns the index, term and checksum of the last entry in the Raft log, or of the last entry that the
// state machine has applied, whichever is later. The latter has no checksum.
func (j *Joiner) logEnd() *EntryMark {
	index, term := j.Config.Machine.Position()
	end := &EntryMark{Index: index, Term: term}
	// Ignore the error: the log store itself stops the node if the log is damaged.
	if last, _ := j.lastEntry(); end.isBefore(last) {
		return last
	}
	return end
}

// lastEntry returns the last entry of the log, nil if that is empty.
func (j *Joiner) lastEntry() (*EntryMark, error) {
	last, err := j.Store.LastIndex()
	if err != nil || last == 0 {
		return nil, err
	}
	var l raft.Log
	err = j.Store.GetLog(last, &l)
	switch {
	case errors.Is(err, raft.ErrLogNotFound): // the log was truncated after LastIndex returned
		return nil, nil
	case err != nil:
		// Return a read failure as an error. Otherwise a damaged entry could be mistaken for one that differs from the
		// other members' logs.
		return nil, err
	}
	return &EntryMark{Index: l.Index, Term: l.Term, Seal: raftlog.Checksum(&l)}, nil
}

// logContradicts reports whether the log has an entry with the index and term of other, but with different
// content.
func (j *Joiner) logContradicts(other *EntryMark) bool {
	if other == nil {
		return false
	}
	var l raft.Log
	if err := j.Store.GetLog(other.Index, &l); err != nil || l.Term != other.Term {
		return false
	}
	return !bytes.Equal(raftlog.Checksum(&l), other.Seal)
}

// errTwoHistories returns the error for a node that finds a cluster with a leader, but whose own Raft log has
// different entries for the same term. by is the member whose log it was compared with.
func errTwoHistories(by string) error {
	return fmt.Errorf("%w: its log and that of %s have different entries of one term, so that a vote was forgotten", halt.ErrDiverged, core.NameOf(by))
}
