package diagnosis

import (
	"encoding/json"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// loadOf returns an account's row of top.
func (s *site) loadOf(account string) client.Load {
	var shown client.ClusterTop
	require.NoError(s.t, json.Unmarshal([]byte(s.must("GET /cluster/top", "")), &shown))
	for _, row := range shown.Accounts {
		if row.Name == account {
			return row
		}
	}
	return client.Load{}
}
