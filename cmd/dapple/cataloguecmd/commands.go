package cataloguecmd

import (
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/draincmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/foldercmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/transfercmd"
	"github.com/dapple-catalogue/dapple/cmd/dapple/storage/undocmd"
)

// DID groups the commands for data identifiers: files, datasets and containers.
type DID struct {
	List      didListCmd       `cmd:"" help:"List the DIDs of a scope."`
	Show      didShowCmd       `cmd:"" help:"Show one DID."`
	Locations didLocationsCmd  `cmd:"" help:"Show how much of a dataset, container or file is at each RSE."`
	Content   didContentCmd    `cmd:"" help:"List the DIDs attached to a dataset or container."`
	Files     didFilesCmd      `cmd:"" help:"List the files in a dataset or container, at any depth."`
	Meta      didMetaCmd       `cmd:"" help:"Show or change the metadata of a DID."`
	Add       didAddCmd        `cmd:"" help:"Add a dataset or container."`
	Attach    didAttachCmd     `cmd:"" help:"Attach DIDs to a dataset or container."`
	Detach    didDetachCmd     `cmd:"" help:"Detach DIDs from a dataset or container."`
	Close     didCloseCmd      `cmd:"" help:"Close a dataset or container: nothing more can be attached."`
	Reopen    didReopenCmd     `cmd:"" help:"Open a closed dataset or container again."`
	Rename    foldercmd.Rename `cmd:"" help:"Follow a file or folder that was renamed in a catalogued folder: the new names take over the metadata and datasets, and the old ones are deleted."`
	Delete    didDeleteCmd     `cmd:"" help:"Delete files, or datasets and containers with their rules. Your files that nothing else keeps go to the trash, and expire there."`
	Restore   undocmd.Command  `cmd:"" help:"Restore deleted or expired datasets and containers with their files, and name the rules to add again."`
}

// Replica groups the commands for copies of files at RSEs.
type Replica struct {
	List    replicaListCmd    `cmd:"" help:"List the replicas of files, or of all files in datasets and containers."`
	Add     replicaAddCmd     `cmd:"" help:"Register a file that already exists at an RSE."`
	State   replicaStateCmd   `cmd:"" help:"Change the state of a replica."`
	Delete  replicaDeleteCmd  `cmd:"" help:"Delete replicas from the catalogue. The files at the RSE stay."`
	Restore replicaRestoreCmd `cmd:"" help:"Undo deletions of replicas, with their files' metadata and datasets."`

	Bad         replicaBadCmd           `cmd:"" help:"Declare replicas bad, so that they are repaired."`
	Suspicious  replicaSuspiciousCmd    `cmd:"" help:"Declare replicas suspicious, because reading them has failed."`
	ListBad     replicaListBadCmd       `cmd:"" help:"List the replicas that were declared bad or suspicious."`
	ListWaiting transfercmd.ListWaiting `cmd:"" help:"List the copies that rules wait for."`
	History     transfercmd.History     `cmd:"" help:"List the copies that movers made, and those that failed."`
}

// Report groups the commands that print totals of the catalogue.
type Report struct {
	Usage     reportUsageCmd              `cmd:"" help:"Show the space that each account uses at each RSE."`
	Growth    reportGrowthCmd             `cmd:"" help:"Show how much was stored at the end of each week."`
	Moved     transfercmd.ReportMoved     `cmd:"" help:"Show how much movers copied, and between which sites."`
	Transfers transfercmd.ReportTransfers `cmd:"" help:"Show the waiting, running and failed copies to each RSE."`
	Links     transfercmd.ReportLinks     `cmd:"" help:"Show the copies between each pair of RSEs in the last 24 hours."`
	Datasets  reportDatasetsCmd           `cmd:"" help:"Show the largest datasets."`
	Space     reportSpaceCmd              `cmd:"" help:"Show the size of all datasets by project or another key of the metadata."`
}

// RSE groups the commands for storage elements.
type RSE struct {
	List      rseListCmd           `cmd:"" help:"List the RSEs, or those that match an expression."`
	Show      rseShowCmd           `cmd:"" help:"Show an RSE with its attributes, protocols and usage."`
	Usage     rseUsageCmd          `cmd:"" help:"Show how full an RSE is."`
	Accounts  rseAccountsCmd       `cmd:"" help:"Show the accounts whose rules use an RSE."`
	Add       rseAddCmd            `cmd:"" help:"Add an RSE."`
	Mark      foldercmd.Mark       `cmd:"" help:"Declare a folder to be the storage of an RSE: for a new disk, a clone or a deleted marker."`
	Update    rseUpdateCmd         `cmd:"" help:"Open or close an RSE for reading, writing and deleting."`
	Delete    rseDeleteCmd         `cmd:"" help:"Delete an RSE that has no replicas, and no last copies in its trash. No file on its storage is touched."`
	Attribute rseAttributeCmd      `cmd:"" help:"Show or change the attributes of an RSE."`
	Protocol  rseProtocolCmd       `cmd:"" help:"Show or change the protocols of an RSE."`
	Limit     rseLimitCmd          `cmd:"" help:"Show or change the limits of an RSE, such as MinFreeSpace."`
	Distance  transfercmd.Distance `cmd:"" help:"Show or change the distance from one RSE to another."`
	Transfers transfercmd.Limits   `cmd:"" help:"Show or change how many copies may run at a time, and how fast."`
	Shares    transfercmd.Shares   `cmd:"" help:"Show or change the share of transfers that each activity gets."`
	Drain     draincmd.Command     `cmd:"" help:"Move the rules off an RSE, so that it may be switched off."`

	Protocols      rseProtocolsCmd      `cmd:"" help:"List the protocols of an RSE with their priorities."`
	SetProtocol    rseSetProtocolCmd    `cmd:"" help:"Add a protocol to an RSE, or change its prefix and priorities."`
	DeleteProtocol rseDeleteProtocolCmd `cmd:"" help:"Delete a protocol of an RSE."`

	Export rseExportCmd `cmd:"" help:"Print all RSEs with their settings and distances as one JSON document."`
	Import rseImportCmd `cmd:"" help:"Add and update RSEs, distances and accounts from an exported document. Nothing is deleted."`

	Quarantined rseQuarantinedCmd `cmd:"" help:"List the files at an RSE that are quarantined, because the catalogue does not know them."`
	Release     rseReleaseCmd     `cmd:"" help:"Release files from quarantine. They stay at the RSE."`
}
