package cluster

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

var (
	spareVoters = clusterDesc("spare_voters", "Voters that may still fail, given their health and the links between them. Only on the leader.")
	linkBroken  = clusterDesc("link_broken", "1 while a voter cannot open a new connection to another one; otherwise absent. Only on the leader.", "from", "to")
	memberAlarm = clusterDesc("member_alarm", "1 while a member has an alarm; otherwise absent.", "member", "reason")
)

// faultCollector has the metrics that say where the cluster has faults, and how many more it tolerates.
type faultCollector struct{ n *Node }

// Describe implements prometheus.Collector.
func (faultCollector) Describe(to chan<- *prometheus.Desc) {
	to <- spareVoters
	to <- linkBroken
	to <- memberAlarm
}

// Collect implements prometheus.Collector.
func (c faultCollector) Collect(to chan<- prometheus.Metric) {
	type series struct {
		desc          *prometheus.Desc
		first, second string
	}
	faults := map[series]bool{} // a set, because a member and its replacement have the same name
	for _, a := range c.n.core.Alarms.All() {
		faults[series{memberAlarm, core.NameOf(a.Member), a.Reason}] = true
	}
	broken := c.n.watch.BrokenLinks()
	for _, l := range broken {
		faults[series{linkBroken, core.NameOf(l.From), core.NameOf(l.To)}] = true
	}
	for s := range faults {
		to <- prometheus.MustNewConstMetric(s.desc, prometheus.GaugeValue, 1, s.first, s.second)
	}
	if c.n.core.IsLeader() {
		all := c.n.watch.Members()
		spare := voters.CountOf(all).Tolerance() - voters.Unlinked(all, broken)
		to <- prometheus.MustNewConstMetric(spareVoters, prometheus.GaugeValue, float64(spare))
	}
}
