package fsm

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"

	"github.com/cockroachdb/pebble/v2"
	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/fsm/archive"
)

// checkpoint streams the files of a Pebble checkpoint, a point-in-time copy of the store, for a Raft snapshot or a
// backup.
type checkpoint struct {
	m    *Machine
	name string

	mu   sync.Mutex
	pack *archive.Packer // nil once closed
}

func (c *checkpoint) Read(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pack == nil {
		return 0, ErrClosed
	}
	n, err := c.pack.Read(b)
	if err != nil && err != io.EOF { //nolint:errorlint // only the bare value ends a stream
		err = c.m.checkpointError(c.name, err)
	}
	return n, err
}

// Close implements io.Closer: it removes the checkpoint. Further calls do nothing.
func (c *checkpoint) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.pack == nil {
		return nil
	}
	err := c.pack.Close()
	c.pack = nil
	c.m.streams.removeStream(c)
	return errors.Join(err, c.m.folder.remove(c.name))
}

func (m *Machine) openCheckpoint() (*raft.SnapshotMeta, io.ReadCloser, error) {
	live, err := m.stores.acquire()
	if err != nil {
		return nil, nil, err
	}
	defer live.release()
	name := m.folder.nextName(checkpointPrefix)
	if err := live.db.Checkpoint(m.folder.path(name)); err != nil {
		return nil, nil, errors.Join(m.checkpointError(live.name, err), m.folder.remove(name))
	}
	at, members, err := m.inspectStore(name)
	if err != nil {
		return nil, nil, errors.Join(m.checkpointError(live.name, err), m.folder.remove(name))
	}
	pack, err := archive.NewPacker(m.folder.fs, m.folder.path(name), func(bytes int) { m.stats.sentBytes.Add(float64(bytes)) })
	if err != nil {
		return nil, nil, errors.Join(fmt.Errorf("checkpoint: %w", err), m.folder.remove(name))
	}
	pack.Verify = func(path string) error { return verifyTable(m.folder.fs, path) }
	c := &checkpoint{m: m, name: name, pack: pack}
	if err := m.streams.addStream(c); err != nil {
		return nil, nil, errors.Join(err, m.folder.remove(name))
	}
	return snapshotMeta(liveID, at, members, pack.Size), c, nil
}

// checkpointError stops the machine if a checkpoint is damaged, because the live store has the same files.
// Otherwise this node would stay the leader, and fail to send each snapshot.
func (m *Machine) checkpointError(name string, err error) error {
	if showsDamage(err) {
		m.failOnCorruption(m.folder.path(name), err)
	}
	return fmt.Errorf("checkpoint: %w", err)
}

// Copy is a copy of the state machine's store as of one log index, for a backup. It keeps the store's files of that
// moment on disk until Close.
type Copy struct {
	// Index and Term identify the last Raft log entry that was applied before the state was copied.
	Index, Term uint64
	// Size is the length in bytes of the stream that Read returns, which Machine.Install accepts.
	Size   int64
	stream *checkpoint
	cache  *pebble.Cache
	store  *store
	reader *dbReader
}

// Copy flushes the state and copies it with hard links.
func (m *Machine) Copy(ctx context.Context) (*Copy, error) {
	if err := m.Flush(ctx); err != nil {
		return nil, err
	}
	about, stream, err := m.openCheckpoint()
	if err != nil {
		return nil, err
	}
	// The copy has its own cache, so that reading the whole state does not evict the blocks that requests need.
	c := &Copy{Index: about.Index, Term: about.Term, Size: about.Size, stream: stream.(*checkpoint), cache: pebble.NewCache(copyCacheBytes)}
	c.store, err = openStore(m.folder, c.stream.name, readOnly(m.disk.ForPebble(func(error) {}), c.cache, func(error) {}))
	if err != nil {
		c.cache.Unref()
		return nil, errors.Join(fmt.Errorf("copy of the state: %w", err), stream.Close())
	}
	c.reader = &dbReader{db: c.store.db, stop: &m.stores.closing}
	return c, nil
}

// copyCacheBytes is the size of the block cache for a backup's copy of the store. It is enough for reading that
// copy in key order.
const copyCacheBytes = 8 << 20

// Flush writes the state to the disk and waits for that, at most until ctx ends.
func (m *Machine) Flush(ctx context.Context) error {
	if err := m.checkUsable(); err != nil {
		return err
	}
	s, err := m.stores.acquire()
	if err != nil {
		return err
	}
	defer s.release()
	done, err := s.db.AsyncFlush()
	if err != nil {
		return err
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-m.failure.reached:
	case <-done:
	}
	return m.Err()
}

// View returns a read-only key-value view of the copied state. It must not be used concurrently, nor after Close.
func (c *Copy) View() kv.View { return c.reader }

// Digest returns a hash of the copied state. It reads the whole copy, throttled to half a processor.
func (c *Copy) Digest(ctx context.Context) (string, error) {
	return gentleDigest(ctx, c.reader, copyRest)
}

// Read implements io.Reader.
func (c *Copy) Read(b []byte) (int, error) { return c.stream.Read(b) }

// Close closes the copied store and deletes its files.
func (c *Copy) Close() error {
	err := errors.Join(c.reader.releaseIterators(), c.store.close())
	c.cache.Unref()
	return errors.Join(err, c.stream.Close())
}
