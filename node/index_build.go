package node

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/indexes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// indexDue returns the command that continues to build an index, if one is incomplete after an upgrade or after a
// change in which metadata keys are indexed.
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

// indexQueueDue returns a finder, a function that the leader calls to get its next background command. These
// commands add queued changes to the metadata index. If the queue has grown during the last command, the finder
// returns none until the next interval, so that indexing does not slow down a bulk load.
func indexQueueDue() finder {
	var stepping bool
	var before uint64 // the end position of the metadata index's queue when the previous command was proposed
	return func(v kv.View, _ int64, size *stepSize) (due, error) {
		head, end, err := catalogue.IndexQueue(v)
		stepping, before = err == nil && head < end && (!stepping || end == before), end
		if !stepping {
			return due{}, err
		}
		return due{number: command.TypeIndexLifetimes, message: &command.IndexLifetimes{Limit: size.nextLimit(indexBatch)}}, nil
	}
}
