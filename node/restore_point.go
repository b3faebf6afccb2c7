package node

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/node/backup/segment"
)

// Point is the target of a point-in-time restore: a log index or a log time.
type Point struct {
	Index uint64
	Time  time.Time // used only if Index is 0
}

// String returns the target of the restore for messages: "index N", or a time in RFC 3339 format.
func (p Point) String() string {
	if p.Index > 0 {
		return fmt.Sprintf("index %d", p.Index)
	}
	return p.Time.Format(time.RFC3339Nano)
}

// isBeforeEntry reports whether a Raft log entry with that index and timestamp comes after p, the target of a
// point-in-time restore.
func (p Point) isBeforeEntry(index uint64, written time.Time) bool {
	if p.Index > 0 {
		return index > p.Index
	}
	return written.After(p.Time)
}

// ErrNotArchived is returned by RestoreTo if the backups and the archived Raft log do not cover the index or time
// to restore.
var ErrNotArchived = errors.New("the archive does not have this state")

// RestoreTo makes a data folder as Restore does, but with the state as of a point in the log. It takes the
// backup with that name, or the latest one before the point if name is empty, and applies the archived log to
// it. If the point is a time after the archive's end, the result is the state at that end, because there may
// have been no writes since. But if name is empty and a later backup proves that there were, the restore fails.
// progress receives the fraction of the log that is applied.
func (o Restorer) RestoreTo(ctx context.Context, place storage.Place, name string, to Point, dataDir, nodeID string, progress func(part float64)) (r Restored, err error) {
	names, err := place.List(ctx)
	if err != nil {
		return r, err
	}
	base, err := chooseBackup(ctx, place, names, name, to)
	if err != nil {
		return r, err
	}
	replay := &logReplay{place: place, cluster: base.header.Cluster, segments: segment.Of(base.header.Cluster, names), to: to, progress: progress}
	if err := replay.planRange(base.header.Index); err != nil {
		return r, err
	}
	from, err := place.Open(ctx, base.name)
	if err != nil {
		return r, err
	}
	defer from.Close()
	r, err = o.restoreFolder(ctx, from, dataDir, nodeID, func(r *Restored, m *fsm.Machine) error {
		if err := replay.replayLog(ctx, m); err != nil {
			return err
		}

		r.Ended = !replay.done
		if r.Ended && name == "" {
			if err := replay.checkNoLaterBackup(names, base.name); err != nil {
				return err
			}
		}
		return r.fillFromState(ctx, m)
	})
	r.Source = place.Locate(base.name)
	if err != nil {
		err = fmt.Errorf("%s: %w", r.Source, err)
	}
	return r, err
}

// fillFromState flushes the restored state machine to disk, and records in r the index and the timestamp of its
// last applied log entry, and a digest of its content.
func (r *Restored) fillFromState(ctx context.Context, m *fsm.Machine) error {
	if err := m.Flush(ctx); err != nil {
		return err
	}
	v, err := m.View()
	if err != nil {
		return err
	}
	_, written, err := kv.Clock(v)
	if err == nil {
		r.Index, r.Written = v.Index(), time.UnixMicro(written).UTC()
		r.Digest, err = fsm.Digest(ctx, v)
	}
	return errors.Join(err, v.Close())
}

// baseBackup is the backup that a restore begins with.
type baseBackup struct {
	name   string
	header backup.Header
}

// chooseBackup returns the backup with the given name or, if name is empty, the latest backup that is not after
// to, the target of the restore.
func chooseBackup(ctx context.Context, place storage.Place, names []string, name string, to Point) (baseBackup, error) {
	if name != "" {
		return firstBackupBefore(ctx, place, []string{name}, to)
	}
	clusters := backup.Clusters(names)
	switch len(clusters) {
	case 0:
		return baseBackup{}, fmt.Errorf("%w: %s has no backup", ErrNotArchived, place.Locate(""))
	case 1:
		return firstBackupBefore(ctx, place, newestFirst(clusters[0], names), to)
	}
	var choices []string
	for _, id := range clusters {
		if b, err := firstBackupBefore(ctx, place, newestFirst(id, names), to); err != nil {
			choices = append(choices, fmt.Sprintf("none of %s (%v)", id, err))
		} else {
			choices = append(choices, place.Locate(b.name))
		}
	}
	return baseBackup{}, fmt.Errorf("%s has backups of the clusters %s: name a backup of the one that you want; up to %s, the newest are %s",
		place.Locate(""), strings.Join(clusters, ", "), to, strings.Join(choices, ", "))
}

