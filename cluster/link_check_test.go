package cluster

import (
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus/testutil"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func TestBrokenLinkBetweenFollowersIsOnlyReported(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	w := newWalled(t, func(c *Config) { outlastStalls(c); c.LinkInterval = 300 * time.Millisecond }, "a", "b", "c")
	leader, from, to := w.nodes[w.leader()], w.followers()[0], w.followers()[1]
	w.wall.Block(from, w.addrs[to])
	var s Status
	eventually(t, func() bool {
		s = w.nodes[to].Status(t.Context())
		return s.Spare() == 0 && s.Voters().Tolerance() == 1 && len(s.Alarms) == 1
	}, "the link is not reported")
	require.Equal(t, alarm.LinkBroken, s.Alarms[0].Reason)
	require.True(t, strings.HasPrefix(s.Alarms[0].Message, from+" cannot open a new connection to "+to), s.Alarms[0].Message)
	require.Contains(t, s.Alarms[0].Message, "blocked by the firewall")
	require.Equal(t, 2, testutil.CollectAndCount(membershipCollector{leader.Member}, "dapple_cluster_link_broken", "dapple_cluster_member_alarm"))
	eventually(t, func() bool { return leader.watch.HealthOf(s.Alarms[0].Member).Grade == health.Healthy }, "the grade has changed")
	w.ready(from)

	w.stop(from)
	eventually(t, func() bool { return leader.core.Alarms.Count(alarm.LinkBroken) == 0 }, "a stopped node keeps its alarm")
	w.start(from)
	eventually(t, func() bool { return leader.core.Alarms.Count(alarm.LinkBroken) == 1 }, "the alarm does not return")

	w.wall.Open()
	eventually(t, func() bool {
		s = leader.Status(t.Context())
		return s.Spare() == 1 && len(s.Alarms) == 0
	}, "the alarm stays")
}
