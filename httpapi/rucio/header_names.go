package rucio

// The headers of a login's response. Requests also use HeaderToken.
const (
	HeaderToken   = "X-Rucio-Auth-Token"
	HeaderExpires = "X-Rucio-Auth-Token-Expires"
	HeaderAccount = "X-Rucio-Auth-Account"
	// HeaderAccounts lists an identity's accounts, separated by commas, if the client must choose one.
	HeaderAccounts = "X-Rucio-Auth-Accounts"
)
