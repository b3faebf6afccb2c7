//go:build !windows

package program

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/transport"
)

// Exit codes. They are part of the interface, a supervisor acts on them: never reuse one.
// Package cli has the codes 4 to 9, and 21. The comments are the rows of docs/reference/exit-codes.md: a cause and a remedy.
const (
	// exitFailure means that the command failed, or the outcome of its write is unknown.
	// A node exits with 1 if a write to its Raft log fails, or
	// if `raft.journal` is deleted while it runs. So does a node whose cluster key or certificates are
	// unreadable or do not match. Unless it is the only voter, a node also exits with 1 if its disk hangs for 10 s.
	// A node that runs out of file descriptors or kernel memory exits with 1 too, and nothing is damaged.
	//
	// Read the message. Under systemd, a node keeps restarting until its files are usable. Docker Compose does not restart it.
	exitFailure = 1
	// exitUsage means that a flag, an environment variable or the configuration file is wrong, or names an
	// unusable file.
	//
	// Correct the setting that the message names.
	exitUsage = 2
	// exitMachine means that the node cannot apply an entry of the Raft log.
	//
	// See docs/operate/troubleshooting.md#rejoin-with-an-empty-folder. If all nodes stop, see
	// docs/operate/troubleshooting.md#one-log-entry-stops-all-nodes.
	exitMachine = 3
	// exitDiskFull means that the file system of the data folder is full. Nothing is damaged.
	//
	// Free some space, and never empty the folder. See docs/operate/troubleshooting.md#a-disk-is-full.
	exitDiskFull = 10
	// exitInUse means that another process uses the data folder. Nothing is damaged.
	//
	// Stop that process, or give this node its own folder.
	exitInUse = 11
	// exitPermission means that the process may not read or write the data folder. Nothing is damaged.
	//
	// Give the folder and its files to the user that runs the node, on a writable file system. Under systemd,
	// a folder outside `/var/lib/dapple` must also be in `ReadWritePaths=`.
	exitPermission = 12
	// exitLogDamaged means that the Raft log, `raft.db` or `raft.journal`, is truncated or corrupt.
	//
	// See docs/operate/troubleshooting.md#rejoin-with-an-empty-folder.
	exitLogDamaged = 13
	// exitStoreDamaged means that a file below `state/` is missing or corrupt, or the node's catalogue differs
	// from that of a majority. The node notices damage at its start, or when it reads the block.
	//
	// See docs/operate/troubleshooting.md#rejoin-with-an-empty-folder.
	exitStoreDamaged = 14
	// exitIncomplete means that a part of the data folder is missing, or belongs to another node or cluster.
	// This includes a damaged `node.json` or `memory.json`, an empty `raft.db`, and a missing `raft.journal`
	// after a crash. A node also exits with 15 if a mount, a rename or a link replaces its folder while it runs.
	//
	// Move back anything that you moved, and start the node again. If that fails, see
	// docs/operate/troubleshooting.md#rejoin-with-an-empty-folder.
	exitIncomplete = 15
	// exitDiverged means that the node has log entries that the cluster has lost. Its folder is unchanged.
	//
	// See docs/operate/disaster-recovery.md#the-cluster-has-lost-log-entries.
	exitDiverged = 16
	// exitRolledBack means that the Raft log is an older copy, or has lost its latest entries.
	//
	// Start the node from its most recent folder, or see
	// docs/operate/troubleshooting.md#rejoin-with-an-empty-folder.
	exitRolledBack = 17
	// exitDuplicate means that another process runs as this node, from a copy of the data folder.
	//
	// See docs/operate/troubleshooting.md#two-processes-run-as-the-same-node.
	exitDuplicate = 18
	// exitReplaced means that the cluster was recovered without this node. Its folder is unchanged.
	//
	// Keep the folder, which may have writes that the cluster has lost. See
	// docs/operate/troubleshooting.md#rejoin-with-an-empty-folder.
	exitReplaced = 19
	// exitRemoved means that the node was removed from the cluster, or replaced by a node with its name.
	//
	// Leave it stopped, or move its folder aside and see docs/operate/members.md#add-a-node.
	exitRemoved = 20
)

// exitRow maps a cause to its exit code and the advice for the operator.
type exitRow struct {
	cause error
	code  int
	// advice tells the operator what to do. DATA_DIR stands for the data folder, and USER_ID for the process's user id.
	advice string
}

const adviceRejoin = `If the other nodes of the cluster are ready, move DATA_DIR aside and start this node again: it rejoins with an empty folder.
With a cluster key or certificates, it may need a join token (dapple join-token); its log says so.
If no majority of nodes is ready, empty no folder: a copy on another node may be damaged too.`

// These texts replace the usual advice for a damaged data folder, which is to empty it and rejoin the cluster. They
// apply if the node is the only voter, or if the folder no longer shows whether other voters exist.
const (
	adviceRecover = `Do not empty DATA_DIR: it has the only copy of the catalogue.
Run 'dapple cluster recover --data-dir DATA_DIR'. It changes nothing, and says how many writes a recovery would lose.
If it cannot read raft.db, move that file aside first. If it still fails, restore a backup.`
	adviceRestore = `Do not empty DATA_DIR: it has the only copy of the catalogue. Restore a backup into another folder (dapple cluster restore).`
	adviceUnknown = `If DATA_DIR or a part of it was moved, move it back. Otherwise keep what is left, and read docs/operate/disaster-recovery.md before the next start.`
)

