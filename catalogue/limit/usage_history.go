package limit

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

func historyKey(account, rse uint32) []byte {
	return kv.AppendID(kv.IDKey(kv.TableUsageHistory, account), rse)
}

// History returns an account's usage at an RSE at the end of each day on which it changed, oldest first.
// The last sample is the current usage.
func History(v kv.View, account, element uint32) ([]rse.Sample, error) {
	samples, err := rse.GetSamples(v, historyKey(account, element))
	if err != nil {
		return nil, err
	}
	u, err := GetUsage(v, account, element)
	if err == nil && u.Updated != 0 {
		samples = append(samples, rse.Sample{Time: u.Updated, Tally: u.Tally})
	}
	return samples, err
}
