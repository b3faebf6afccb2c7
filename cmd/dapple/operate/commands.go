package operate

// NodeCommands is the kong grammar of the commands that query a single node.
type NodeCommands struct {
	Health healthCmd `cmd:"" help:"Check whether a node is ready; exits with 0 if it is."`
}

// OperatorCommands is the kong grammar of the commands for join tokens, login tokens and signing
// keys.
type OperatorCommands struct {
	JoinToken joinTokenCmd `cmd:"" help:"Print a one-time token that lets a new node join a cluster."`
	Token     tokenCmd     `cmd:"" help:"Revoke tokens, and manage the keys that sign them."`
}

// ClusterCommands is the kong grammar of the subcommands of `dapple cluster` that need a running
// cluster.
type ClusterCommands struct {
	Status         clusterStatusCmd  `cmd:"" help:"Show the members, and how many failed voters the cluster tolerates."`
	Top            clusterTopCmd     `cmd:"" help:"Show the accounts and routes that have caused the most load in the last minute."`
	Debug          clusterDebugCmd   `cmd:"" help:"Write an archive for a bug report, with the state of every member and no secrets."`
	Members        clusterMembersCmd `cmd:"" help:"List the members with their ids and addresses."`
	Join           joinCmd           `cmd:"" help:"Create a join token, and print the command that starts a new node."`
	Remove         clusterRemoveCmd  `cmd:"" help:"Remove a member."`
	Promote        clusterPromoteCmd `cmd:"" help:"Turn a learner into a voter."`
	Demote         clusterDemoteCmd  `cmd:"" help:"Turn a voter into a learner, which has no vote."`
	TransferLeader clusterLeaderCmd  `cmd:"" help:"Transfer leadership to another member."`
	ConfirmTime    confirmTimeCmd    `cmd:"" help:"Confirm the clock of a single node after a jump, so that writes resume."`
	Setting        clusterSettingCmd `cmd:"" help:"Show the settings and permissions of the cluster, or change them (root only)."`
}
