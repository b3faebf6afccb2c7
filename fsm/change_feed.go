package fsm

import (
	"github.com/cockroachdb/pebble/v2"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// recordChanges advances the catalogue's revision counter after a command, and writes the command's events to the
// change feed.
func (m *Machine) recordChanges(at kv.Stamp, index uint64) {
	noted := &m.overlay.noted
	m.state.revision += max(noted.Count(), 1)
	for key, value := range noted.Records(at, index, m.state.feed.Total) {
		m.overlay.Put(key, value)
		m.state.feed.Total += changes.RecordSize(key, value)
		m.state.feedChanged = true
	}
	noted.Begin() // frees large buffers now, because the next command may be long in coming
}

// trimChanges executes command.TrimChanges, which drops the oldest records of the change feed. It only advances the
// feed's start, and forces a commit after the current log entry. That commit deletes the records.
func trimChanges(m *Machine, at kv.Stamp, c *command.TrimChanges) ([]byte, error) {
	feed, due, err := changes.Trim(m.state.feed, at, c)
	if err != nil || !due {
		return nil, err
	}

	if m.state.entry.level >= kv.Level20 {
		if feed.ThroughTime, err = changes.TimeOf(m.overlay, feed.Through, at.Time); err != nil {
			return nil, err
		}
	}

	m.state.feed, m.state.feedChanged, m.trimDue = feed, true, true
	return nil, nil
}

// deleteTrimmed adds to a batch the deletion of the old change feed records that a TrimChanges command has dropped,
// if any. Call it after the batch's other writes.
func (m *Machine) deleteTrimmed(batch *pebble.Batch) error {
	if !m.trimDue {
		return nil
	}
	m.trimDue = false
	low, high := changes.Range(m.state.feed.Through)
	return batch.DeleteRange(low, high, nil)
}
