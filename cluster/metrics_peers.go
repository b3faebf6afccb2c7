package cluster

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

func clusterDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc(prometheus.BuildFQName(namespace, "cluster", name), help, labels, nil)
}

var (
	clusterInfo = clusterDesc("info", "Always 1; the label is the id of this node's cluster. Absent until the node is a member.", "cluster_id")

	peerRoundTrip = clusterDesc("peer_round_trip_seconds", "Round-trip time to another member. Absent until it is measured.", "peer")
	peerLag       = clusterDesc("peer_lag_entries", "Committed log entries that a peer had not applied when it last responded. Only on the leader.", "peer")
	peerFailures  = clusterDesc("peer_failures_total", "Health checks of another member that got no response.", "peer")
	peerReachable = clusterDesc("peer_reachable", "1 if a peer answered the last health check, else 0. While its leader responds, a follower checks only the leader.", "peer")

	spareVoters = clusterDesc("spare_voters", "Voters that may still fail, given their health and the links between them. Only on the leader.")
	linkBroken  = clusterDesc("link_broken", "1 while a voter cannot open a new connection to another one; otherwise absent. Only on the leader.", "from", "to")
	memberAlarm = clusterDesc("member_alarm", "1 while a member has an alarm; otherwise absent.", "member", "reason")
)

// membershipCollector has the metrics whose labels come from the membership. It reads the membership at each scrape, so
// the series of a member disappear with it.
type membershipCollector struct{ n *Member }

// Describe implements prometheus.Collector.
func (membershipCollector) Describe(to chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{clusterInfo, peerRoundTrip, peerLag, peerFailures, peerReachable, spareVoters, linkBroken, memberAlarm} {
		to <- d
	}
}

// Collect implements prometheus.Collector.
func (c membershipCollector) Collect(to chan<- prometheus.Metric) {
	n := c.n
	gauge := func(d *prometheus.Desc, value float64, label string) {
		to <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, label)
	}
	if id := n.core.Identity().Cluster; id != "" {
		gauge(clusterInfo, 1, id)
	}
	c.collectFaults(to)
	v, checksAll := n.core.Leadership.Get(), n.watch.ReachableVoters() >= 0
	seen := map[string]bool{}
	for _, s := range n.core.Others() {
		id, name := string(s.ID), core.NameOf(string(s.ID))
		if seen[name] { // a second series with the same labels would fail the whole scrape
			continue
		}
		seen[name] = true
		p := n.watch.Peer(id)
		to <- prometheus.MustNewConstMetric(peerFailures, prometheus.CounterValue, float64(p.Missed), name)
		if checksAll || id == v.LeaderID {
			gauge(peerReachable, oneIf(p.Failing.IsZero()), name)
		}
		if d := n.core.RoundTrip(id); d > 0 {
			gauge(peerRoundTrip, d.Seconds(), name)
		}
		if v.Leading && p.Ever {
			commit := n.core.Raft().CommitIndex()
			gauge(peerLag, float64(commit-min(commit, p.Applied)), name)
		}
	}
}

// collectFaults sends the metrics that say where the cluster has faults, and how many more it tolerates.
func (c membershipCollector) collectFaults(to chan<- prometheus.Metric) {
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
