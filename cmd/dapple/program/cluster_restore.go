//go:build !windows

package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node"
)

// clusterRestoreCmd makes a new cluster from a backup. With --to-time or --to-index, it also
// applies the archived log.
type clusterRestoreCmd struct {
	cli.Result `embed:""`
	File       string     `arg:"" help:"The backup: a file, or s3://BUCKET/PREFIX/NAME.backup. With --to-time or --to-index, it may be the folder or s3://BUCKET/PREFIX of the backups. The command then uses the last backup before that point."`
	DataDir    string     `required:"" help:"New folder for the first node of the new cluster. It must be missing or empty."`
	NodeID     string     `required:"" help:"Name of that node: its --node-id when you start it."`
	ToTime     time.Time  `xor:"point" help:"Apply the archived log up to this time, such as 2026-03-01T09:12:00Z." placeholder:"TIME"`
	ToIndex    uint64     `xor:"point" help:"Apply the archived log up to this index." placeholder:"INDEX"`
	FutureLog  bool       `help:"Restore even if the last write is dated after the clock of this host. Use this only if that date is wrong, and the clock is right."`
	Store      storage.S3 `embed:""`
}

// Run creates a data folder from the backup. The backup is verified before the folder becomes usable.
func (r *clusterRestoreCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = r.Text(s)
	made, err := r.restoreFolder(ctx, s)
	if errors.Is(err, node.ErrClockBehind) {
		err = fmt.Errorf("%w; correct the clock, or give --future-log if that date is wrong", err)
	}
	if errors.As(err, new(*halt.SwapError)) {
		err = fmt.Errorf("%w; repeat the command if you still need it: it has stopped to leave the other folder intact", err)
	}
	if err != nil {
		return fmt.Errorf("restore %s: %w", r.File, err)
	}
	if err := printBackup(s.Out, cmp.Or(made.Source, r.File), made.Backup); err != nil {
		return err
	}
	if made.Index > made.Backup.Header.Index {
		if err := printReplay(s.Out, made); err != nil {
			return err
		}
	}
	if made.Ended {
		if _, err := fmt.Fprintf(s.Out, "The archive ends there: anything that was written between then and %s is missing.\n", r.ToTime.Format(time.RFC3339)); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(s.Out, "%s holds this state for node %s, the only member of the new cluster %s.\n"+
		"Start it with 'dapple serve'.\n"+rejoinHelp, r.DataDir, r.NodeID, made.Cluster)
	return r.Print(err, map[string]any{
		"cluster": made.Cluster, "index": made.Index, "archive_ended": made.Ended, "from": backupResult(cmp.Or(made.Source, r.File), made.Backup),
	})
}

func (r *clusterRestoreCmd) restoreFolder(ctx context.Context, s *cli.Streams) (made node.Restored, err error) {
	to := node.Point{Index: r.ToIndex, Time: r.ToTime}
	restorer := node.Restorer{Now: time.Now}
	if r.FutureLog {
		restorer.Now = nil
	}
	if to == (node.Point{}) {
		from, err := openBackup(ctx, r.Store, r.File)
		if err != nil {
			return made, err
		}
		defer from.Close()
		return restorer.Restore(ctx, from, r.DataDir, r.NodeID)
	}
	at, name := storage.Split(r.File)
	place, err := storage.Open(at, r.Store)
	if err != nil {
		return made, cli.WithCode(exitUsage, err)
	}
	show, done := cli.StartProgress(s.Err)
	defer done()
	return restorer.RestoreTo(ctx, place, name, to, r.DataDir, r.NodeID, func(part float64) {
		if show != nil {
			show("log", part)
		}
	})
}

// printReplay prints how far the archived log was replayed on top of a backup.
func printReplay(w io.Writer, made node.Restored) error {
	_, err := fmt.Fprintf(w, "with the archived log up to index %d, last write at %s\n  digest %s\n", made.Index, made.Written.Format(time.RFC3339Nano), made.Digest)
	return err
}
