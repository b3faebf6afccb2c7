//go:build !windows

package program

import "github.com/alecthomas/kong"

// serverCommands are the commands that need the server code or file locks. The Windows build has
// neither.
type serverCommands struct {
	Serve     serveCmd     `cmd:"" help:"Run one node of a cluster."`
	Dev       devCmd       `cmd:"" help:"Run a whole cluster in one process, for development and for trying it out."`
	Notify    notifyCmd    `cmd:"" help:"Send the catalogue's events to a webhook, to a STOMP broker or by email, as Rucio's Hermes does."`
	SkipEntry skipEntryCmd `cmd:"" help:"Show a log entry of a stopped node, or skip it. Read docs/operate/troubleshooting.md first."`
}

// folderCommands are the subcommands of `dapple cluster` that read or write the data folder of a
// node.
type folderCommands struct {
	Verify  clusterVerifyCmd  `cmd:"" help:"Check a backup, or the data folder of a stopped node."`
	Restore clusterRestoreCmd `cmd:"" help:"Restore a backup into the data folder of a new cluster's first node."`
	Recover clusterRecoverCmd `cmd:"" help:"Turn a surviving node into a new one-node cluster. Read docs/operate/disaster-recovery.md first."`

	RootToken clusterRootTokenCmd `cmd:"" help:"Print a short-lived token for root from the data folder of a stopped member, to replace a lost password."`

	CheckUpgrade checkUpgradeCmd `cmd:"" help:"List the stored settings that start to delete data or declare replicas bad, or lose their effect, after an upgrade to this version."`
}

// declareServerTags returns an option for kong, the command-line parser. It defines the value decoder that the struct
// tags of a node's flags refer to.
func declareServerTags() kong.Option {
	return kong.NamedMapper("free-disk", kong.MapperFunc(decodeFreeDisk))
}
