package node

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/catalogue/indexes"
)

// The maximum number of records per command. Clients' writes wait while a command is applied.
const (
	expiryBatch = 1000   // records to expire
	indexBatch  = 10_000 // metadata records to read for the index of lifetimes, which is cheap
)

// unavailabilityDue returns the command that ends temporary unavailability of replicas, if any has expired by now.
func unavailabilityDue(v kv.View, now int64, size *stepSize) (due, error) {
	at, found, err := catalogue.NextExpiry(v)
	if err != nil || !found || at > now {
		return due{}, err
	}
	return due{number: command.TypeExpireUnavailable, message: &command.ExpireUnavailable{Limit: size.nextLimit(expiryBatch)}}, nil
}

// indexDue returns the command that continues to build an index, if one is incomplete after an upgrade or after
// a change of the indexed keys.
func indexDue(v kv.View, now int64, size *stepSize) (due, error) {
	work, err := catalogue.LifetimesDue(v, now)
	if err == nil && !work.Index {
		work.Index, err = indexes.Due(v)
	}
	if err != nil || !work.Index {
		return due{}, err
	}
	return due{number: command.TypeIndexLifetimes, message: &command.IndexLifetimes{Limit: size.nextLimit(indexBatch)}}, nil
}

// indexQueueInterval is the interval at which the leader checks the queue of the metadata index.
const indexQueueInterval = time.Second

// indexQueueDue returns a finder whose commands add queued changes to the metadata index. If the queue has grown
// during the last command, the finder returns nothing until the next interval, so that a bulk load keeps its
// speed.
func indexQueueDue() finder {
	var stepping bool
	var before uint64 // the end of the queue before the last step
	return func(v kv.View, _ int64, size *stepSize) (due, error) {
		head, end, err := catalogue.IndexQueue(v)
		stepping, before = err == nil && head < end && (!stepping || end == before), end
		if !stepping {
			return due{}, err
		}
		return due{number: command.TypeIndexLifetimes, message: &command.IndexLifetimes{Limit: size.nextLimit(indexBatch)}}, nil
	}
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