// firstBackupBefore returns the first of one or more backups that is not after to, the target of the restore.
func firstBackupBefore(ctx context.Context, place storage.Place, candidates []string, to Point) (b baseBackup, err error) {
	var unreadable error
	for _, candidate := range candidates {
		found, err := peekBackup(ctx, place, candidate)
		if err != nil { // skip an unreadable backup: the archived log may make up for it, which checkNoLaterBackup checks
			unreadable = errors.Join(unreadable, err)
			continue
		}
		b = found
		if !to.isBeforeEntry(b.header.Index, b.header.Written) {
			return b, nil
		}
	}
	if unreadable != nil {
		return b, unreadable
	}
	return b, fmt.Errorf("%w: %s is after %s: it has index %d, written at %s", ErrNotArchived,
		place.Locate(b.name), to, b.header.Index, b.header.Written.Format(time.RFC3339Nano))
}

// newestFirst returns the names of a cluster's backups.
func newestFirst(cluster string, names []string) (backups []string) {
	for _, found := range slices.Backward(backup.Of(cluster, names)) {
		backups = append(backups, found.Name)
	}
	return backups
}

func peekBackup(ctx context.Context, place storage.Place, name string) (baseBackup, error) {
	file, err := place.Open(ctx, name)
	if err != nil {
		return baseBackup{}, err
	}
	h, _, err := backup.Peek(file)
	if err != nil {
		err = fmt.Errorf("%s: %w", place.Locate(name), err)
	}
	return baseBackup{name, h}, errors.Join(err, file.Close())
}

// logReplay applies the archived log of a cluster to the state of a backup.
type logReplay struct {
	place    storage.Place
	cluster  string
	segments []segment.Named
	to       Point
	progress func(part float64)

	first, last uint64 // indexes of the archived entries that follow the backup without a gap
	index, term uint64 // position of the last entry that was applied to the state
	done        bool   // set once the replay has reached the target point
}

// planRange sets r.first and r.last to the range of archived entries that continues without a gap after the
// index from. It returns ErrNotArchived if that range ends before the target index.
func (r *logReplay) planRange(from uint64) error {
	r.first, r.last = from+1, from
	// The segments are sorted by their last index. One that starts after r.last+1 can be skipped: either a
	// later segment covers it, or the archive has a gap there.
	for _, s := range r.segments {
		if s.First <= r.last+1 {
			r.last = max(r.last, s.Last)
		}
	}
	if r.to.Index > r.last {
		return r.errEndsAt(r.last)
	}
	return nil
}

// errEndsAt returns ErrNotArchived for an archived log that cannot be replayed beyond the index last. If the
// archive continues after a gap, the message names the missing entries.
func (r *logReplay) errEndsAt(last uint64) error {
	next := uint64(0)
	for _, s := range r.segments {
		if s.First > last+1 && (next == 0 || s.First < next) {
			next = s.First
		}
	}
	if next == 0 {
		return fmt.Errorf("%w: it ends at index %d", ErrNotArchived, last)
	}
	return fmt.Errorf("%w: the entries %d to %d are missing; you can restore up to index %d, or a backup that was made later", ErrNotArchived, last+1, next-1, last)
}

