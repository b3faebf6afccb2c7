package node

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/node/backup"
)

// BackupSchedule says where and how often the leader makes backups by itself.
type BackupSchedule struct {
	To              string        `name:"backup-to" shared:"" help:"Folder, or s3://BUCKET/PREFIX, for the scheduled backups that the leader makes. Set the same value on all nodes." placeholder:"PLACE"`
	Interval        time.Duration `name:"backup-interval" shared:"" default:"24h" help:"Time between scheduled backups."`
	Keep            int           `name:"backup-keep" shared:"" default:"7" help:"Number of scheduled backups to keep. The leader removes older ones, but no backup that it has not made."`
	Archive         bool          `name:"archive" shared:"" help:"Also archive the log at --backup-to, so that you can restore any time between two backups. Set it on all nodes."`
	ArchiveInterval time.Duration `name:"archive-interval" shared:"" default:"1m" help:"Maximum time between uploads of the log to the archive. If all nodes are lost, the writes of this period can be lost."`
	S3              storage.S3    `embed:""`
}

func (s *BackupSchedule) validate() error {
	switch {
	case s.To == "" && s.Archive:
		return markWrongSetting(errors.New("archive needs backup-to: the log is archived beside the backups"))
	case s.To == "":
		return nil
	case s.Interval != 0 && s.Interval < time.Second:
		return markWrongSetting(fmt.Errorf("backup-interval is %s, it must be at least 1s", s.Interval))
	case s.Keep < 0:
		return markWrongSetting(fmt.Errorf("backup-keep is %d, it must be at least 1", s.Keep))
	}
	return nil
}

// The leader checks whether a backup is due backupChecks times per configured interval between backups, and at
// least every 5 s, so that short terms do not put a backup off. It retries a failed backup within an hour.
const (
	backupChecks       = 20
	longestBackupCheck = 5 * time.Second
	backupRetry        = time.Hour
	backupFailed       = "the backup to %s has failed and is tried again: %v"
)

// scheduledBackups makes the backups of a schedule. It derives the time of the next one from the
// existing backups, so a new leader continues the schedule. All methods run on one goroutine.
type scheduledBackups struct {
	BackupSchedule
	place   storage.Place
	source  *backupSource
	log     *slog.Logger
	metrics *backupMetrics
	// alarm raises an alarm with a message, or ends it with "".
	alarm func(message string)
	next  time.Time // no backup is attempted before this time
	// reportedDue is when the next backup is due by the members' reports, until a new leader has listed the backups.
	reportedDue time.Time
	// archive saves the Raft log between backups, or is nil. The latest backup must include the log at least up to
	// the index least, or entries would be missing between that backup and the archived log.
	archive *logArchive
	least   uint64
	running sync.WaitGroup // the goroutines of the backups and the archive
}

