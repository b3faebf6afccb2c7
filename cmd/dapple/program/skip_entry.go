//go:build !windows

package program

import (
	"fmt"
	"io"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/shell"
	"github.com/dapple-catalogue/dapple/node"
)

// skipEntryCmd marks a Raft log entry to be skipped. It is the repair for an entry that makes the state machine of
// every node fail when it is applied.
type skipEntryCmd struct {
	cli.Result `embed:""`
	DataDir    string `required:"" help:"Folder with the node's log and state. The node must be stopped."`
	Index      uint64 `required:"" help:"Index of the entry, from the node's last error message."`
	Digest     string `help:"Skip the entry if it has this digest. Without this flag, the command only shows the entry and its digest."`
}

// skipWarning is needed because a node replays acknowledged entries after a crash. Its folder does not tell these from
// an entry that was never applied.
const skipWarning = "warning: skipping an entry discards its writes, which may have been acknowledged to clients. " +
	"If the node ran out of memory, give it more instead: see docs/operate/troubleshooting.md#a-node-runs-out-of-memory"

// Run prints the log entry. If the operator has passed the entry's digest, Run also marks the entry to be skipped.
func (c *skipEntryCmd) Run(s *cli.Streams) error {
	s = c.Text(s)
	checkFolder, release, err := pinStoppedFolder(c.DataDir)
	if err != nil {
		return err
	}
	defer release()

	e, err := node.ReadEntry(c.DataDir, c.Index)
	if err != nil {
		return withExitCode(err, c.DataDir)
	}
	if err := showEntry(s.Out, e); err != nil {
		return err
	}
	if !e.Skipped {
		fmt.Fprintln(s.Err, skipWarning)
	}
	result := func(skipped bool) map[string]any {
		return map[string]any{"index": e.Index, "term": e.Term, "bytes": e.Bytes, "digest": e.Digest, "skipped": skipped}
	}
	switch {
	case e.Skipped:
		_, err = fmt.Fprintln(s.Out, "The entry carries nothing: it is skipped already.")
		return c.Print(err, result(true))
	case c.Digest == "":
		_, err = fmt.Fprintf(s.Out, "Nothing was changed. If this entry has the same digest on all nodes and all are stopped, skip it on each:\n  %s\n",
			shell.Command("dapple skip-entry --data-dir %s --index %s --digest %s", c.DataDir, e.Index, e.Digest))
		return c.Print(err, result(false))
	}

	if err := checkFolder(); err != nil {
		return withExitCode(err, c.DataDir)
	}
	if err := node.SkipEntry(c.DataDir, c.Index, c.Digest); err != nil {
		return withExitCode(err, c.DataDir)
	}
	_, err = fmt.Fprintln(s.Out, "The entry is skipped on this node. Skip it on all nodes before you start the first.")
	return c.Print(err, result(true))
}

func showEntry(w io.Writer, e raftlog.StoredEntry) error {
	if _, err := fmt.Fprintf(w, "entry %d of term %d, %d bytes\ndigest %s\n", e.Index, e.Term, e.Bytes, e.Digest); err != nil || e.Skipped {
		return err
	}
	if e.Undecodable != nil {
		_, err := fmt.Fprintf(w, "cannot be decoded: %v\n", e.Undecodable)
		return err
	}
	if _, err := fmt.Fprintf(w, "time %s\n", e.Time.Format(time.RFC3339Nano)); err != nil {
		return err
	}
	for i, c := range e.Commands {
		if _, err := fmt.Fprintf(w, "command %d: %s of %d bytes, issuer %q\n", i, c.Type, len(c.Payload), c.Issuer); err != nil {
			return err
		}
	}
	return nil
}