// replayLog applies the archived Raft log to the state that was restored from a backup, up to the target index or
// time of the restore.
func (r *logReplay) replayLog(ctx context.Context, m *fsm.Machine) error {
	r.index, r.term = m.Position()
	r.done = r.to.Index > 0 && r.index >= r.to.Index
	var damaged error
	for _, s := range r.segments {
		if r.done || s.Last <= r.index || s.First > r.index+1 {
			continue
		}
		h, entries, err := readSegment(ctx, r.place, s.Name)
		// Skip a damaged archive file (segment). A later one may hold the same entries, if a leader archived them
		// again.
		if errors.Is(err, segment.ErrDamaged) {
			damaged = errors.Join(damaged, err)
			continue
		}
		if err != nil {
			return err
		}
		if h.Cluster != r.cluster || h.First != s.First || h.Last != s.Last {
			return fmt.Errorf("%s: %w: it is another one than its name says", r.place.Locate(s.Name), segment.ErrDamaged)
		}
		if !r.continuesState(&h, entries) {
			// Skip this archive file: its entries do not continue the state restored so far. They belong to a
			// diverged branch of the Raft log, which the cluster later lost.
			continue
		}
		if err := r.applyEntries(ctx, m, entries[r.index+1-h.First:]); err != nil {
			return fmt.Errorf("%s: %w", r.place.Locate(s.Name), err)
		}
		r.progress(float64(r.index+1-r.first) / float64(r.last+1-r.first))
	}
	if !r.done && (r.to.Index > 0 || slices.ContainsFunc(r.segments, func(s segment.Named) bool { return s.Last > r.index })) {
		return errors.Join(damaged, r.errEndsAt(r.index))
	}
	return nil
}

// checkNoLaterBackup returns ErrNotArchived if one of the names is that of a backup with entries that the replay has not
// reached. Their times are unknown, so they may belong to the state that was asked for.
func (r *logReplay) checkNoLaterBackup(names []string, base string) error {
	for _, later := range backup.Of(r.cluster, names) {
		if later.Index > r.index {
			return fmt.Errorf("%w: the entries %d to %d are only in %s, which is unreadable or after %s; restore that backup, or name %s to do without these entries",
				ErrNotArchived, r.index+1, later.Index, r.place.Locate(later.Name), r.to, r.place.Locate(base))
		}
	}
	return nil
}

// continuesState reports whether an archive file (segment) continues the same Raft log that produced the state
// restored so far. It compares the term of the state's last entry, because in Raft an entry's index and term
// identify all entries before it.
func (r *logReplay) continuesState(h *segment.Header, entries []segment.Entry) bool {
	if h.First > r.index {
		return h.Before == 0 || h.Before == r.term
	}
	return entries[r.index-h.First].Term == r.term
}

// replayBatch is the number of entries that the state machine gets at a time.
const replayBatch = 64

// applyEntries applies archived entries to the state as a running node would, and stops at the target point.
func (r *logReplay) applyEntries(ctx context.Context, m *fsm.Machine, entries []segment.Entry) error {
	for batch := range slices.Chunk(entries, replayBatch) {
		if err := ctx.Err(); err != nil {
			return err
		}
		var logs []*raft.Log
		for _, e := range batch {
			after, err := r.isAfterPoint(r.index+1, e)
			if err != nil {
				return err
			}
			if r.done = after; after {
				break
			}
			r.index, r.term = r.index+1, e.Term
			// Raft passes only these two types to the state machine.
			if t := raft.LogType(e.Type); t == raft.LogCommand || t == raft.LogConfiguration {
				logs = append(logs, &raft.Log{Index: r.index, Term: e.Term, Type: t, Data: e.Data})
			}
		}
		if len(logs) > 0 {
			for _, result := range m.ApplyBatch(logs) {
				if err, failed := result.(error); failed {
					return err
				}
			}
		}
		if r.done {
			return nil
		}
	}
	r.done = r.to.Index > 0 && r.index >= r.to.Index
	return nil
}

// isAfterPoint reports whether an archived log entry comes after the index or time to which the state is being
// restored.
func (r *logReplay) isAfterPoint(index uint64, e segment.Entry) (bool, error) {
	if r.to.Index > 0 || raft.LogType(e.Type) != raft.LogCommand {
		return r.to.Index > 0 && index > r.to.Index, nil
	}
	decoded, err := command.DecodeEntry(e.Data)
	return time.UnixMicro(decoded.Time).After(r.to.Time), err
}
