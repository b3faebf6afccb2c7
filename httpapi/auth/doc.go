// Package auth authenticates requests. It handles logins by password, by certificate and at OpenID Connect
// issuers, verifies the tokens of this cluster and of trusted issuers, and changes passwords.
//
// Read authenticate.go first: it finds the account of a request's token. token_issue.go issues and signs
// tokens, token_verify.go verifies them, and token_expiry.go sets their lifetime. signing_keys.go serves
// the keys that sign them. login_rate_limit.go slows down password guessing, and password_queue.go bounds
// how many passwords are checked at a time.
//
// Logins at issuers need a browser: oidc_login.go begins them, and oidc_callback.go ends them.
//
// A login writes nothing to the log, unless a program fetches its token after a login at an issuer
// (storeOnce). No password ever reaches the log, and no token or password is logged. Neither a response
// nor its timing reveals whether an identity exists.
package auth
