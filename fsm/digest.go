package fsm

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"log/slog"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"

	"github.com/cockroachdb/pebble/v2"
)

// keptDigests is the maximum number of finished digests (hashes of the state) that a node keeps. It also limits the
// number of digests that are pending.
const keptDigests = 16

const (
	// Hashing the state in the background sleeps for digestRest after each digestWork of work, so it uses a tenth
	// of a processor. Hashing it for a backup, or scanning its names, sleeps for copyRest, and uses half of one.
	digestWork = 10 * time.Millisecond
	digestRest = 9 * digestWork
	copyRest   = digestWork
	// digestKeys is the number of keys read between two checks of the clock.
	digestKeys = 256
)

// Digest returns the SHA-256, in hexadecimal, of all keys and values in a view that must be equal on all nodes.
func Digest(ctx context.Context, v kv.View) (string, error) {
	return digestOf(v, func() error { return ctx.Err() })
}

// gentleDigest computes the SHA-256 of the replicated state in v, as Digest does. To limit its CPU use, it sleeps
// for pause each time that it has hashed for the duration digestWork.
func gentleDigest(ctx context.Context, v kv.View, pause time.Duration) (string, error) {
	return digestOf(v, gentleSteps(ctx, pause))
}

// gentleSteps returns a function that a long scan calls after each key. The function sleeps for pause after each
// digestWork of work, and fails once ctx has ended.
//
//nolint:forbidigo // reading the clock is safe here: it only times the sleeps, and does not affect the scan's result
func gentleSteps(ctx context.Context, pause time.Duration) func() error {
	keys, since := 0, time.Now()
	return func() error {
		if keys++; keys%digestKeys != 0 || time.Since(since) < digestWork {
			return ctx.Err()
		}
		rest := time.NewTimer(pause)
		defer rest.Stop()
		select {
		case <-rest.C:
		case <-ctx.Done():
		}
		since = time.Now()
		return ctx.Err()
	}
}

// digestOf computes Digest, and calls next after each key. An error from next aborts the digest.
func digestOf(v kv.View, next func() error) (string, error) {
	h := sha256.New()
	low, high := kv.SharedRange()
	var lengths []byte
	err := v.Scan(low, high, func(key, value []byte) (bool, error) {
		lengths = binary.AppendUvarint(lengths[:0], uint64(len(key)))
		lengths = binary.AppendUvarint(lengths, uint64(len(value)))
		for _, part := range [...][]byte{lengths, key, value} {
			h.Write(part) // a hash.Hash never returns an error
		}
		return true, next()
	})
	if err != nil {
		return "", err
	}
	return hex.EncodeToString(h.Sum(nil)), nil
}

// digests computes hashes of the replicated state, by which nodes compare their copies. It computes them in the
// background, one at a time, and keeps the most recent ones.
type digests struct {
	log    *slog.Logger
	ctx    context.Context
	cancel context.CancelFunc
	permit chan struct{} // semaphore, held while a digest is computed
	tasks  sync.WaitGroup

	mu      sync.Mutex
	running map[uint64]bool
	done    []digestAt    // finished digests, the oldest first
	changed chan struct{} // closed and replaced when a digest ends
}

type digestAt struct {
	index  uint64
	digest string
}

func newDigests(log *slog.Logger) *digests {
	ctx, cancel := context.WithCancel(context.Background())
	return &digests{
		log: log, ctx: ctx, cancel: cancel, permit: make(chan struct{}, 1),
		running: map[uint64]bool{}, changed: make(chan struct{}),
	}
}

// startDigest starts hashing the current contents of the store s in the background, throttled if gently is set.
// The caller must keep the store open and prevent writes to it until startDigest returns.
func (d *digests) startDigest(index uint64, s *store, gently bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.running) >= keptDigests || d.ctx.Err() != nil {
		d.log.Warn("digest left out: too many in the making", "index", index)
		return
	}
	d.running[index] = true
	s.refs.Add(1)
	snapshot := s.db.NewSnapshot()
	d.tasks.Go(func() {
		defer s.release()
		d.runDigest(index, snapshot, gently)
	})
}

func (d *digests) runDigest(index uint64, snapshot *pebble.Snapshot, gently bool) {
	digest, err := d.computeDigest(snapshot, gently)
	if closing := snapshot.Close(); err == nil {
		err = closing
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.running, index)
	if err != nil {
		d.log.Warn("digest failed", "index", index, "error", err)
	} else {
		d.done = append(d.done, digestAt{index, digest})
		d.done = d.done[max(0, len(d.done)-keptDigests):]
		d.log.Info("digest of the state", "index", index, "sha256", digest)
	}
	close(d.changed)
	d.changed = make(chan struct{})
}

// computeDigest waits until no other digest runs, because each reads the whole store, and then hashes
// the snapshot.
func (d *digests) computeDigest(snapshot *pebble.Snapshot, gently bool) (string, error) {
	select {
	case d.permit <- struct{}{}:
		defer func() { <-d.permit }()
		if gently {
			return gentleDigest(d.ctx, &dbReader{db: snapshot}, digestRest)
		}
		return Digest(d.ctx, &dbReader{db: snapshot})
	case <-d.ctx.Done():
		return "", d.ctx.Err()
	}
}

func (d *digests) digestAtIndex(index uint64) (string, bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.findLocked(index)
}

func (d *digests) findLocked(index uint64) (string, bool) {
	for _, e := range d.done {
		if e.index == index {
			return e.digest, true
		}
	}
	return "", false
}

func (d *digests) latestDigest() digestAt {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.done) == 0 {
		return digestAt{}
	}
	return d.done[len(d.done)-1]
}

// awaitDigest waits for the digest of an applied index. It returns ErrNoDigest if that is neither
// running nor kept.
func (d *digests) awaitDigest(ctx context.Context, index uint64) (string, error) {
	for {
		d.mu.Lock()
		digest, found := d.findLocked(index)
		running, changed := d.running[index], d.changed
		d.mu.Unlock()
		switch {
		case found:
			return digest, nil
		case !running:
			return "", ErrNoDigest
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return "", ctx.Err()
		}
	}
}

func (d *digests) close() {
	d.mu.Lock()
	d.cancel()
	d.mu.Unlock()
	d.tasks.Wait()
}

// DigestAt returns the hash of the replicated state, in hexadecimal, that the Digest command at a log index
// requested. found is false if the node does not have that hash; it keeps only the most recent ones.
func (m *Machine) DigestAt(index uint64) (digest string, found bool) {
	return m.digests.digestAtIndex(index)
}

// LatestDigest returns the last digest and the index of its Digest command, or 0 for none.
func (m *Machine) LatestDigest() (index uint64, digest string) {
	last := m.digests.latestDigest()
	return last.index, last.digest
}

// WaitDigest waits until the Digest command at index has been applied and digested. It returns ErrNoDigest
// if there is none, or its digest is no longer kept.
func (m *Machine) WaitDigest(ctx context.Context, index uint64) (string, error) {
	if err := m.WaitApplied(ctx, index); err != nil {
		return "", err
	}
	return m.digests.awaitDigest(ctx, index)
}

// Disown puts the machine into the failed state, because its state differs from that of the other nodes.
func (m *Machine) Disown(err error) { m.latchFailure(err) }
