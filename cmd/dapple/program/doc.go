// Package program is the command line of dapple. It lists all commands, and has those that run a node, a whole
// cluster for development or a tool, such as serve, import and migrate, and those for backups and upgrades.
//
// The other commands live in the packages beside this one:
//
//   - cli has what every command needs, and the commands for logins. service adds what long-running commands need.
//   - cataloguecmd has the commands on DIDs, replicas, RSEs, scopes and accounts.
//   - operate has the commands that manage a running cluster: health, members, tokens and keys.
//   - The folder storage has the commands on stored files, rules, subscriptions, drains and the trash, and the mover.
//
// This package parses flags and configuration files, prints, and sets the exit code. Everything else is in
// the packages that it calls.
//
// Start with main.go, which lists the commands. exit_codes.go has
// the exit codes. The settings of a node are declared in node/serve_flags.go.
//
// A flag has an environment variable unless it is tagged env:"-". The flags of serve, except
// --check, are also keys of the configuration file. An unknown key is an error, and
// environment_check.go decides on unknown variables. Passwords should come from files or variables,
// because every user of the host can see the value of --password.
package program
