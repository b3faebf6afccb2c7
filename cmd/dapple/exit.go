//go:build !windows

package main

import (
	"errors"
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/cli"
	"github.com/dapple-catalogue/dapple/cluster/recovery"
	"github.com/dapple-catalogue/dapple/internal/process/halt"
	"github.com/dapple-catalogue/dapple/node"
	"github.com/dapple-catalogue/dapple/transport"
)

// Exit codes. They are part of the interface, a supervisor acts on them: never reuse one.
// docs/reference/exit-codes.md lists them.
const (
	exitFailure = 1 // the command failed
	exitUsage   = 2 // flags, environment or configuration file are wrong
	exitMachine = 3 // the state machine has stopped
	// 4 to 9 are those of package cli.
	exitDiskFull     = 10 // the file system of the data folder is full
	exitInUse        = 11 // another process holds the data folder
	exitPermission   = 12 // the process may not use the data folder
	exitLogDamaged   = 13 // raft.db or raft.journal is torn or corrupt
	exitStoreDamaged = 14 // a file below state/ is missing or corrupt
	exitIncomplete   = 15 // a part of the data folder is missing or belongs to another node
	exitDiverged     = 16 // the node has entries that the cluster has lost
	exitRolledBack   = 17 // the data folder is an older copy
	exitDuplicate    = 18 // a process with a copy of the data folder runs as this node
	exitReplaced     = 19 // the cluster was recovered without this node
	exitRemoved      = 20 // the cluster no longer has this node as a member
	exitFindings     = 21 // with --fail-on-findings, a check or scrub has found something
)

// exitRow maps a cause to its exit code and its way out.
type exitRow struct {
	cause error
	code  int
	// advice tells the operator what to do. DATA_DIR stands for the data folder.
	advice string
}

const adviceRejoin = `If the other nodes of the cluster are ready, move DATA_DIR aside and start this node again: it rejoins with an empty folder.
With a cluster key or certificates, it may need a join token (dapple join-token); its log says so.
If no majority of nodes is ready, empty no folder: a copy on another node may be damaged too.`

// These replace adviceRejoin if the node is the only voter, or if the folder no longer says whether it is.
const (
	adviceRecover = `Do not empty DATA_DIR: it has the only copy of the catalogue.
Run 'dapple cluster recover --data-dir DATA_DIR'. It changes nothing, and says how many writes a recovery would lose.
If it cannot read raft.db, move that file aside first. If it still fails, restore a backup.`
	adviceRestore = `Do not empty DATA_DIR: it has the only copy of the catalogue. Restore a backup into another folder (dapple cluster restore).`
	adviceUnknown = `If DATA_DIR or a part of it was moved, move it back. Otherwise keep what is left, and read docs/operate/disaster-recovery.md before the next start.`
)

const adviceDiverged = `The cluster went on without entries that this node has, most likely because another node was started from an older copy of its folder.
Nothing was changed in DATA_DIR: it may have the only copy of these entries. Keep it, and do not start it with the other nodes again.
If the other nodes are ready, move DATA_DIR aside and start this node again: it rejoins with an empty folder, if need be with a join token. Then register again what is missing there.`

// exitRows lists the causes for which a node refuses to start or stops. The first row whose cause
// is in the error's chain applies, so put a cause before those that it may come with.
var exitRows = [...]exitRow{
	{halt.ErrDiskFull, exitDiskFull, `Nothing is damaged. Make room on the file system of DATA_DIR and start the node again.
Do not empty the folder: it may have the only copy of the data.`},
	{halt.ErrInUse, exitInUse, `Nothing is damaged. Stop the process that uses DATA_DIR, or give this node a folder of its own.`},
	{halt.ErrPermission, exitPermission, `Nothing is damaged. Give DATA_DIR and all files in it to the user that runs dapple, on a writable file system.`},
	{halt.ErrLogDamaged, exitLogDamaged, adviceRejoin},
	{halt.ErrStoreDamaged, exitStoreDamaged, adviceRejoin},
	{halt.ErrFolderIncomplete, exitIncomplete, adviceRejoin},
	{halt.ErrDiverged, exitDiverged, adviceDiverged},
	{halt.ErrRolledBack, exitRolledBack, `If you have the latest folder of this node, start it from that. ` + adviceRejoin},
	{halt.ErrDuplicate, exitDuplicate, `Nothing is damaged, and DATA_DIR was not changed. The process that was first goes on.
To move the node here, stop it there, and start it from its own folder: a copy is out of date.`},
	{halt.ErrReplaced, exitReplaced, `Nothing was changed in DATA_DIR: it may have writes that the recovered cluster has lost. Keep it.
To join the recovered cluster, move DATA_DIR aside and start this node again; with a cluster key or certificates, it needs a join token (dapple join-token).
If the recovery was a mistake, stop the node that was recovered, and start this one as it is.`},
	{halt.ErrRemoved, exitRemoved, `The other nodes go on without it.
To let it join again as a new member, move DATA_DIR aside, run dapple cluster join, and start the node as it says.`},
	{node.ErrMachineFailed, exitMachine, `Do not simply start it again. ` + adviceRejoin},
}

// adviceFor returns the advice of a row. It advises a rejoin only if the folder names other voters.
func (row exitRow) adviceFor(dataDir string) string {
	first, rejoins := strings.CutSuffix(row.advice, adviceRejoin)
	if !rejoins {
		return row.advice
	}
	switch remedy := recovery.RemedyFor(dataDir); {
	case remedy == recovery.RemedyUnknown:
		return first + adviceUnknown
	case remedy == recovery.RemedyRejoin:
		return row.advice
	case remedy == recovery.RemedyRestore || row.code == exitStoreDamaged || row.code == exitMachine:
		return first + adviceRestore
	}
	return first + adviceRecover
}

// withExitCode returns an error of a node with the exit code and the advice of its cause, if it has
// one.
func withExitCode(err error, dataDir string) error {
	for _, row := range exitRows {
		if errors.Is(err, row.cause) {
			advice := strings.ReplaceAll(row.adviceFor(dataDir), "DATA_DIR", dataDir)
			return cli.WithCode(row.code, fmt.Errorf("%w\n%s\nSee \"Exit codes\" in docs/reference/exit-codes.md, code %d", err, advice, row.code))
		}
	}
	if errors.Is(err, node.ErrSettings) || errors.Is(err, transport.ErrOpen) {
		return cli.WithCode(exitUsage, err)
	}
	return err
}
