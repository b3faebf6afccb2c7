// Package program is the command line of dapple: a node of a cluster, a whole cluster for development,
// and the commands that operators use beside them. Package cli has the commands for users.
//
// It parses flags and configuration files, prints, and sets the exit code. Everything else is in
// the packages that it calls.
//
// Start with main.go, which lists the commands; each has a file of its own. exit_codes.go has
// the exit codes. The settings of a node are declared in node/serve_flags.go.
//
// Every flag has an environment variable and a key of the configuration file. An unknown key is
// an error, and an unknown variable causes a warning. Passwords should come from files or
// variables, because every user of the host can see the value of --password.
package program
