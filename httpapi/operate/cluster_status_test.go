package operate

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/health"
)

// The answer has the keys that releases sent, in their order.
func TestStatusAsReleasesSentIt(t *testing.T) {
	contact := 0.5
	status := newStatus(cluster.Status{
		NodeID: "n1", ClusterID: "c1", Version: "0.1.0", Role: cluster.RoleLeader, LeaderID: "n1@1", LeaderHTTP: "http://n1:8080",
		Term: 2, Commit: 9, Applied: 8, Membership: "ab", Writes: &health.Writes{Cause: health.NoMajority, Reason: "why"},
		Members: []cluster.MemberStatus{
			{ID: "n1@1", Name: "n1", Address: "n1:7080", HTTP: "http://n1:8080", Version: "0.1.0", Role: cluster.RoleVoter, Lag: 1, Reachable: true, Features: 8, Contact: &contact},
			{ID: "n2@1", Name: "n2", Role: cluster.RoleLearner, Waits: "catching up", Fault: "n2 cannot be reached"},
		},
		Alarms: []alarm.Alarm{{Reason: alarm.Disk, Member: "n2@1", Message: "full", Since: time.Unix(0, 0)}},
	})
	b, err := json.Marshal(status)
	require.NoError(t, err)
	require.Equal(t, `{"node_id":"n1","cluster_id":"c1","version":"0.1.0","role":"leader","leader":{"id":"n1@1","http":"http://n1:8080"},`+
		`"term":2,"commit_index":9,"applied_index":8,"members":[`+
		`{"id":"n1@1","name":"n1","address":"n1:7080","http":"http://n1:8080","role":"voter","leader":true,"version":"0.1.0","feature_level":8,`+
		`"lag":1,"last_contact_seconds":0.5,"reachable":true},`+
		`{"id":"n2@1","name":"n2","address":"","http":"","role":"learner","leader":false,"version":"","waits":"catching up",`+
		`"reachable":false,"fault":"n2 cannot be reached"}],`+
		`"alarms":[{"reason":"disk_low","member":"n2@1","message":"full","since":"Thu, 01 Jan 1970 00:00:00 UTC"}],"membership":"ab",`+
		`"voters":{"total":1,"reachable":1,"writing":0,"needed":1,"tolerates":-1,"advice":"no majority: writes need 1 voters, and 0 can write"},`+
		`"writes":{"accepted":false,"cause":"no_majority","reason":"why"},"feature_level":0}`, string(b))
}
