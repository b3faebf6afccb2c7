package fsm

import (
	"bytes"
	"encoding/binary"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// maxClosed is the number of closed sequence ids that are remembered per node name. A delayed RegisterSession
// command for one of these ids is refused, instead of reopening the sequence.
const maxClosed = 16

type sequence struct {
	id     command.SequenceID
	member Member
	lowest uint64 // the sequence's node has received the results of all its commands with a lower number
	kept   []keptResult
	// bytes is the total size of the messages and payloads of the command results that the sequence keeps for
	// retries.
	bytes  int
	closed []command.SequenceID

	// touched is set if the sequence has changed since it was last written to the store.
	touched bool
}

// sequences holds the open sequences, by id and by node name. Each node has one. It records the results of the node's
// recent commands, so that a command that is sent again is not executed twice.
type sequences struct {
	byID   map[command.SequenceID]*sequence
	byNode map[string]*sequence
	// touched lists the changed sequences that the next commit to the store must write, in the order of their first
	// change.
	touched []*sequence
}

func loadSequences(v kv.View) (sequences, error) {
	all := sequences{byID: map[command.SequenceID]*sequence{}, byNode: map[string]*sequence{}}
	stored, err := listSequences(v)
	for _, s := range stored {
		all.byID[s.id], all.byNode[s.member.Node] = s, s
	}
	return all, err
}

func listSequences(v kv.View) ([]*sequence, error) {
	low, high := kv.SequenceRange()
	return kv.Collect(kv.Records(v, low, high, func(key, first []byte) (*sequence, error) {
		value, err := kv.CompleteLong(v, key, first)
		if err != nil {
			return nil, err
		}
		return parseSequence(value)
	}))
}

func (all *sequences) markChanged(s *sequence) {
	if !s.touched {
		s.touched = true
		all.touched = append(all.touched, s)
	}
}

// writeChanged writes each sequence that has changed since the last commit to the store, as one record.
func (all *sequences) writeChanged(tx changes.Tx) error {
	for _, s := range all.touched {
		s.touched = false
		if all.byID[s.id] == s { // skip a sequence that a newer sequence of the same node has replaced
			if err := kv.PutLong(tx, kv.SequenceKey(s.member.Node), appendSequence(nil, s)); err != nil {
				return err
			}
		}
	}
	all.touched = all.touched[:0]
	return nil
}

// registerSequence opens a sequence, and closes the earlier one of the same node name. Repeating a
// registration only updates the node's details. Registering a closed sequence is refused.
func (all *sequences) registerSequence(c *command.RegisterSession) error {
	if len(c.Session) != len(command.SequenceID{}) || c.Node == "" || strings.IndexByte(c.Node, 0) >= 0 {
		return command.Errorf(command.CodeInvalidValue, "a session needs 16 bytes and a node name without zero bytes")
	}
	id := command.SequenceID(c.Session)
	if id == (command.SequenceID{}) {
		return command.Errorf(command.CodeInvalidValue, "a session of zeros means no session")
	}
	if same := all.byID[id]; same != nil && same.member.Node != c.Node {
		return command.Errorf(command.CodeInvalidValue, "the session belongs to node %s", same.member.Node)
	}
	s := all.byNode[c.Node]
	if s != nil && slices.Contains(s.closed, id) {
		return command.Errorf(command.CodeSequenceUnknown, "the session was closed by a later one of node %s", c.Node)
	}
	if s == nil || s.id != id {
		next := &sequence{id: id}
		if s != nil {
			delete(all.byID, s.id)
			next.closed = append(slices.Clone(s.closed), s.id)
			next.closed = next.closed[max(0, len(next.closed)-maxClosed):]
		}
		s = next
		all.byID[id], all.byNode[c.Node] = s, s
	}
	s.member = Member{Node: c.Node, ServerID: c.ServerId, HTTPAddress: c.HttpAddress, Version: c.Version}
	all.markChanged(s)
	return nil
}

// Member holds the details that a node gave when it registered its sequence.
type Member struct {
	// Node is the node's name. ServerID is its Raft server id, which changes if the node rejoins with an empty data
	// folder.
	Node, ServerID string
	// HTTPAddress is the URL at which clients reach the node.
	HTTPAddress string
	// Version is the program's version.
	Version string
}

// Members lists the nodes that have a sequence, sorted by name. It does not tell who votes or is up.
func (m *Machine) Members() ([]Member, error) {
	v, err := m.View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	var members []Member
	stored, err := listSequences(v)
	for _, s := range stored {
		members = append(members, s.member)
	}
	return members, err
}

func appendSequence(b []byte, s *sequence) []byte {
	b = append(b, localFormat)
	b = append(b, s.id[:]...)
	for _, text := range []string{s.member.Node, s.member.ServerID, s.member.HTTPAddress, s.member.Version} {
		b = command.AppendBytes(b, text)
	}
	b = binary.AppendUvarint(b, s.lowest)
	b = binary.AppendUvarint(b, uint64(len(s.closed)))
	for _, id := range s.closed {
		b = append(b, id[:]...)
	}
	b = binary.AppendUvarint(b, uint64(len(s.kept)))
	last := s.lowest
	for _, k := range s.kept {
		b = binary.AppendUvarint(b, k.seq-last)
		b = command.AppendResult(b, k.result)
		last = k.seq
	}
	return b
}

// parseSequence decodes the stored record of a sequence. The result does not alias b.
func parseSequence(b []byte) (*sequence, error) {
	r := newReader(bytes.Clone(b))
	s := &sequence{}
	copy(s.id[:], r.Take(uint64(len(s.id))))
	s.member = Member{Node: string(r.Bytes()), ServerID: string(r.Bytes()), HTTPAddress: string(r.Bytes()), Version: string(r.Bytes())}
	s.lowest = r.Uvarint()
	for range r.Count(len(s.id)) {
		var id command.SequenceID
		copy(id[:], r.Take(uint64(len(id))))
		s.closed = append(s.closed, id)
	}
	last := s.lowest
	for range r.Count(6) {
		last += r.Uvarint()
		result, rest, err := command.ParseResult(r.Rest)
		if err != nil {
			r.Fail()
			break
		}
		r.Rest = rest
		s.kept = append(s.kept, keptResult{last, result})
		s.bytes += len(result.Message) + len(result.Payload)
	}
	return s, checkRecordEnd(r, "session")
}