// scheduleBackups returns the configured schedule of backups, or nil if there is none.
func (n *Node) scheduleBackups(cfg Config, registry *prometheus.Registry) (*scheduledBackups, error) {
	if cfg.Backups.To == "" {
		return nil, nil
	}
	place, err := storage.Open(cfg.Backups.To, cfg.Backups.S3)
	if err != nil {
		return nil, markWrongSetting(fmt.Errorf("backup-to: %w", err))
	}
	place = checkedPlace{place, n.folder}
	s := &scheduledBackups{
		BackupSchedule: cfg.Backups, place: place, source: n.backups, log: cfg.Logger,
		metrics: newBackupMetrics(), alarm: n.cluster.BackupAlarm,
	}
	collectors := s.metrics.collectors()
	if cfg.Backups.Archive {
		s.archive = n.newLogArchive(cfg, place)
		s.archive.hold(wholeLog)
		collectors = append(collectors, s.archive.collectors()...)
	}
	for _, c := range collectors {
		if err := registry.Register(c); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// startBackups makes the backups of a schedule, and archives the log, until ctx ends.
func (n *Node) startBackups(ctx context.Context, s *scheduledBackups) {
	if s == nil {
		return
	}
	n.scheduled = s
	s.running.Go(func() { n.backUp(ctx, s) })
	if s.archive != nil {
		s.running.Go(func() { n.archiveLog(ctx, s.archive) })
	}
}

// backUp makes the scheduled backups while this node is the leader. Below kv.PreviousFeatureLevel it makes none, and so
// deletes none from before the upgrade. It returns when ctx ends.
func (n *Node) backUp(ctx context.Context, s *scheduledBackups) {
	led := false
	check := func() {
		if !n.cluster.IsLeader() || !n.hasServedLevel() {
			led = false
			s.alarm("") // clear the alarm: only the leader reports failed backups
			return
		}
		if !led {
			led = true
			s.beginLeading(n.cluster.Status(ctx).LastBackup, time.Now())
		}
		s.backUpIfDue(ctx, time.Now())
	}
	check()
	timing.Repeat(ctx, min(s.Interval/backupChecks, longestBackupCheck), check)
}

// beginLeading records the time of the last backup that any member has reported. A time in the future is ignored.
func (s *scheduledBackups) beginLeading(lastBackup, now time.Time) {
	s.reportedDue = time.Time{}
	if !lastBackup.After(now) {
		s.reportedDue = lastBackup.Add(s.Interval)
	}
}

// backUpIfDue makes a backup if one is due.
func (s *scheduledBackups) backUpIfDue(ctx context.Context, now time.Time) {
	id, formed := s.source.machine.ClusterID()
	if least := s.archive.minBackupIndex(); least != s.least {
		s.least, s.next = least, time.Time{}
	}
	if !formed || now.Before(s.next) {
		return
	}
	returned := alarmIfHanging(s.alarm, "the backup to "+s.To, max(s.Interval, backupRetry))
	err := s.makeDue(ctx, hex.EncodeToString(id[:]), now)
	returned()
	switch {
	case ctx.Err() != nil:
	case command.CodeOf(err) == command.CodeOverloaded: // another backup is being made
		s.next = now.Add(min(s.Interval/backupChecks, backupRetry))
	case err != nil && now.Before(s.reportedDue):
		s.next = now.Add(min(s.Interval/backupChecks, backupRetry, s.reportedDue.Sub(now)))
		s.log.Warn("the backups cannot be listed, but none is due yet", "to", s.To, "due", s.reportedDue, "error", err)
	case err != nil:
		s.next = now.Add(min(s.Interval/backupChecks, backupRetry))
		s.metrics.failures.Inc()
		s.log.Warn("a backup has failed", "to", s.To, "error", err)
		s.alarm(fmt.Sprintf(backupFailed, s.To, err))
	default:
		s.alarm("")
	}
}

// shortestHang is the minimum time that work on the backup storage must take to count as hanging.
const shortestHang = time.Minute

// alarmIfHanging raises an alarm unless returned is called within limit. Work on a hanging folder, such as a hard NFS
// mount, never returns an error. No alarm is raised after returned has returned.
func alarmIfHanging(alarm func(message string), work string, limit time.Duration) (returned func()) {
	limit = max(limit, shortestHang)
	raised := make(chan struct{})
	timer := time.AfterFunc(limit, func() {
		defer close(raised)
		alarm(fmt.Sprintf("%s has not ended after %s: check whether the storage hangs", work, limit))
	})
	return func() {
		if !timer.Stop() {
			<-raised
		}
	}
}

// makeDue makes a backup unless a recent one exists, which another node may have made. It sets the time of
// the next check.
func (s *scheduledBackups) makeDue(ctx context.Context, cluster string, now time.Time) error {
	archived := s.archive.storedEnd()
	names, err := s.listLocation(ctx, now)
	if err != nil {
		return err
	}
	// Ignore backups dated in the future: a node whose clock was wrong may have made one, which must not delay the
	// next backups.
	kept := slices.DeleteFunc(backup.Of(cluster, names), func(b backup.Named) bool { return b.Time.After(now) })
	if len(kept) > 0 {
		last := kept[len(kept)-1]
		s.metrics.success.Set(float64(last.Time.Unix()))
		s.source.made(last.Time)
		if s.next = last.Time.Add(s.Interval); now.Before(s.next) && last.Index >= s.least {
			return nil
		}
	}
	made, err := s.writeAndVerify(ctx)
	if err != nil {
		return err
	}
	s.archive.reportRestart(cluster, names, archived)
	s.next = now.Add(s.Interval)
	s.metrics.success.Set(float64(made.Header.Time.Unix()))
	s.source.made(made.Header.Time)
	s.metrics.bytes.Set(float64(made.Bytes))
	s.metrics.seconds.Set(time.Since(now).Seconds())
	name := backup.Name(&made.Header, backup.Scheduled)
	s.log.Info("a backup was made", "to", s.To, "name", name, "bytes", made.Bytes, "index", made.Header.Index)
	return s.removeOld(ctx, cluster, name)
}

// listLocation returns the files at the location. From then on, they decide whether a backup is due.
func (s *scheduledBackups) listLocation(ctx context.Context, now time.Time) ([]string, error) {
	defer alarmIfHanging(s.alarm, "listing the backups in "+s.To, s.reportedDue.Sub(now).Round(time.Second))()
	names, err := s.place.List(ctx)
	if err != nil {
		return nil, err
	}
	if err := storage.CheckFolder(s.place.Locate("")); err != nil { // a missing folder is listed as empty
		return nil, err
	}
	s.reportedDue = time.Time{}
	return names, nil
}

// writeAndVerify makes a backup and reads it back. It deletes a backup that cannot be read, because that
// would count as the latest one and delay the next.
func (s *scheduledBackups) writeAndVerify(ctx context.Context) (made backup.Summary, err error) {
	b, err := s.source.beginBackup(ctx)
	if err != nil {
		return made, err
	}
	name := backup.Name(&b.header, backup.Scheduled)
	err = s.place.Put(ctx, name, func(w io.Writer) error { return b.Write(ctx, w) })
	if closing := b.Close(); err == nil {
		err = closing
	}
	if err != nil {
		return made, err
	}
	if made, err = s.readBack(ctx, name); err != nil && ctx.Err() == nil {
		err = errors.Join(err, s.place.Delete(ctx, name))
	}
	return made, err
}

func (s *scheduledBackups) readBack(ctx context.Context, name string) (made backup.Summary, err error) {
	file, err := s.place.Open(ctx, name)
	if err != nil {
		return made, err
	}
	defer file.Close()
	if made, err = backup.Verify(ctx, file); err != nil {
		return made, fmt.Errorf("%s was read back: %w", s.place.Locate(name), err)
	}
	return made, nil
}

// backupMetrics are the metrics of scheduled backups.
type backupMetrics struct {
	success, bytes, seconds prometheus.Gauge
	failures                prometheus.Counter
}

func newBackupMetrics() *backupMetrics {
	gauge := func(name, help string) prometheus.Gauge {
		return prometheus.NewGauge(prometheus.GaugeOpts{Namespace: "dapple", Subsystem: "backup", Name: name, Help: help})
	}
	return &backupMetrics{
		success: gauge("last_success_timestamp_seconds",
			"Unix time when the last successful scheduled backup known to this node began; 0 if none."),
		bytes:   gauge("last_size_bytes", "Size of the last scheduled backup that this node made."),
		seconds: gauge("last_duration_seconds", "How long the last scheduled backup of this node took, including verification."),
		failures: prometheus.NewCounter(prometheus.CounterOpts{
			Namespace: "dapple", Subsystem: "backup", Name: "failures_total", Help: "Scheduled backups that this node could not make.",
		}),
	}
}

// collectors returns the metrics for the registry.
func (m *backupMetrics) collectors() []prometheus.Collector {
	return []prometheus.Collector{m.success, m.bytes, m.seconds, m.failures}
}
