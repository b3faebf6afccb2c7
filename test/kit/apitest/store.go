package apitest

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/registry"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// Fakes take the place of commands, by number.
type Fakes map[command.Type]func(tx changes.Tx, at kv.Stamp, payload []byte) ([]byte, error)

// Store is Proposer and Reader at once. It runs the catalogue's commands as the state machine does.
type Store struct {
	Mu       sync.Mutex
	Fakes    Fakes
	Tx       *txtest.Tx
	Index    uint64
	Revision uint64
	Time     int64
	// Fault, if set, is the error that Propose and View return.
	Fault error
	// Lost is the type of commands that do not get through, 0 for none.
	Lost command.Type
	// Full makes Admit refuse.
	Full atomic.Bool
	// Open counts the views that were not closed.
	Open atomic.Int64
	// Scanned counts the records that the scans of views have visited.
	Scanned atomic.Int64
	// changed is closed and replaced with each command; nil until a request waits.
	changed chan struct{}
	pace    share.Pace
}

// Admit implements Proposer.
func (m *Store) Admit(string, int, int) error {
	if m.Full.Load() {
		return Fault(command.CodeQueueFull)
	}
	return nil
}

// Propose implements Proposer.
func (m *Store) Propose(ctx context.Context, t command.Type, issuer string, payload []byte) (command.Result, error) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	if err := ctx.Err(); err != nil {
		return command.Result{}, err
	}
	if m.Fault != nil {
		return command.Result{}, m.Fault
	}
	if t == m.Lost && t != 0 {
		return command.Result{}, Fault(command.CodeNoLeader)
	}
	m.Index++
	m.Time++
	m.Revision = max(m.Revision, m.Tx.Revision()) + 1
	writes := m.Tx.Writes
	answer, err := m.execute(t, kv.Stamp{Revision: m.Revision, Time: m.Time, Issuer: issuer}, payload)
	refusedAfterWriting := err != nil && m.Tx.Writes != writes
	writes = m.Tx.Writes
	m.Revision = max(m.Revision, m.Tx.Revision())
	kv.PutClock(m.Tx, m.Revision, m.Time)
	m.Tx.Writes = writes // the clock is the machine's and not the command's
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
	var refusal *command.Error
	switch {
	case errors.As(err, &refusal):
		if refusedAfterWriting {
			return command.Result{}, errors.New("a refused command has written: " + refusal.Message)
		}
		return command.Result{Code: refusal.Code, Index: m.Index, Revision: m.Revision, Message: refusal.Message, Payload: refusal.Details}, nil
	case err != nil:
		return command.Result{}, err
	default:
		return command.Result{Index: m.Index, Revision: m.Revision, Payload: answer}, nil
	}
}

// execute runs a command, or what takes its place.
func (m *Store) execute(t command.Type, at kv.Stamp, payload []byte) ([]byte, error) {
	if fake := m.Fakes[t]; fake != nil {
		return fake(m.Tx, at, payload)
	}
	i := slices.IndexFunc(registry.All, func(c registry.Command) bool { return c.Number == t })
	if i < 0 {
		return nil, nil // those of the machine itself change nothing here
	}
	run := &registry.All[i]
	message := run.New()
	if err := proto.Unmarshal(payload, message); err != nil {
		return nil, err
	}
	before := m.Tx
	if run.Undoable {
		before = m.Tx.Clone()
	}
	answer, err := run.Run(m.Tx, at, message)
	if err != nil {
		m.Tx = before
	}
	return answer, err
}

// View implements Reader. The view holds the store until it is closed.
func (m *Store) View() (state.View, error) {
	m.Mu.Lock()
	if m.Fault != nil {
		defer m.Mu.Unlock()
		return nil, m.Fault
	}
	m.Open.Add(1)
	return &view{m.Tx, m}, nil
}

// AppliedIndex implements Reader.
func (m *Store) AppliedIndex() uint64 {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	return m.Index
}

// Generation implements Reader: each entry begins another.
func (m *Store) Generation() uint64 { return m.AppliedIndex() + 1 }

// Pace implements Reader. The store measures no work, so no account is slowed down.
func (m *Store) Pace() *share.Pace { return &m.pace }

