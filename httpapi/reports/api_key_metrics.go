package reports

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// keyExpiry has no label for the account or the key, because /metrics needs no token.
var keyExpiry = prometheus.NewDesc("dapple_api_key_expiry_timestamp_seconds",
	"Unix time when the next API key of an active account expires. Absent if there is no such key.", nil, nil)

func collectKeyExpiry(v kv.View, out chan<- prometheus.Metric) error {
	var first int64
	for k, err := range account.WorkingAPIKeys(v, time.Now().UnixMicro()) {
		if err != nil {
			return err
		}
		if first == 0 || k.Expires < first {
			first = k.Expires
		}
	}

	if first != 0 {
		out <- prometheus.MustNewConstMetric(keyExpiry, prometheus.GaugeValue, float64(time.UnixMicro(first).Unix()))
	}
	return nil
}
