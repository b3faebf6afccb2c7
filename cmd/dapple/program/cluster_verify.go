//go:build !windows

package program

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"time"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/node/backup"
)

// clusterVerifyCmd checks a backup or a data folder.
type clusterVerifyCmd struct {
	Target     string     `arg:"" help:"A backup (a file, or s3://BUCKET/PREFIX/NAME.backup), or the data folder of a stopped node."`
	Invariants bool       `help:"For a data folder, also check that the catalogue's records agree with each other. This takes several times as long."`
	State      string     `help:"Also unpack a temporary copy of the backup's state into this folder, compare its digest, and check that its records agree. The folder needs space for the whole state." placeholder:"DIR"`
	JSON       bool       `name:"json" help:"Print the result as JSON."`
	Store      storage.S3 `embed:""`
}

// verifyResult is the result of dapple cluster verify, as --json prints it.
type verifyResult struct {
	Target string `json:"target"`
	Whole  bool   `json:"whole"`
	// Damage has one error message per damaged file.
	Damage []string `json:"damage"`

	Node    string    `json:"node,omitempty"`
	Cluster string    `json:"cluster,omitempty"`
	Index   uint64    `json:"index,omitempty"`
	Term    uint64    `json:"term,omitempty"`
	Written time.Time `json:"written,omitzero"`
	Digest  string    `json:"digest,omitempty"`
	// FirstEntry and LastEntry are the first and last index of the Raft log in a data folder.
	FirstEntry uint64 `json:"first_entry,omitempty"`
	LastEntry  uint64 `json:"last_entry,omitempty"`
}

// Run verifies the backup or data folder by reading all of it. It changes nothing.
func (v *clusterVerifyCmd) Run(ctx context.Context, s *cli.Streams) error {
	if info, err := os.Stat(v.Target); err == nil && info.IsDir() {
		return v.verifyFolder(ctx, s)
	}
	if v.Invariants {
		return cli.WithCode(exitUsage, errors.New("--invariants is for data folders: to check those of a backup, name a folder for its state with --state"))
	}
	return v.verifyBackup(ctx, s)
}

func (v *clusterVerifyCmd) verifyBackup(ctx context.Context, s *cli.Streams) error {
	from, err := openBackup(ctx, v.Store, v.Target)
	if err != nil {
		return err
	}
	defer from.Close()
	if v.State != "" {
		if err = os.MkdirAll(v.State, 0o700); err != nil {
			return fmt.Errorf("--state: %w", err)
		}
	}
	summary, err := node.CheckBackup(ctx, from, v.State)
	h := summary.Header
	result := verifyResult{
		Node: h.Node, Cluster: h.Cluster, Index: h.Index, Term: h.Term, Written: h.Written, Digest: summary.Trailer.Digest,
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", v.Target, err)
		if errors.Is(err, backup.ErrDamaged) || errors.Is(err, backup.ErrTruncated) {
			result.Damage = []string{err.Error()}
		}
	}
	return v.printResult(s.Out, result, err, func(w io.Writer) error {
		if err := printBackup(w, v.Target, summary); err != nil {
			return err
		}
		_, err := fmt.Fprintln(w, "The backup is whole.")
		return err
	})
}

func (v *clusterVerifyCmd) verifyFolder(ctx context.Context, s *cli.Streams) error {
	if v.State != "" {
		return cli.WithCode(exitUsage, errors.New("--state is for backups: a data folder has its state already"))
	}
	show, done := cli.StartProgress(s.Err)
	found, err := node.CheckFolder(ctx, v.Target, node.FolderCheckOptions{Invariants: v.Invariants, Progress: show})
	done()
	if err != nil {
		return withExitCode(err, v.Target)
	}
	result := verifyResult{
		Node: found.Node, Cluster: found.Cluster, Index: found.Index, Term: found.Term, Written: found.Written, Digest: found.Digest,
		FirstEntry: found.FirstEntry, LastEntry: found.LastEntry,
	}
	if len(found.Damage) > 0 {
		err = withExitCode(fmt.Errorf("%s is damaged:\n%w", v.Target, errors.Join(found.Damage...)), v.Target)
	}
	for _, damage := range found.Damage {
		result.Damage = append(result.Damage, damage.Error())
	}
	return v.printResult(s.Out, result, err, func(w io.Writer) error {
		written := "last write at " + found.Written.Format(time.RFC3339)
		if found.Written.Unix() <= 0 {
			written = "all writes are still in the log"
		}
		_, err := fmt.Fprintf(w, "%s\n  node %s of cluster %s, log entries %d to %d\n  state at index %d of term %d, %s\n  digest %s\n"+
			"The data folder is whole.\n",
			v.Target, found.Node, found.Cluster, found.FirstEntry, found.LastEntry, found.Index, found.Term, written, found.Digest)
		return err
	})
}

// printResult prints a result as JSON, or as text if err is nil. It returns err.
func (v *clusterVerifyCmd) printResult(w io.Writer, result verifyResult, err error, text func(io.Writer) error) error {
	if !v.JSON {
		if err != nil {
			return err
		}
		return text(w)
	}
	result.Target, result.Whole = v.Target, err == nil
	if result.Damage == nil {
		result.Damage = []string{}
	}
	return errors.Join(err, json.NewEncoder(w).Encode(result))
}
