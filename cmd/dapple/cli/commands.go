package cli

// Commands is the kong grammar of the commands that read and change a catalogue.
type Commands struct {
	Login        loginCmd        `cmd:"" help:"Log in, and save the login for the commands that follow."`
	Logout       logoutCmd       `cmd:"" help:"Revoke and forget the saved login."`
	Whoami       whoamiCmd       `cmd:"" help:"Show the current account and server."`
	Context      contextCmd      `cmd:"" help:"List saved logins, and switch between them."`
	Ls           lsCmd           `cmd:"" help:"List the files and folders of a scope, and find files."`
	DID          didCmd          `cmd:"" name:"did" help:"Show and change files, datasets and containers."`
	Replica      replicaCmd      `cmd:"" help:"Show and change the copies of files at RSEs."`
	Rule         ruleCmd         `cmd:"" help:"Show and change replication rules."`
	Subscription subscriptionCmd `cmd:"" help:"Show and change subscriptions, which add rules to new datasets."`
	RSE          rseCmd          `cmd:"" name:"rse" help:"Show and change storage elements (RSEs)."`
	Scope        scopeCmd        `cmd:"" help:"List and add scopes."`
	Account      accountCmd      `cmd:"" help:"Manage accounts, their logins and their quotas."`
	Usage        usageCmd        `cmd:"" help:"Show the space that an account uses, and its quotas."`
	Report       reportCmd       `cmd:"" help:"Print reports on usage, growth, transfers and large datasets."`
	Changes      changesCmd      `cmd:"" help:"Print the changes to the catalogue, or follow them live."`
}

// ShellCommands is the kong grammar of the commands for shell completion and the manual page.
type ShellCommands struct {
	Completion completionCmd `cmd:"" help:"Generate a shell completion script."`
	Man        manCmd        `cmd:"" help:"Print the manual page: dapple man | man -l -"`
}
