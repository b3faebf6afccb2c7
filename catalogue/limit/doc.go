// Package limit owns the quotas of accounts and their usage: local limits at one RSE, global limits over
// the RSEs of an expression, and the usage, which is the files and bytes that the rules of an account lock
// at each RSE.
//
// It never decides where copies go and knows no rules: package rule reports the locks that it adds and
// removes, and asks for the free quota. An account without a limit has no quota. The stored usage equals
// the sum over all locks after every command.
//
// Start with quota_check.go.
package limit
