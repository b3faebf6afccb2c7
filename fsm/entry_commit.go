package fsm

import (
	"errors"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
)

// commitBatch writes the buffered changes of the applied commands (the overlay) to Pebble in one batch, together
// with the state machine's own records, such as sequences and the applied index. It then makes the new state visible
// to readers.
func (m *Machine) commitBatch() error {
	s, err := m.stores.acquire()
	if err != nil {
		return err
	}
	defer s.release()
	st, tx := m.state, m.overlay
	if err := st.sequences.writeChanged(tx); err != nil {
		return err
	}
	kv.PutClock(tx, st.revision, st.time)
	if st.feedChanged {
		changes.PutFeed(tx, st.feed)
	}
	tx.Put(kv.LocalKey(localApplied), appendPosition(nil, st.applied))
	if st.membersChanged {
		tx.Put(kv.LocalKey(localMembers), appendMembership(nil, st.members))
	}
	if st.termsChanged {
		tx.Put(kv.LocalKey(localTerms), appendTimeline(nil, st.terms))
		tx.Put(kv.LocalKey(localChecksums), appendChecksums(nil, st.terms))
	}
	if m.cfg.beforeCommit != nil {
		m.cfg.beforeCommit(tx)
	}
	// Pebble keeps the buffer of a batch for the next one, which may be a little larger, until a much smaller one uses it.
	size := tx.size() + batchOverhead*(len(tx.changes)+1)
	kept := min(max(1<<20, 4*size), maxReusedBytes)
	batch := s.db.NewBatchWithSize(size+min(size, kept)/8, pebble.WithMaxRetainedSizeBytes(kept))
	defer batch.Close()
	keys, err := tx.writeTo(batch, m.noteWrite)
	if err == nil {
		err = m.deleteTrimmed(batch)
	}
	if err != nil {
		return err
	}
	if tx.referenceChanged {
		m.reference.endGeneration()
	}
	if err := batch.Commit(pebble.NoSync); err != nil {
		return err
	}
	// Pebble only logs some failures instead of returning them from Commit, so check whether one was recorded.
	if err := m.Err(); err != nil {
		return err
	}
	if tx.referenceChanged {
		m.reference.beginGeneration(m.cfg.CacheBytes)
	}
	m.reader.gaps.Commit()
	st.membersChanged, st.feedChanged, st.termsChanged = false, false, false
	m.stats.observeCommit(keys)
	// This statistic counts only the reads that a compaction would speed up, which are the range scans. Most point
	// lookups are for names that do not exist yet, which Bloom filters rule out cheaply.
	m.stats.reads.Add(m.reader.scans)
	m.reader.scans = 0
	tx.reset()
	return errors.Join(m.reader.releaseIterators(), m.reader.unflushed.rotateFilters(), m.snapshots.invalidate(), m.afterCommit(s))
}

func (m *Machine) noteWrite(c *change) {
	m.reader.unflushed.addKey(c.key)
	m.counters.recordChange(c)
	if c.kind == changePut {
		m.reader.names.addKey(c.key)
		m.reader.gaps.Put(c.key)
	}
}

// afterCommit makes the state that has just been committed visible to readers. If a digest (a hash of the whole
// state) is due, it starts computing it.
func (m *Machine) afterCommit(s *store) error {
	if m.state.clusterID == nil {
		id, found, err := kv.ClusterID(m.overlay)
		if err != nil {
			return err
		}
		if found {
			m.state.clusterID = &id
			m.clusterID.Store(&id)
		}
	}
	if m.digestDue {
		m.digestDue = false
		m.digests.startDigest(m.state.applied.index, s, m.digestGently)
	}
	m.publishIndex()
	return nil
}

// batchOverhead is the space that Pebble's batch reserves for the kind and the lengths of one write.
const batchOverhead = 12

// commitBytes is the size of the buffered, uncommitted writes at which the state machine commits them before the
// end of the batch of log entries, so that large entries cannot exhaust memory.
const commitBytes = 2 << 20

// maxReusedBytes bounds the memory that the overlay's arena and Pebble's batch each keep for the next commit.
const maxReusedBytes = 8 << 20
