// Package accounts serves the routes for accounts with their attributes, the identities that log in to them,
// and the scopes that they own.
//
// Package auth serves logins and tokens, and package rules the quotas and usage of accounts.
//
// Start with routes.go. Each resource lists its routes beside its handlers.
package accounts
