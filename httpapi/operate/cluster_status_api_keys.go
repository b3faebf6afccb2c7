package operate

import (
	"cmp"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// namedKeys is the maximum number of ending API keys that the status names.
const namedKeys = 5

// endingKeys returns the API keys that expire soon, or nil if there are none.
func endingKeys(v kv.View) (*client.EndingAPIKeys, error) {
	var (
		now    = time.Now()
		ending client.EndingAPIKeys
		first  []apikey.Owned
	)
	for k, err := range account.WorkingAPIKeys(v, now.UnixMicro()) {
		if err != nil {
			return nil, err
		}
		if time.UnixMicro(k.Expires).Sub(now) >= apikey.Notice {
			continue
		}

		ending.Count++
		first = append(first, k)
		slices.SortStableFunc(first, func(a, b apikey.Owned) int { return cmp.Compare(a.Expires, b.Expires) })
		first = first[:min(len(first), namedKeys)]
	}

	if ending.Count == 0 {
		return nil, nil
	}
	for _, k := range first {
		ending.First = append(ending.First, client.EndingAPIKey{Account: k.Account, Name: k.Name, Expires: rucio.FormatTime(k.Expires)})
	}
	return &ending, nil
}
