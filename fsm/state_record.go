package fsm

import (
	"encoding/binary"
	"errors"
	"fmt"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// errLocalRecord is returned if a record of the state machine's own bookkeeping, such as the last applied log index
// or the Raft membership, does not parse.
var errLocalRecord = errors.New("malformed record of the state machine")

// readLocal reads the position of the last applied log entry and the Raft membership from the store. Both are zero
// in an empty store.
func readLocal(get func(key []byte) ([]byte, bool, error)) (p position, m membership, err error) {
	value, found, err := get(kv.LocalKey(localApplied))
	if err != nil || !found {
		return p, m, err
	}
	if p, err = parsePosition(value); err != nil {
		return p, m, err
	}
	value, found, err = get(kv.LocalKey(localMembers))
	if err != nil || !found {
		return p, m, err
	}
	m, err = parseMembership(value)
	return p, m, err
}

func appendPosition(b []byte, p position) []byte {
	b = append(b, localFormat)
	b = binary.AppendUvarint(b, p.index)
	return binary.AppendUvarint(b, p.term)
}

func parsePosition(b []byte) (position, error) {
	r := newReader(b)
	p := position{index: r.Uvarint(), term: r.Uvarint()}
	return p, checkRecordEnd(r, "applied index")
}

func appendMembership(b []byte, m membership) []byte {
	b = append(b, localFormat)
	b = binary.AppendUvarint(b, m.index)
	b = binary.AppendUvarint(b, uint64(len(m.servers)))
	for _, s := range m.servers {
		b = binary.AppendUvarint(b, uint64(s.Suffrage))
		b = command.AppendBytes(b, string(s.ID))
		b = command.AppendBytes(b, string(s.Address))
	}
	return b
}

func parseMembership(b []byte) (membership, error) {
	r := newReader(b)
	m := membership{index: r.Uvarint()}
	for range r.Count(3) {
		m.servers = append(m.servers, raft.Server{
			Suffrage: raft.ServerSuffrage(r.Uvarint()),
			ID:       raft.ServerID(r.Bytes()),
			Address:  raft.ServerAddress(r.Bytes()),
		})
	}
	return m, checkRecordEnd(r, "membership")
}

// decodeConfiguration decodes a configuration entry. Raft's own decoder panics if it cannot.
func decodeConfiguration(index uint64, data []byte) (m membership, err error) {
	defer func() {
		if r := recover(); r != nil {
			err = fmt.Errorf("configuration entry does not decode: %v", r)
		}
	}()
	return membership{index: index, servers: raft.DecodeConfiguration(data).Servers}, nil
}

func newReader(b []byte) *command.FieldReader {
	if len(b) == 0 || b[0] != localFormat {
		return &command.FieldReader{Bad: true}
	}
	return &command.FieldReader{Rest: b[1:]}
}

// checkRecordEnd returns an error if the record is malformed or has bytes left over.
func checkRecordEnd(r *command.FieldReader, what string) error {
	if r.Bad || len(r.Rest) != 0 {
		return fmt.Errorf("%s: %w", what, errLocalRecord)
	}
	return nil
}
