// Package rules serves the routes for replication rules and their locks, the quotas and usage of accounts,
// transfer requests, subscriptions, and DIRAC's files, which are registered with rules.
//
// Handlers only validate a request and propose a command, or write the results of the catalogue's packages
// rule, limit and transfer.
//
// Start with routes.go. Each resource lists its routes beside its handlers.
package rules
