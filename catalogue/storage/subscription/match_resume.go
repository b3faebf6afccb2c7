package subscription

import (
	"bytes"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// pausePrice is the cost, in record reads, after which a command suspends the comparison of one collection with
// the subscriptions. The collection stays queued, and kv.TableComparing stores the subscription at which the next
// command resumes. Below feature level 10, a comparison is never suspended.
const pausePrice = 25_000

// resumeKey returns the key that stores how far a collection's comparison with the subscriptions has got. queued
// is the collection's key in the queue of new (kv.TableUnmatched) or edited (kv.TableEdited) collections.
func resumeKey(queued []byte) []byte { return append([]byte{kv.TableComparing}, queued...) }

// sortKey returns a key that sorts subscriptions in the order in which they are matched: by priority, account and
// name.
func (s matcher) sortKey() []byte {
	return append(kv.AppendID(kv.AppendID(nil, s.Priority), s.Account), s.Name...)
}

// remainingMatchers returns the subscriptions with which a queued collection has yet to be compared.
func (m *matching) remainingMatchers(queued []byte) (rest []matcher, resumed bool, err error) {
	if !m.queued || !m.level10 {
		return m.active, false, nil
	}
	from, found, err := m.tx.Get(resumeKey(queued))
	if err != nil || !found {
		return m.active, false, err
	}
	first, _ := slices.BinarySearchFunc(m.active, from, func(s matcher, from []byte) int { return bytes.Compare(s.sortKey(), from) })
	m.tx.Delete(resumeKey(queued))
	return m.active[first:], true, nil
}
