package node

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/damage"
	"github.com/dapple-catalogue/dapple/command"
)

// suspectsDue returns a function with which the leader finds replicas that were reported as suspicious too often.
// Like Rucio's daemon, the leader declares them bad in the name of root. It declares none while deletions are paused,
// because movers then report as suspicious what they may not declare.
func suspectsDue() finder {
	search := &damage.Search{}
	return func(v kv.View, now int64, _ *stepSize) (due, error) {
		paused, err := kv.DeletionsPaused(v)
		if err != nil {
			return due{}, err
		}
		if paused {
			return due{}, nil
		}

		c, err := search.Next(v, now)
		if err != nil || c == nil {
			return due{}, err
		}
		return due{number: command.TypeDeclareDamaged, message: c, issuer: account.Root}, nil
	}
}