// WaitApplied implements Reader.
func (m *Store) WaitApplied(ctx context.Context, index uint64) error {
	for {
		m.Mu.Lock()
		if m.Index >= index {
			m.Mu.Unlock()
			return nil
		}
		if m.changed == nil {
			m.changed = make(chan struct{})
		}
		changed := m.changed
		m.Mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}

// Adopt takes over the state of another store, as a node does that catches up.
func (m *Store) Adopt(other *Store) {
	m.Mu.Lock()
	m.Tx, m.Time = other.Tx, other.Time
	m.Mu.Unlock()
	m.Advance(other.Index)
}

// AwaitWaiter returns once a request waits in WaitApplied.
func (m *Store) AwaitWaiter(t *testing.T) {
	t.Helper()
	require.Eventually(t, func() bool {
		m.Mu.Lock()
		defer m.Mu.Unlock()
		return m.changed != nil
	}, 20*time.Second, time.Millisecond)
}

// Advance raises the applied index as if entries had come.
func (m *Store) Advance(index uint64) {
	m.Mu.Lock()
	defer m.Mu.Unlock()
	m.Index = index
	if m.changed != nil {
		close(m.changed)
		m.changed = nil
	}
}

type view struct {
	kv.View
	store *Store
}

func (v *view) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	return v.View.Scan(low, high, func(key, value []byte) (bool, error) {
		v.store.Scanned.Add(1)
		return visit(key, value)
	})
}

func (v *view) Index() uint64 { return v.store.Index }

func (v *view) Generation() uint64 { return v.store.Index + 1 }

func (v *view) ReleaseIterators() error { return nil }

func (v *view) Close() {
	v.store.Open.Add(-1)
	v.store.Mu.Unlock()
}

// Fault returns an error of the cluster with a code, which names an address.
func Fault(code command.Code) error {
	return &command.Error{Code: code, Message: "no leader of secret-host:9000"}
}

// Freshness answers what a test sets.
type Freshness struct {
	mu sync.Mutex // held by the methods
	// Index is the index that ReadIndex and HeardWithin return, unless err is set.
	Index  uint64
	Err    error
	Limit  time.Duration // that HeardWithin was last asked for
	Age    time.Duration // since the leader's last word
	Heard  time.Duration // what age is after ReadIndex and HeardWithin
	Alone  bool          // no leader was ever heard of
	Single bool          // the node is a single server
	// Reads is what ReportReads was last given.
	Reads string

	store *Store // whose applied index requests wait for
}

// Change calls change while no method runs. Use it once the server has goroutines that call them.
func (f *Freshness) Change(change func(*Freshness)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	change(f)
}

// KnowsLeader implements state.Freshness. It returns false if Err has the code CodeNoLeader.
func (f *Freshness) KnowsLeader() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Err == nil || command.CodeOf(f.Err) != command.CodeNoLeader
}

// ReportReads implements state.Freshness.
func (f *Freshness) ReportReads(state string) { f.Change(func(f *Freshness) { f.Reads = state }) }

// IsSingleServer implements state.Freshness.
func (f *Freshness) IsSingleServer() bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Single
}

// CheckStall implements state.Freshness. The disk never stalls.
func (f *Freshness) CheckStall() error { return nil }

// AwaitUnlessStalled implements state.Freshness.
func (f *Freshness) AwaitUnlessStalled(ctx context.Context, index uint64) error {
	return f.store.WaitApplied(ctx, index)
}

// CheckTime implements state.Freshness with the local clock.
func (f *Freshness) CheckTime() (time.Time, error) { return time.Now(), nil }

// ReadIndex implements state.Freshness.
func (f *Freshness) ReadIndex(context.Context) (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Age = f.Heard
	return f.Index, f.Err
}

// HeardWithin implements state.Freshness.
func (f *Freshness) HeardWithin(_ context.Context, limit time.Duration) (uint64, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.Limit, f.Age = limit, f.Heard
	return f.Index, f.Err
}

// LeaderContact implements state.Freshness.
func (f *Freshness) LeaderContact() (time.Duration, bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.Age, !f.Alone
}

// Log is a log that tests read while it is written.
type Log struct {
	mu sync.Mutex
	b  bytes.Buffer
}

// Write implements io.Writer.
func (l *Log) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.Write(p)
}

// String returns what was written.
func (l *Log) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.b.String()
}
