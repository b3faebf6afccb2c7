package cli

// ShellCommands is the kong grammar of the commands for shell completion and the manual page.
type ShellCommands struct {
	Completion completionCmd `cmd:"" help:"Generate a shell completion script."`
	Man        manCmd        `cmd:"" help:"Print the manual page: dapple man | man -l -"`
}
