package fsm

import (
	"encoding/binary"
	"fmt"
	"sync"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// localTerms names the node-local key that stores the timeline, the history of the Raft terms that the state has
// applied. The name is on disk, so it must not change.
const localTerms = "terms"

// maxSpans is the number of most recent Raft terms for which the state remembers the range of applied entries.
const maxSpans = 1024

// span records that the state has applied entries of one term from index first to last. The terms
// between two spans are unknown, because Raft's own no-ops never reach the state machine.
type span struct {
	term, first, last uint64
	// checksum is that of the first entry, or 0 if it is not known. It tells two leaders of one term apart.
	checksum uint64
}

// timeline lists the Raft terms whose entries the state machine has applied, in ascending order. Two states whose
// timelines contradict each other have applied different entries. Snapshots carry it; digests leave it out.
type timeline []span

// extendTo returns the history of applied Raft terms, extended to the later log position p. It also reports
// whether p starts a new term.
func (t timeline) extendTo(p position) (timeline, bool) {
	if k := len(t); k > 0 && t[k-1].term == p.term {
		t[k-1].last = max(t[k-1].last, p.index)
		return t, false
	}
	t = append(t, span{term: p.term, first: p.index, last: p.index})
	return t[max(0, len(t)-maxSpans):], true
}

// contradictsEntry reports whether the applied Raft terms in t conflict with a log that has an entry with the
// index and term of p. Terms never decrease along a log, so it also detects conflicts at indexes between the
// recorded ranges.
func (t timeline) contradictsEntry(p position) bool {
	for _, s := range t {
		if (p.index >= s.first && p.term < s.term) || (p.index <= s.last && p.term > s.term) {
			return true
		}
	}
	return false
}

// termAt returns the Raft term of the entry at an index. An index between the recorded ranges of two terms counts
// for the later term.
func (t timeline) termAt(index uint64) (term uint64) {
	for _, s := range t {
		term = s.term
		if index <= s.last {
			break
		}
	}
	return term
}

func appendTimeline(b []byte, t timeline) []byte {
	b = append(b, localFormat)
	b = binary.AppendUvarint(b, uint64(len(t)))
	for _, s := range t {
		b = binary.AppendUvarint(b, s.term)
		b = binary.AppendUvarint(b, s.first)
		b = binary.AppendUvarint(b, s.last)
	}
	return b
}

func parseTimeline(b []byte) (timeline, error) {
	r := newReader(b)
	t := make(timeline, r.Count(3))
	for i := range t {
		t[i] = span{term: r.Uvarint(), first: r.Uvarint(), last: r.Uvarint()}
	}
	return t, checkRecordEnd(r, "timeline")
}

// loadTimeline reads the timeline (the history of applied Raft terms) of a store whose last applied entry is at
// the given position. Older releases do not update the timeline, so it may be missing or end in another term.
// loadTimeline then starts a new one, and changed is true.
func loadTimeline(v kv.View, at position) (t timeline, changed bool, err error) {
	value, found, err := v.Get(kv.LocalKey(localTerms))
	if err == nil && found {
		t, err = parseTimeline(value)
	}
	if err == nil {
		err = t.loadChecksums(v)
	}
	if err != nil || at.index == 0 {
		return nil, false, err
	}
	if k := len(t); k == 0 || t[k-1].term != at.term {
		return timeline{{term: at.term, first: at.index, last: at.index}}, true, nil
	}
	t, _ = t.extendTo(at)
	return t, false, nil
}

// errDiverged is the error of an index at which this state and the cluster's have applied entries
// of different terms.
func errDiverged(index, own, other uint64) error {
	return fmt.Errorf("%w: at index %d it has applied an entry of term %d, the cluster one of term %d", halt.ErrDiverged, index, own, other)
}

// publishedPosition holds a copy of the last applied log position and of the history of applied Raft terms. Other
// goroutines may read it while the state machine applies entries.
type publishedPosition struct {
	mu    sync.Mutex
	at    position
	terms timeline
}

func (p *publishedPosition) set(at position, terms timeline) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.at = at
	p.terms = append(p.terms[:0], terms...)
}

// advanceInTerm sets the published log position to at, if at is in the same Raft term and not earlier. Otherwise
// it does nothing and returns false.
func (p *publishedPosition) advanceInTerm(at position) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	k := len(p.terms)
	if k == 0 || p.terms[k-1].term != at.term || at.index < p.at.index {
		return false
	}
	p.at, p.terms[k-1].last = at, at.index
	return true
}

// Position returns the index and term of the last applied Raft log entry whose effect is visible to readers
// (Machine.View).
func (m *Machine) Position() (index, term uint64) {
	m.position.mu.Lock()
	defer m.position.mu.Unlock()
	return m.position.at.index, m.position.at.term
}

// Contradicts reports whether the state has applied entries that conflict with an entry of this index and term.
func (m *Machine) Contradicts(index, term uint64) bool {
	m.position.mu.Lock()
	defer m.position.mu.Unlock()
	return m.position.terms.contradictsEntry(position{index, term})
}
