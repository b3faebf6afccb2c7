package node

import (
	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// The maximum number of records that one background command for expiry may process. Commands must stay short,
// because clients' writes wait while one is applied.
const (
	expiryBatch = 1000   // maximum number of expired records that one command processes
	indexBatch  = 10_000 // metadata records to scan when building the index of DID lifetimes; each is cheap
)

// unavailabilityDue returns the command that ends temporary unavailability of replicas, if any has expired by now.
func unavailabilityDue(v kv.View, now int64, size *stepSize) (due, error) {
	at, found, err := catalogue.NextExpiry(v)
	if err != nil || !found || at > now {
		return due{}, err
	}
	return due{number: command.TypeExpireUnavailable, message: &command.ExpireUnavailable{Limit: size.nextLimit(expiryBatch)}}, nil
}

// lifetimesDue returns the next due command that expires DIDs, marks files as lost, or cleans up records of
// expired DIDs, in that order. It returns none until the index of lifetimes is complete.
func lifetimesDue(v kv.View, now int64, size *stepSize) (due, error) {
	if _, done, err := catalogue.LifetimesIndexed(v); err != nil || !done {
		return due{}, err
	}
	work, err := catalogue.LifetimesDue(v, now)
	switch {
	case err != nil:
		return due{}, err
	case work.Expire:
		return due{number: command.TypeExpireDIDs, message: &command.ExpireDIDs{Limit: size.nextLimit(expiryBatch)}}, nil
	case work.Lose:
		return due{number: command.TypeLoseFiles, message: &command.LoseFiles{Limit: size.nextLimit(expiryBatch)}}, nil
	case work.Forget:
		return due{number: command.TypeForgetExpired, message: &command.ForgetExpired{Limit: size.nextLimit(expiryBatch)}}, nil
	}
	return due{}, nil
}
