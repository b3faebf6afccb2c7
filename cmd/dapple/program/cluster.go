package program

import "github.com/dapple-catalogue/dapple/cmd/dapple/operate"

// clusterCmd has the commands for a whole cluster.
type clusterCmd struct {
	Backup clusterBackupCmd `cmd:"" help:"Back up the catalogue of a running cluster."`

	folderCommands          `embed:""`
	operate.ClusterCommands `embed:""`
}
