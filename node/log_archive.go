package node

import (
	"cmp"
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/fsm"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/node/backup"
	"github.com/dapple-catalogue/dapple/node/backup/segment"
)

const (
	// segmentBytes is the total size of unarchived log entries at which the leader writes them to an archive file
	// (a segment) without waiting for the archive interval to end. A leader holds that much in memory.
	segmentBytes = 16 << 20
	// entryOverhead is the number of bytes added to the data size of each log entry when the size of an archive
	// segment is estimated.
	entryOverhead = 64
	// longestArchiveCheck is the longest interval at which the leader checks its Raft log for new entries to
	// archive.
	longestArchiveCheck = time.Second
	// archiveLate is the number of archive intervals for which log entries may wait to be archived. After that,
	// the leader raises an alarm if a write to the archive fails.
	archiveLate = 5
	// segmentTimeout is the time limit of one request to the archive's storage.
	segmentTimeout = 5 * time.Minute
	// archiveRetry is the longest pause after a failure to archive the Raft log, before the next attempt.
	archiveRetry  = 5 * time.Second
	archiveFailed = "the log of the last %s could not be archived to %s: %v"
)

// committedLog is a member's log, as the archive uses it. Ready returns nil once all committed entries are
// applied. The other methods are those of cluster.Member.
type committedLog interface {
	Ready(ctx context.Context) error
	ReadLog(from uint64, visit func(*raft.Log) (more bool)) error
	HoldLog(from uint64)
	LeaderHold() (from, term uint64)
	ArchiveAlarm(message string)
}

// logArchive writes the Raft log in segments to the backup storage while this node is the leader. A new leader
// continues from the segments that it finds there, so two segments may overlap after a change of leader. All
// methods except minBackupIndex, lag, storedEnd and reportRestart run on one goroutine.
type logArchive struct {
	interval      time.Duration
	place         storage.Place
	source        committedLog
	machine       *fsm.Machine
	node, version string
	log           *slog.Logger
	gaps          prometheus.Counter
	failed        func() bool // reports whether the node or its state machine has failed

	next    uint64 // index of the next entry to read; 0 until findArchiveEnd has set it
	pending []segment.Entry
	bytes   int
	header  segment.Header // header of the segment that will hold the pending entries
	newest  string         // name of the last segment that this node has found or written, else of the last backup, else ""
	retry   time.Time      // after a failure, no attempt is made before this time
	held    uint64         // the archive's last index as far as this node knows, or wholeLog
	patient time.Time      // a new leader does not start the archive over before this time

	followed uint64 // the term of the leader that this node followed at the last check; 0 for none
	// mark is the index that was applied at the time marked. Under a leader that does not report the archive's
	// end, it becomes the hold after followerHold intervals.
	mark   uint64
	marked time.Time

	// waiting is the time since which entries have waited to be archived; nil if none wait.
	waiting atomic.Pointer[time.Time]
	// begins is the log index after which the archive has no gap.
	begins atomic.Uint64
	// stored is the last index that the location is known to have had, or 0. Unlike held, it is never an estimate.
	stored atomic.Uint64
	// missed is the value of stored for which this node has last counted a gap.
	missed atomic.Uint64
}

func (n *Node) newLogArchive(cfg Config, place storage.Place) *logArchive {
	return &logArchive{
		interval: cfg.Backups.ArchiveInterval, place: place, source: leaderLog{n.cluster, n.machine}, machine: n.machine, node: cfg.NodeID, version: cfg.Version, log: cfg.Logger,
		failed: func() bool { return errors.Join(n.Err(), n.machine.Err()) != nil },
		gaps: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "dapple", Subsystem: "archive", Name: "gaps_total",
			Help: "Gaps that this node found in the log archive. The catalogue cannot be restored to a time in a gap.",
		}),
	}
}

// collectors returns the Prometheus metrics of the log archive: its gaps and its lag.
func (a *logArchive) collectors() []prometheus.Collector {
	return []prometheus.Collector{a.gaps, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Namespace: "dapple", Subsystem: "archive", Name: "lag_seconds",
		Help: "Age of the oldest log entry that this node, as leader, has not archived yet; 0 if there is none.",
	}, func() float64 { return a.lag().Seconds() })}
}

// archiveLog archives the log while this node is the leader. It returns when ctx ends.
func (n *Node) archiveLog(ctx context.Context, a *logArchive) {
	check := func() {
		switch {
		case !n.cluster.IsLeader():
			a.follow(ctx, time.Now())
		case n.hasServedLevel(): // until then, the archive's hold keeps the entries
			a.archiveAsLeader(ctx, time.Now())
		}
	}
	check()
	timing.Repeat(ctx, a.checkInterval(), check)
}

// checkInterval returns the time between two checks of the Raft log.
func (a *logArchive) checkInterval() time.Duration { return min(a.interval, longestArchiveCheck) }

// hold keeps the Raft log from the archive's last entry on. The followers of a leader adopt its hold.
func (a *logArchive) hold(end uint64) {
	a.held = end
	a.source.HoldLog(end)
}

