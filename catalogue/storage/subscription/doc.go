// Package subscription implements subscriptions. A subscription gives an account rules on all new collections
// that match a filter.
//
// Follow compares the collections that a command has created with the subscriptions, and creates their rules in
// the same command. Rucio uses a daemon for that. If a rule cannot be created, for example for lack of quota,
// the change feed says why.
//
// A collection whose metadata has changed is compared again a few seconds later (edited_collections.go). A new
// subscription ignores existing collections.
//
// Package rule chooses the RSEs. Start with match.go.
package subscription
