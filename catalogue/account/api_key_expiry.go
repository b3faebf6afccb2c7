package account

import (
	"iter"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// WorkingAPIKeys returns the keys that have not expired at a time in microseconds, and whose accounts are active.
func WorkingAPIKeys(v kv.View, now int64) iter.Seq2[apikey.Owned, error] {
	return kv.Rows(func(yield func(apikey.Owned) bool) error {
		for k, err := range apikey.All(v) {
			if err != nil {
				return err
			}
			if k.Expires <= now {
				continue
			}

			owner, err := standingOf(v, k.Account)
			if err != nil {
				return err
			}
			if !owner.inactive && !yield(k) {
				break
			}
		}
		return nil
	})
}