// holdStored is hold for an index up to which the location has the archive.
func (a *logArchive) holdStored(end uint64) {
	a.stored.Store(end)
	a.hold(end)
}

// alarmIfHanging raises the archive's alarm unless returned is called in time.
func (a *logArchive) alarmIfHanging() (returned func()) {
	return alarmIfHanging(a.source.ArchiveAlarm, "archiving the log to "+a.place.Locate(""), archiveLate*a.interval)
}

func (a *logArchive) reset() { a.next, a.pending, a.bytes = 0, nil, 0 }

// archiveAsLeader buffers new Raft log entries. It writes them to the archive once they fill a segment (one archive
// file), or once the oldest has waited for the configured archive interval.
func (a *logArchive) archiveAsLeader(ctx context.Context, now time.Time) {
	if now.Before(a.retry) || a.next == 0 && !a.hasCaughtUp(ctx) {
		return
	}
	returned := a.alarmIfHanging()
	err := a.writeDueSegments(ctx, now)
	returned()
	switch late := a.lag(); {
	case ctx.Err() != nil:
	case err == nil:
		a.source.ArchiveAlarm("")
	case late > archiveLate*a.interval:
		a.source.ArchiveAlarm(fmt.Sprintf(archiveFailed, late.Round(time.Second), a.place.Locate(""), err))
		fallthrough
	default:
		a.retry = now.Add(min(a.interval, archiveRetry))
	}
}

// hasCaughtUp reports whether this node has applied all committed Raft log entries. Those include every entry that
// an earlier leader may have written to the log archive.
func (a *logArchive) hasCaughtUp(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, archiveRetry)
	defer cancel()
	return a.source.Ready(ctx) == nil
}

// writeDueSegments reads new Raft log entries and writes them to archive files (segments). It stops when the
// remaining entries do not fill a segment, and can wait for the next check within the archive interval.
func (a *logArchive) writeDueSegments(ctx context.Context, now time.Time) error {
	if a.next == 0 {
		a.noteWaiting(a.oldestHeld())
		if err := a.findArchiveEnd(ctx, now); err != nil {
			return err
		}
	}
	for a.next > 0 {
		err := a.readEntries(a.machine.AppliedIndex())
		if errors.Is(err, raft.ErrLogNotFound) {
			// Raft has deleted entries that were not archived yet. Start over: the next attempt reports the gap.
			a.reset()
		}
		if err != nil {
			return err
		}
		if len(a.pending) == 0 {
			a.waiting.Store(nil)
			return nil
		}
		if a.bytes < segmentBytes && a.lag()+a.checkInterval() < a.interval {
			return nil
		}
		if err := a.continueArchive(ctx, now); err != nil {
			return err
		}
	}
	return nil
}

// resume sets the entry at which archiving continues, if this node's log has the last archived entry with the same
// term. An empty archive continues after the latest backup. resume returns the files in the backup storage, and the
// last archived index or 0.
func (a *logArchive) resume(ctx context.Context) (names []string, last uint64, err error) {
	ctx, cancel := context.WithTimeout(ctx, segmentTimeout)
	defer cancel()
	id, _ := a.machine.ClusterID()
	a.header = segment.Header{Cluster: hex.EncodeToString(id[:]), Node: a.node, Version: a.version}
	if names, err = a.place.List(ctx); err != nil {
		return nil, 0, err
	}
	// A folder that is missing, as on an unmounted share, is listed as empty. That does not show where the archive ends.
	if err = storage.CheckFolder(a.place.Locate("")); err != nil {
		return nil, 0, err
	}
	all := segment.Of(a.header.Cluster, names)
	if len(all) == 0 {
		a.newest = ""
		if kept := backup.Of(a.header.Cluster, names); len(kept) > 0 {
			a.newest = kept[len(kept)-1].Name
		}
		end := a.storedEnd()
		if a.continueAfterBackup(names); a.next > 0 {
			a.reportRestart(a.header.Cluster, names, end)
		}
		return names, 0, nil
	}
	a.newest = all[len(all)-1].Name
	_, entries, err := readSegment(ctx, a.place, a.newest)
	if err != nil && !errors.Is(err, segment.ErrDamaged) {
		return nil, 0, err
	}
	first, last := segment.Chain(all)
	if term, found := a.termAt(last); err == nil && found && term == entries[len(entries)-1].Term {
		a.continueAfter(last, term, first-1)
	}
	return names, last, nil
}

// findArchiveEnd resumes the archive, or else starts it over after the latest backup. If the log no longer reaches
// back to that backup, it starts after the last applied entry, and a new backup is needed. A new leader first
// gives the other nodes time to archive their entries, and leaves a.next at 0 meanwhile.
func (a *logArchive) findArchiveEnd(ctx context.Context, now time.Time) error {
	names, last, err := a.resume(ctx)
	if err != nil || a.next > 0 {
		return err
	}
	if len(backup.Of(a.header.Cluster, names)) > 0 {
		if now.Before(a.patient) {
			return nil
		}
		last = cmp.Or(last, a.begins.Load()) // a gap may precede the first segment
	}
	end := a.storedEnd()
	a.continueAfterBackup(names)
	if a.next == 0 {
		a.startAfter(a.machine.AppliedIndex())
	}
	if last == 0 {
		a.reportRestart(a.header.Cluster, names, end)
		return nil
	}
	if a.begins.Load() <= last {
		a.log.Warn("the last part of the archive cannot be continued, and is archived again", "after_index", a.begins.Load())
		return nil
	}
	a.missed.Store(end)
	a.gaps.Inc()
	a.log.Error("the archive of the log has a gap: the states in it cannot be restored", "after_index", last, "until_index", a.begins.Load())
	return nil
}

