package operate

import (
	"encoding/json"
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

// A follower may still name the earlier leader for a moment.
func TestNewLeader(t *testing.T) {
	status := func(term uint64, leader string) *client.ClusterStatus {
		var s client.ClusterStatus
		require.NoError(t, json.Unmarshal(fmt.Appendf(nil, `{"term": %d, "leader": %s}`, term, leader), &s))
		return &s
	}
	before := status(4, `{"id": "n1@a"}`)
	for _, c := range []struct {
		name, want string
		now        *client.ClusterStatus
	}{
		{"n2", "", before},
		{"n2", "", status(5, "null")},
		{"n2", "n2", status(5, `{"id": "n2@b"}`)},
		{"n2", "n3", status(6, `{"id": "n3@c"}`)},
		{"n1", "n1", before},
		{"", "", before},
		{"", "n3", status(5, `{"id": "n3@c"}`)},
	} {
		require.Equal(t, c.want, (&clusterLeaderCmd{Name: c.name}).newLeader(before, c.now))
	}
}
