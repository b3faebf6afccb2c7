package fsm

import (
	"cmp"
	"slices"

	"github.com/dapple-catalogue/dapple/command"
)

// A sequence makes commands execute exactly once. Each run of a node numbers its commands, and the state keeps
// the results of the commands that the node may still resend. These rules must never change, because replaying
// a log must always give the same state.
const (
	// maxKept and maxKeptBytes limit the number and total size of the command results that a sequence keeps until its
	// node acknowledges them. Beyond these limits, the oldest results are dropped. If their commands are sent again,
	// they are refused as stale instead of executed again.
	maxKept      = 16384
	maxKeptBytes = 8 << 20
)

// keptResult is the stored result of the command with number seq. A sequence keeps them in
// ascending order.
type keptResult struct {
	seq    uint64
	result command.Result
}

// checkDuplicate looks up the sequence of a command that has a number. If the command is a duplicate or its
// sequence is not open, it must not be executed. checkDuplicate then also returns the result for the sender, and a
// non-empty outcome, which labels the command in the metrics.
func (all *sequences) checkDuplicate(index uint64, c *command.Command) (s *sequence, result command.Result, outcome string) {
	s = all.byID[c.Sequence]
	if s == nil {
		return nil, command.Result{Code: command.CodeSequenceUnknown, Index: index, Message: "the session is not open"}, outcomeVoid
	}
	if c.Lowest > s.lowest {
		s.dropResultsBelow(c.Lowest)
		all.markChanged(s)
	}
	if c.Seq < s.lowest {
		return s, command.Result{Code: command.CodeStaleSequence, Index: index, Message: "the command was answered before"}, outcomeVoid
	}
	if place, found := s.findResult(c.Seq); found {
		return s, s.kept[place].result, outcomeRepeated
	}
	return s, command.Result{}, ""
}

// findResult returns the position of the result of command number seq among the results that the sequence keeps, and
// whether that result is there.
func (s *sequence) findResult(seq uint64) (int, bool) {
	if n := len(s.kept); n == 0 || s.kept[n-1].seq < seq {
		return n, false // fast path: a new sequence number is usually the highest so far
	}
	return slices.BinarySearchFunc(s.kept, seq, func(k keptResult, seq uint64) int { return cmp.Compare(k.seq, seq) })
}

func (s *sequence) keepResult(seq uint64, r command.Result) {
	place, _ := s.findResult(seq)
	s.kept = slices.Insert(s.kept, place, keptResult{seq, r})
	s.bytes += len(r.Message) + len(r.Payload)
	for len(s.kept) > maxKept || s.bytes > maxKeptBytes && len(s.kept) > 1 {
		s.dropResultsBelow(s.kept[0].seq + 1)
	}
}

// dropResultsBelow records that the sequence's node has received the results of all its commands with sequence
// numbers below lowest. It drops those results, which were kept in case the node resent a command.
func (s *sequence) dropResultsBelow(lowest uint64) {
	if lowest <= s.lowest {
		return
	}
	s.lowest = lowest
	gone, _ := s.findResult(lowest)
	for _, k := range s.kept[:gone] {
		s.bytes -= len(k.result.Message) + len(k.result.Payload)
	}
	s.kept = slices.Delete(s.kept, 0, gone)
}
