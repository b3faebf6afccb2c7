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

// maxClosed is the number of closed session ids that are remembered per node name. A delayed RegisterSession
// command for one of these ids is refused, instead of reopening the session.
const maxClosed = 16

type session struct {
	id     command.SessionID
	member Member
	lowest uint64 // the session's node has received the results of all its commands with a lower sequence number
	kept   []keptResult
	// bytes is the total size of the messages and payloads of the command results that the session keeps for
	// retries.
	bytes  int
	closed []command.SessionID

	// touched is set if the session has changed since it was last written to the store.
	touched bool
}

// sessions holds the open sessions, by id and by node name. Each node has one. It records the results of the node's
// recent commands, so that a command that is sent again is not executed twice.
type sessions struct {
	byID   map[command.SessionID]*session
	byNode map[string]*session
	// touched lists the changed sessions that the next commit to the store must write, in the order of their first
	// change.
	touched []*session
}

func loadSessions(v kv.View) (sessions, error) {
	all := sessions{byID: map[command.SessionID]*session{}, byNode: map[string]*session{}}
	stored, err := listSessions(v)
	for _, s := range stored {
		all.byID[s.id], all.byNode[s.member.Node] = s, s
	}
	return all, err
}

func listSessions(v kv.View) ([]*session, error) {
	low, high := kv.SessionRange()
	return kv.Collect(kv.Records(v, low, high, func(key, first []byte) (*session, error) {
		value, err := kv.CompleteLong(v, key, first)
		if err != nil {
			return nil, err
		}
		return parseSession(value)
	}))
}

func (all *sessions) markChanged(s *session) {
	if !s.touched {
		s.touched = true
		all.touched = append(all.touched, s)
	}
}

// writeChanged writes each session that has changed since the last commit to the store, as one record.
func (all *sessions) writeChanged(tx changes.Tx) error {
	for _, s := range all.touched {
		s.touched = false
		if all.byID[s.id] == s { // skip a session that a newer session of the same node has replaced
			if err := kv.PutLong(tx, kv.SessionKey(s.member.Node), appendSession(nil, s)); err != nil {
				return err
			}
		}
	}
	all.touched = all.touched[:0]
	return nil
}

// registerSession opens a session, and closes the earlier one of the same node name. Repeating a
// registration only updates the node's details. Registering a closed session is refused.
func (all *sessions) registerSession(c *command.RegisterSession) error {
	if len(c.Session) != len(command.SessionID{}) || c.Node == "" || strings.IndexByte(c.Node, 0) >= 0 {
		return command.Errorf(command.CodeInvalidValue, "a session needs 16 bytes and a node name without zero bytes")
	}
	id := command.SessionID(c.Session)
	if id == (command.SessionID{}) {
		return command.Errorf(command.CodeInvalidValue, "a session of zeros means no session")
	}
	if same := all.byID[id]; same != nil && same.member.Node != c.Node {
		return command.Errorf(command.CodeInvalidValue, "the session belongs to node %s", same.member.Node)
	}
	s := all.byNode[c.Node]
	if s != nil && slices.Contains(s.closed, id) {
		return command.Errorf(command.CodeSessionUnknown, "the session was closed by a later one of node %s", c.Node)
	}
	if s == nil || s.id != id {
		next := &session{id: id}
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

// Member holds the details that a node gave when it registered its session.
type Member struct {
	// Node is the node's name. ServerID is its Raft server id, which changes if the node rejoins with an empty data
	// folder.
	Node, ServerID string
	// HTTPAddress is the URL at which clients reach the node.
	HTTPAddress string
	// Version is the program's version.
	Version string
}

// Members lists the nodes that have a session, sorted by name. It does not tell who votes or is up.
func (m *Machine) Members() ([]Member, error) {
	v, err := m.View()
	if err != nil {
		return nil, err
	}
	defer v.Close()
	var members []Member
	stored, err := listSessions(v)
	for _, s := range stored {
		members = append(members, s.member)
	}
	return members, err
}

func appendSession(b []byte, s *session) []byte {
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

// parseSession decodes the stored record of a session. The result does not alias b.
func parseSession(b []byte) (*session, error) {
	r := newReader(bytes.Clone(b))
	s := &session{}
	copy(s.id[:], r.Take(uint64(len(s.id))))
	s.member = Member{Node: string(r.Bytes()), ServerID: string(r.Bytes()), HTTPAddress: string(r.Bytes()), Version: string(r.Bytes())}
	s.lowest = r.Uvarint()
	for range r.Count(len(s.id)) {
		var id command.SessionID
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
