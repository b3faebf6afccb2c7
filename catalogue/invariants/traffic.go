package invariants

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
)

func (c *invariants) checkTraffic(key, value []byte) {
	source, rest := mustGet2(kv.ParseID(key))
	destination, rest := mustGet2(kv.ParseID(rest))
	requireKeyEnd(rest)
	if source != 0 {
		mustGet(rse.ByID(c.v, source))
	}
	mustGet(rse.ByID(c.v, destination))
	t := mustGet(transfer.ParseTraffic(append([]byte{kv.TableTraffic}, key...), value))
	requireCanonical(value, transfer.AppendTraffic(nil, t))
	for i, w := range t.Weeks {
		require(w.Start == rse.WeekOf(w.Start), "a week begins at %d", w.Start)
		require(i == 0 || t.Weeks[i-1].Start < w.Start, "the weeks are not in order")
	}
	require(len(t.Hours) > 0 && len(t.Hours) <= transfer.TrafficHours, "there are %d hours", len(t.Hours))
	for i, h := range t.Hours {
		require(i == 0 || t.Hours[i-1].Start < h.Start, "the hours are not in order")
	}
}
