// Package account implements accounts and authorisation: accounts and their attributes, identities, passwords,
// scopes, signing keys, token revocations, join tokens, and the permission check that all commands use
// (Authorize). It also stores the responses to requests with an idempotency key.
//
// It sees only the hashes of passwords, and never verifies or issues a token. Package httpapi does that.
//
// The account root always exists, is active and may do everything. The names and numbers of accounts and scopes
// are never reused. An identity exists exactly as long as it is granted an account.
//
// Start with authorize.go for the permission check, action.go for the actions that need one, and account.go for the records.
package account