const adviceDiverged = `The cluster went on without entries that this node has, most likely because another node was started from an older copy of its folder.
DATA_DIR still has these entries, and may have their only copy. Keep it, and do not start it with the other nodes again.
If the other nodes are ready, move DATA_DIR aside and start this node again: it rejoins with an empty folder, if need be with a join token. Then register again what is missing there.`

const adviceShortage = `Nothing is damaged: the process or the host has run out of file descriptors or kernel memory. Keep DATA_DIR, and start the node again.
If this happens again, check the limit on open files (ulimit -n, LimitNOFILE), fs.file-max, and the host's memory.`

const adviceSwapped = `Start the node again, or repeat the command, as soon as DATA_DIR leads to the right folder.
Do not empty the folder that has this path now: dapple has stopped to leave it intact.
If a volume was mounted late, see "Troubleshooting" in docs/operate/troubleshooting.md: an empty cluster may have formed.`

const adviceReadOnly = `Nothing is damaged. DATA_DIR is read-only for this process.
Under systemd, add it to ReadWritePaths= in a drop-in of the unit, as docs/operate/install.md shows.
Otherwise, check how its file system is mounted, and look for disk errors in the kernel's log.`

// exitRows lists the causes for which a node refuses to start or stops. The first row whose cause is in the
// error's chain applies. If one error can wrap several causes, list the cause that should win first.
var exitRows = [...]exitRow{
	{halt.ErrDiskFull, exitDiskFull, `Nothing is damaged. Make room on the file system of DATA_DIR and start the node again.
Do not empty the folder: it may have the only copy of the data.`},
	{halt.ErrInUse, exitInUse, `Nothing is damaged. Stop the process that uses DATA_DIR, or give this node a folder of its own.`},
	{halt.ErrPermission, exitPermission, `Nothing is damaged. Give DATA_DIR and all files in it to the user that runs dapple (user id USER_ID).`},
	{halt.ErrLogDamaged, exitLogDamaged, ""},
	{halt.ErrStoreDamaged, exitStoreDamaged, ""},
	{halt.ErrFolderIncomplete, exitIncomplete, ""},
	{halt.ErrDiverged, exitDiverged, adviceDiverged},
	{halt.ErrRolledBack, exitRolledBack, `If you have the latest folder of this node, start it from that. `},
	{halt.ErrDuplicate, exitDuplicate, `Nothing is damaged, and DATA_DIR was not changed. The process that was first goes on.
To move the node here, stop it there, and start it from its own folder: a copy is out of date.`},
	{halt.ErrReplaced, exitReplaced, `Nothing was changed in DATA_DIR: it may have writes that the recovered cluster has lost. Keep it.
To join the recovered cluster, move DATA_DIR aside and start this node again; with a cluster key or certificates, it needs a join token (dapple join-token).
If the recovery was a mistake, stop the node that was recovered, and start this one as it is.`},
	{halt.ErrRemoved, exitRemoved, `The other nodes go on without it.
To let it join again as a new member, move DATA_DIR aside, run dapple cluster join, and start the node as it says.`},
	{node.ErrMachineFailed, exitMachine, `Do not simply start it again. `},
}

// unusableFolderCodes are the exit codes whose advice ends with a way to replace the data folder.
var unusableFolderCodes = []int{exitLogDamaged, exitStoreDamaged, exitIncomplete, exitRolledBack, exitMachine}

// adviceFor returns the operator's advice for the row's exit code. It advises emptying the data folder and
// rejoining only if the folder shows that other voters exist, because it may otherwise hold the only copy of the
// catalogue.
func (row exitRow) adviceFor(dataDir string) string {
	if !slices.Contains(unusableFolderCodes, row.code) {
		return row.advice
	}
	switch remedy := recovery.RemedyFor(dataDir); {
	case remedy == recovery.RemedyUnknown:
		return row.advice + adviceUnknown
	case remedy == recovery.RemedyRejoin:
		return row.advice + adviceRejoin
	case remedy == recovery.RemedyRestore || row.code == exitStoreDamaged || row.code == exitMachine:
		return row.advice + adviceRestore
	}
	return row.advice + adviceRecover
}

// withExitCode adds to a node's error the exit code and the advice that exitRows has for its cause, if any.
func withExitCode(err error, dataDir string) error {
	// A swap explains every error that comes with it, and the advice for those would be about the wrong folder.
	if swap, ok := errors.AsType[*halt.SwapError](err); ok {
		return withAdvice(swap, exitIncomplete, adviceSwapped, dataDir)
	}
	// A shortage comes next, because it can look like any other cause. The next start finds real damage again.
	if halt.IsShortage(err) {
		return exitRow{code: exitFailure, advice: adviceShortage}.explain(err, dataDir)
	}
	for _, row := range exitRows {
		if !errors.Is(err, row.cause) {
			continue
		}
		if row.code == exitPermission && errors.Is(err, syscall.EROFS) {
			row.advice = adviceReadOnly
		}
		return row.explain(err, dataDir)
	}
	if errors.Is(err, node.ErrSettings) || errors.Is(err, transport.ErrOpen) {
		return cli.WithCode(exitUsage, err)
	}
	return halt.ExplainReadOnly(err)
}

// explain adds the row's exit code and advice to an error.
func (row exitRow) explain(err error, dataDir string) error {
	return withAdvice(err, row.code, row.adviceFor(dataDir), dataDir)
}

func withAdvice(err error, code int, advice, dataDir string) error {
	advice = strings.NewReplacer("DATA_DIR", dataDir, "USER_ID", strconv.Itoa(os.Geteuid())).Replace(advice)
	return cli.WithCode(code, fmt.Errorf("%w\n%s\nSee \"Exit codes\" in docs/reference/exit-codes.md, code %d", err, advice, code))
}