// continueAfterBackup makes the archive continue after the latest backup, if the log reaches back to it.
func (a *logArchive) continueAfterBackup(names []string) {
	if kept := backup.Of(a.header.Cluster, names); len(kept) > 0 {
		latest := kept[len(kept)-1].Index
		if term, found := a.termAt(latest); found {
			a.continueAfter(latest, term, latest)
		}
	}
}

// continueAfter makes the archive continue after the log entry with index last and the given term. The archive
// holds every entry after the index before, up to last.
func (a *logArchive) continueAfter(last, term, before uint64) {
	a.next, a.header.Before = last+1, term
	a.begins.Store(before)
	a.holdStored(last)
}

// startAfter makes the archive start after an index that no file at the location reaches yet. The log's hold stays
// until the first segment is stored, because followers take the leader's hold for the archive's end.
func (a *logArchive) startAfter(index uint64) {
	a.next, a.header.Before, a.held = index+1, 0, index
	a.begins.Store(index)
}

// termAt returns the term of the Raft log entry at an index. It returns false if this node cannot read that entry,
// in which case archiving cannot continue from it.
func (a *logArchive) termAt(index uint64) (term uint64, found bool) {
	err := a.source.ReadLog(index, func(l *raft.Log) bool {
		if l.Index == index {
			term = l.Term
		}
		return l.Index == index
	})
	return term, err == nil && term > 0
}

// readEntries reads new Raft log entries into the buffer of entries to archive, until it holds enough for one
// archive file (a segment), or the entry with the index end.
func (a *logArchive) readEntries(end uint64) error {
	if a.bytes >= segmentBytes || a.next > end {
		return nil
	}
	return a.source.ReadLog(a.next, func(l *raft.Log) bool {
		if len(a.pending) == 0 {
			a.header.First, a.header.Began = l.Index, l.AppendedAt.UTC()
			a.noteWaiting(l.AppendedAt)
		}
		a.pending = append(a.pending, segment.Entry{Term: l.Term, Type: byte(l.Type), Data: l.Data})
		a.bytes += len(l.Data) + entryOverhead
		a.next, a.header.Last, a.header.Ended = l.Index+1, l.Index, l.AppendedAt.UTC()
		return a.bytes < segmentBytes && l.Index < end
	})
}

// writeSegment stores the pending entries. If that fails, they stay pending.
func (a *logArchive) writeSegment(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, segmentTimeout)
	defer cancel()
	name := segment.Name(&a.header)
	err := a.place.Put(ctx, name, func(w io.Writer) error { return segment.Write(w, a.header, a.pending) })
	if err != nil {
		return err
	}
	a.newest, a.header.Before = name, a.pending[len(a.pending)-1].Term
	a.pending, a.bytes = nil, 0
	a.waiting.Store(nil)
	a.holdStored(a.header.Last)
	return nil
}

// minBackupIndex returns the lowest log index that a backup may have for the archive to hold all entries after it.
// It returns 0 if a is nil.
func (a *logArchive) minBackupIndex() uint64 {
	if a == nil {
		return 0
	}
	return a.begins.Load()
}

// oldestHeld returns when the entry after the archive's known end was appended, or zero if that is unknown.
func (a *logArchive) oldestHeld() (appended time.Time) {
	if a.held > wholeLog {
		// If the log lacks the entry, the node's own wait counts.
		_ = a.source.ReadLog(a.held+1, func(l *raft.Log) bool {
			appended = l.AppendedAt
			return false
		})
	}
	return appended
}

// noteWaiting records that an entry waits to be archived. Another node's clock may have dated the entry, so its time
// can only lengthen this node's own wait, which the monotonic clock measures.
func (a *logArchive) noteWaiting(appended time.Time) {
	since := time.Now()
	if !appended.IsZero() && appended.Before(since) {
		since = since.Add(appended.Sub(since))
	}
	if known := a.waiting.Load(); known == nil || since.Before(*known) {
		a.waiting.Store(&since)
	}
}

// lag returns for how long the oldest entry that is not archived has waited.
func (a *logArchive) lag() time.Duration {
	since := a.waiting.Load()
	if since == nil {
		return 0
	}
	return time.Since(*since)
}

// readSegment reads a segment of an archive.
func readSegment(ctx context.Context, place storage.Place, name string) (h segment.Header, entries []segment.Entry, err error) {
	file, err := place.Open(ctx, name)
	if err != nil {
		return h, nil, err
	}
	h, entries, err = segment.Read(file)
	if err != nil {
		err = fmt.Errorf("%s: %w", place.Locate(name), err)
	}
	return h, entries, errors.Join(err, file.Close())
}
