package fsm

import (
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// Apply implements raft.FSM. Raft itself uses ApplyBatch; RecoverCluster calls this.
func (m *Machine) Apply(entry *raft.Log) any { return m.ApplyBatch([]*raft.Log{entry})[0] }

// ApplyBatch implements raft.BatchingFSM. For each entry it returns a []command.Result, nil for a
// configuration, or an error: ErrReplayed, ErrClosed, or the failure after which nothing more is
// applied.
func (m *Machine) ApplyBatch(entries []*raft.Log) []any {
	m.mu.Lock()
	defer m.mu.Unlock()
	started := time.Now() // only for metrics; it does not affect the state
	m.suspect.Begin()
	defer m.suspect.Done()
	answers := make([]any, len(entries))
	committed := 0 // number of this batch's entries whose writes are already committed to the store
	for i, entry := range entries {
		answer, err := m.applyEntry(entry)
		if err == nil && (i == len(entries)-1 || m.digestDue || m.trimDue || m.overlay.size() > commitBytes) {
			if err = m.commitBatch(); err == nil {
				committed = i + 1
			}
		}
		if err != nil {
			m.refuseAll(answers[committed:], entry, err)
			return answers
		}
		answers[i] = answer
	}
	m.stats.observeBatch(entries, time.Since(started))
	return answers
}

// refuseAll puts the state machine into its permanent failed state because of err at entry, unless it has already
// failed or is closed. It then sets every element of answers to the error.
func (m *Machine) refuseAll(answers []any, entry *raft.Log, err error) {
	if !errors.Is(err, ErrFailed) && !errors.Is(err, ErrClosed) {
		m.latchFailure(fmt.Errorf("entry %d of term %d: %w", entry.Index, entry.Term, err))
		err = m.Err()
	}
	for i := range answers {
		answers[i] = err
	}
}

// applyEntry applies one log entry. It updates the state in memory, and buffers the entry's writes until the batch
// is committed to the store. After an error, the state machine must stop.
func (m *Machine) applyEntry(entry *raft.Log) (any, error) {
	if err := m.checkUsable(); err != nil {
		return nil, err
	}
	if entry.Index <= m.state.applied.index {
		if p := (position{entry.Index, entry.Term}); m.state.terms.contradictsEntry(p) {
			return nil, errDiverged(p.index, m.state.terms.termAt(p.index), p.term)
		}
		return ErrReplayed, nil
	}
	var answer any
	switch entry.Type {
	case raft.LogCommand:
		results, err := m.applyCommands(entry)
		if err != nil {
			return nil, err
		}
		answer = results
	case raft.LogConfiguration:
		members, err := decodeConfiguration(entry.Index, entry.Data)
		if err != nil {
			return nil, err
		}
		m.state.members, m.state.membersChanged = members, true
	}
	m.state.advanceTo(position{entry.Index, entry.Term})
	m.state.terms.noteEntry(entry)
	return answer, m.Err() // do not commit if Pebble has reported corruption during a read
}

func (m *Machine) checkUsable() error {
	if m.stores.closing.Load() {
		return ErrClosed
	}
	return m.Err()
}

func (m *Machine) applyCommands(entry *raft.Log) (results []command.Result, err error) {
	deaths := m.suspect.Next(entry.Index, entry.Term)
	err = command.UseEntry(entry.Data, func(decoded command.Entry) (err error) {
		if deaths > 0 {
			if err := m.checkSuspectEntry(entry.Index, deaths, decoded.Commands); err != nil {
				return err
			}
		}
		results, err = m.applyDecoded(entry.Index, decoded)
		return err
	})
	return results, err
}

func (m *Machine) applyDecoded(index uint64, decoded command.Entry) (_ []command.Result, err error) {
	// Record whether the timestamps of log entries have stopped advancing, as they do after the leader's clock was
	// set back. Such a leader stamps each entry one microsecond after the previous one, so that also counts as
	// stopped.
	m.state.timeStands = decoded.Time <= m.state.time+1
	m.state.time = max(decoded.Time, m.state.time+1)
	if err := m.state.entry.begin(m.overlay); err != nil {
		return nil, err
	}
	results := make([]command.Result, len(decoded.Commands))
	for i := range decoded.Commands {
		c := &decoded.Commands[i]
		// The keys of different commands ascend only by chance, and an iterator would search the memtables for them.
		if err := m.reader.sequential.endRun(); err != nil {
			return nil, err
		}
		if results[i], err = m.applyCommand(index, c); err != nil {
			return nil, fmt.Errorf("command %d, %s: %w", i, c.Type, err)
		}
	}
	return results, nil
}

// errDeadly is the failure of a machine that refuses an entry because the process has repeatedly died
// while applying it.
var errDeadly = errors.New("this node has died while it applied the entry, and again at the next start")

// checkSuspectEntry handles a log entry that the process was applying when it crashed. deaths is the number of such
// crashes. If they are too few to prove that the entry is the cause (suspect.Proof), it logs a warning and returns
// nil, so that the entry is retried. Otherwise it returns errDeadly, which stops the node.
func (m *Machine) checkSuspectEntry(index uint64, deaths int, commands []command.Command) error {
	var largest command.Command
	for _, c := range commands {
		if len(c.Payload) >= len(largest.Payload) {
			largest = c
		}
	}
	what := fmt.Sprintf("its largest command is %s of %d bytes, issuer %q", largest.Type, len(largest.Payload), largest.Issuer)
	wayOut := shell.Command("dapple skip-entry --data-dir %s --index %s", filepath.Dir(m.cfg.Dir), index)
	if deaths < suspectProof {
		m.cfg.Logger.Warn("the last run ended while it applied this entry; trying it once more", "index", index, "entry", what)
		return nil
	}
	return fmt.Errorf("%w; %s. Give the node more memory, and remove %s to try again. "+
		"If all nodes still stop here, skip the entry on each, which discards its writes even if they were acknowledged: %s",
		errDeadly, what, filepath.Join(m.cfg.Dir, suspectFileName), wayOut)
}
