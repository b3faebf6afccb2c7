package core

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

func TestTimeoutsFollowMeasurements(t *testing.T) {
	const ms = time.Millisecond
	defaults := Timing{Heartbeat: 500 * ms, Election: 500 * ms}
	for name, test := range map[string]struct {
		conditions
		follower, election time.Duration
	}{
		"LAN":                  {conditions{toLeader: ms, toFarthest: ms, write: 5 * ms, hasLeader: true}, 500 * ms, 500 * ms},
		"first split vote":     {conditions{elections: 1}, 500 * ms, 500 * ms},
		"third election":       {conditions{elections: 3}, 2000 * ms, 2000 * ms},
		"endless elections":    {conditions{elections: 1000}, 8000 * ms, 8000 * ms},
		"slow disk":            {conditions{write: 600 * ms, hasLeader: true, leaderAge: time.Hour}, 500 * ms, 4100 * ms},
		"far leader":           {conditions{toLeader: 400 * ms, toFarthest: 400 * ms, hasLeader: true, leaderAge: time.Hour}, 1300 * ms, 2500 * ms},
		"new far leader":       {conditions{toLeader: 400 * ms, toFarthest: 400 * ms, hasLeader: true}, 2500 * ms, 2500 * ms},
		"near leader, far one": {conditions{toLeader: ms, toFarthest: 400 * ms, hasLeader: true}, 500 * ms, 2500 * ms},
	} {
		follower, election := defaults.computeTimeouts(test.conditions)
		require.Equal(t, []time.Duration{test.follower, test.election}, []time.Duration{follower, election}, name)
	}
}
