package fsm

import (
	"encoding/binary"
	"hash/fnv"
	"slices"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// localChecksums names the node-local key that stores the checksums of the timeline's spans. They have their own key,
// because earlier releases refuse a timeline with further fields. The name is on disk, so it must not change.
const localChecksums = "term-checksums"

// noteEntry records the checksum of the last applied entry, if it is the first of its term. That entry is
// normally TermStart, with the leader's name and time, so it differs between two leaders of one term.
func (t timeline) noteEntry(entry *raft.Log) {
	s := &t[len(t)-1]
	if s.first != entry.Index {
		return
	}
	sum := fnv.New64a()
	for _, part := range [...][]byte{binary.AppendUvarint(nil, entry.Index), entry.Data} {
		sum.Write(part) // a hash.Hash never returns an error
	}
	s.checksum = sum.Sum64()
}

// contradicts reports whether no log can have the entries of both spans.
func (s span) contradicts(other span) bool {
	switch {
	case s.term < other.term:
		return s.last >= other.first
	case s.term > other.term:
		return other.last >= s.first
	}
	return s.checksum != 0 && other.checksum != 0 && s.checksum != other.checksum
}

// forkFrom reports whether two states have applied different entries at one index. If so, it returns the index after
// the last entry that they are known to share. A state that is only behind the other has no fork.
func (t timeline) forkFrom(other timeline) (index uint64, found bool) {
	if !slices.ContainsFunc(t, func(s span) bool { return slices.ContainsFunc(other, s.contradicts) }) {
		return 0, false
	}
	index = t[0].first
	for _, s := range t {
		if i := slices.IndexFunc(other, func(o span) bool { return o.term == s.term }); i >= 0 && !s.contradicts(other[i]) {
			index = min(s.last, other[i].last) + 1
		}
	}
	return index, true
}

func appendChecksums(b []byte, t timeline) []byte {
	b = append(b, localFormat)
	b = binary.AppendUvarint(b, uint64(len(t)))
	for _, s := range t {
		b = binary.AppendUvarint(b, s.term)
		b = binary.AppendUvarint(b, s.checksum)
	}
	return b
}

// parseChecksums gives the spans their checksums. The record may lack spans and have others, because an earlier
// release may have changed the timeline since.
func (t timeline) parseChecksums(b []byte) error {
	r, byTerm := newReader(b), map[uint64]uint64{}
	for range r.Count(2) {
		term := r.Uvarint()
		byTerm[term] = r.Uvarint()
	}
	for i := range t {
		t[i].checksum = byTerm[t[i].term]
	}
	return checkRecordEnd(r, "checksums of the timeline")
}

func (t timeline) loadChecksums(v kv.View) error {
	value, found, err := v.Get(kv.LocalKey(localChecksums))
	if err == nil && found {
		err = t.parseChecksums(value)
	}
	return err
}

// appliedTerms returns a copy of the published timeline.
func (p *publishedPosition) appliedTerms() timeline {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.terms)
}

// History describes the entries that the state has applied, for ForkFrom at another node. It reads no file.
func (m *Machine) History() []byte {
	t := m.position.appliedTerms()
	return appendChecksums(command.AppendBytes(nil, appendTimeline(nil, t)), t)
}

// ForkFrom reports whether this state and the one with the given History have applied different entries at one
// index. If so, it returns the index from which they differ. An empty or unreadable history proves no fork.
func (m *Machine) ForkFrom(history []byte) (index uint64, found bool) {
	r := &command.FieldReader{Rest: history}
	other, err := parseTimeline(r.Bytes())
	if err != nil {
		return 0, false
	}
	if err := other.parseChecksums(r.Rest); err != nil {
		return 0, false
	}
	return m.position.appliedTerms().forkFrom(other)
}
