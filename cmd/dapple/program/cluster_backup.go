package program

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node/backup"
)

// openBackup opens the backup at location, which is a local path or a URL in a bucket.
func openBackup(ctx context.Context, store storage.S3, location string) (io.ReadCloser, error) {
	at, name := storage.Split(location)
	if name == "" {
		return nil, cli.WithCode(exitUsage, fmt.Errorf("%s is not a file; name a backup in it", location))
	}
	place, err := storage.Open(at, store)
	if err != nil {
		return nil, err
	}
	return place.Open(ctx, name)
}

// clusterBackupCmd saves a backup of a running cluster.
type clusterBackupCmd struct {
	cli.Result `embed:""`
	To         string `arg:"" help:"New file, existing folder, or s3://BUCKET/PREFIX. In a folder or bucket, the backup gets a name with cluster, time and index."`

	cli.Viewer `embed:""`
	Store      storage.S3 `embed:""`
}

// Run streams the backup to its destination. The file appears there only once it is complete and verified.
func (b *clusterBackupCmd) Run(ctx context.Context, s *cli.Streams) error {
	s = b.Text(s)
	at, name := storage.Split(b.To)
	place, err := storage.Open(at, b.Store)
	if err != nil {
		return cli.WithCode(exitUsage, err)
	}
	if backup.IsScheduled(name) {
		return cli.WithCode(exitUsage, fmt.Errorf("%s is the name of a scheduled backup, which the leader would remove: choose another", name))
	}
	if err := storage.CheckFolder(at); err != nil {
		return cli.WithCode(cli.ExitNotFound, fmt.Errorf("no backup was made: %w", err))
	}
	if err := checkNameUnused(ctx, place, name); err != nil {
		return err
	}
	return b.ViewAtAnyLevel(s, func(c *client.Client) error {
		from, err := c.Backup(ctx)
		if err != nil {
			return err
		}
		defer from.Close()
		where, summary, err := saveBackup(ctx, place, name, from)
		if errors.Is(err, io.ErrUnexpectedEOF) {
			err = fmt.Errorf("%w; the node stopped sending: read its log, or try another node", err)
		}
		if err != nil {
			return fmt.Errorf("no backup was made: %w", err)
		}
		return b.Print(printBackup(s.Out, where, summary), backupResult(where, summary))
	})
}

// checkNameUnused returns an error if a file with this name exists. That file must not be
// overwritten: it may be the only good backup, or an unrelated file.
func checkNameUnused(ctx context.Context, place storage.Place, name string) error {
	if name == "" {
		return nil // no name was given, so there is nothing to check: one is generated later
	}
	file, err := place.Open(ctx, name)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return fmt.Errorf("no backup was made: %w", err)
	}
	_ = file.Close()
	return cli.WithCode(cli.ExitConflict, fmt.Errorf("%s exists already: name another file, or a folder, where each backup gets a name of its own", place.Locate(name)))
}

// saveBackup stores a backup and verifies it while streaming. If name is "", it derives a name from
// the backup's header.
func saveBackup(ctx context.Context, place storage.Place, name string, from io.Reader) (where string, b backup.Summary, err error) {
	header, whole, err := backup.Peek(from)
	if err != nil {
		return "", b, err
	}
	name = cmp.Or(name, backup.Name(&header, backup.Manual))
	err = place.Put(ctx, name, func(w io.Writer) (err error) {
		b, err = backup.Copy(ctx, w, whole)
		return err
	})
	return place.Locate(name), b, err
}

// printBackup prints the summary of a backup.
func printBackup(w io.Writer, where string, b backup.Summary) error {
	h := b.Header
	_, err := fmt.Fprintf(w, "%s\n  %d bytes, made by node %s at %s, version %s\n  cluster %s, index %d, last write at %s\n  digest %s\n",
		where, b.Bytes, h.Node, h.Time.Format(time.RFC3339), h.Version, h.Cluster, h.Index, h.Written.Format(time.RFC3339), b.Trailer.Digest)
	return err
}

// backupResult returns the summary of a backup for --json.
func backupResult(where string, b backup.Summary) map[string]any {
	h := b.Header
	return map[string]any{
		"backup": where, "bytes": b.Bytes, "node": h.Node, "time": h.Time, "version": h.Version,
		"cluster": h.Cluster, "index": h.Index, "written": h.Written, "digest": b.Trailer.Digest,
	}
}
