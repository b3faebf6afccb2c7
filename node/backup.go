package node

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/httpapi/operate"
	"github.com/dapple-catalogue/dapple/node/backup"
)

// backupSource makes backups of this node's state. It makes only one at a time, because each reads the whole
// state.
type backupSource struct {
	machine       *fsm.Machine
	node, version string
	busy          atomic.Bool
	// made is called after a backup has completed, with the time at which it began.
	made func(begun time.Time)
}

// Begin implements operate.BackupSource.
func (s *backupSource) Begin(ctx context.Context) (operate.Backup, error) {
	b, err := s.beginBackup(ctx)
	if err != nil {
		return nil, err
	}
	return &sentBackup{b}, nil
}

// sentBackup is a backup that is streamed to a client. The node records it as its latest backup only once all of it
// has been sent.
type sentBackup struct{ *openBackup }

func (b *sentBackup) Name() string { return backup.Name(&b.header, backup.Manual) }

func (b *sentBackup) Write(ctx context.Context, w io.Writer) error {
	err := b.openBackup.Write(ctx, w)
	if err == nil {
		b.source.made(b.header.Time)
	}
	return err
}

func (s *backupSource) beginBackup(ctx context.Context) (*openBackup, error) {
	if !s.busy.CompareAndSwap(false, true) {
		return nil, command.Errorf(command.CodeOverloaded, "node %s is making another backup: try again later, or ask another node", s.node)
	}
	held, err := s.machine.Copy(ctx)
	if err != nil {
		s.busy.Store(false)
		return nil, fmt.Errorf("backup: %w", err)
	}
	b := &openBackup{source: s, held: held}
	if b.header, err = s.buildHeader(held); err != nil {
		return nil, errors.Join(fmt.Errorf("backup: %w", err), b.Close())
	}
	return b, nil
}

// buildHeader returns the header of a backup file for held, the copy of the state that is being backed up.
func (s *backupSource) buildHeader(held *fsm.Copy) (h backup.Header, err error) {
	v := held.View()
	id, found, err := kv.ClusterID(v)
	if err == nil && !found {
		err = command.Errorf(command.CodeNotReady, "this node has no state to back up yet")
	}
	if err != nil {
		return h, err
	}
	h = backup.Header{
		Cluster: hex.EncodeToString(id[:]), Index: held.Index, Term: held.Term, Time: time.Now().UTC().Truncate(time.Second),
		Node: s.node, Version: s.version, StateBytes: held.Size,
	}
	if h.Schema, err = kv.Schema(v); err != nil {
		return h, err
	}
	if h.Features, err = kv.FeatureLevel(v); err != nil {
		return h, err
	}
	_, written, err := kv.Clock(v)
	h.Written = time.UnixMicro(written).UTC()
	return h, err
}

// openBackup is a backup in progress. It holds a copy of the state until Close.
type openBackup struct {
	source *backupSource
	held   *fsm.Copy
	header backup.Header
}

func (b *openBackup) Index() uint64 { return b.header.Index }

func (b *openBackup) Write(ctx context.Context, w io.Writer) error {
	return backup.Write(ctx, w, b.header, b.held, b.held.Digest)
}

func (b *openBackup) Close() error {
	defer b.source.busy.Store(false)
	return b.held.Close()
}
