// Package cataloguecmd has the commands that show and change the catalogue: DIDs, replicas, RSEs, scopes, accounts,
// reports and the change feed.
//
// Start with commands.go, which lists the subcommands of did, replica, rse and report. Some of those manage storage,
// and lie below cmd/dapple/storage. The other files are named after a group and a topic, such as rse_protocol.go.
package cataloguecmd
