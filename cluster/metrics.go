package cluster

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

const namespace = "dapple"

// newGauges returns the node's gauges, which are evaluated at each scrape.
func (m *Member) newGauges() []prometheus.Collector {
	gauge := func(subsystem, name, help string, read func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: namespace, Subsystem: subsystem, Name: name, Help: help}, read)
	}
	member := func(read func() float64) func() float64 {
		return func() float64 {
			if m.core.Raft() == nil {
				return 0
			}
			return read()
		}
	}
	all := m.alarmGauges()
	if m.core.Config.MayJournal != nil { // only a journal shows a crash
		all = append(all, gauge("raft", "started_after_crash", "1 if the previous process of this node did not close its Raft log, as after a crash or a kill; otherwise 0. Absent with --no-log-journal.",
			func() float64 { return oneIf(m.core.Store.Crashed) }))
	}
	return append(all,
		gauge("raft", "term", "Raft's current term.", member(func() float64 { return float64(m.core.Raft().CurrentTerm()) })),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Namespace: namespace, Subsystem: "raft", Name: "takeovers_total",
			Help: "Elections that this node has won without a leadership transfer, as after a leader's failure.",
		}, func() float64 { return float64(m.core.Takeovers.Load()) }),
		gauge("raft", "is_leader", "1 if this node is the leader, else 0.", func() float64 { return oneIf(m.core.IsLeader()) }),
		gauge("raft", "commit_index", "Log index up to which entries are committed, as known to this node.", member(func() float64 { return float64(m.core.Raft().CommitIndex()) })),
		gauge("raft", "first_index", "Index of the oldest entry in this node's log. Earlier entries were applied and removed.", member(m.firstIndex)),
		gauge("raft", "applied_index", "Index of the last log entry that the state machine has applied.", func() float64 { return float64(m.core.Config.Machine.AppliedIndex()) }),
		gauge("raft", "last_contact_seconds", "Time since the last contact with the leader; 0 on the leader, -1 before any contact.", m.contactSeconds),
		gauge("cluster", "reachable_voters", "Voters that this node can reach, including itself; -1 on a follower that has a leader.", member(m.watch.ReachableVoters)),
		gauge("cluster", "voters", "Voters in the cluster, as known to this node.", func() float64 { return float64(m.core.Voters()) }),
		gauge("cluster", "writing_voters", "Voters, including this node, that respond, keep up with the log and have free disk space; -1 on a follower that has a leader.", member(func() float64 {
			if m.watch.ReachableVoters() < 0 {
				return -1
			}
			return float64(voters.CountOf(m.watch.Members()).Writing)
		})),
		gauge("cluster", "digest_agreed_index", "Last log index at which this leader found that a majority had the same catalogue checksum; 0 if none.", func() float64 {
			return float64(m.watch.Digests.AgreedIndex())
		}),
		gauge("cluster", "disk_free_bytes", "Free bytes on the data folder's file system. The node's emergency reserve file counts as free.", func() float64 { return float64(m.watch.Own.Report().Free) }),
		gauge("cluster", "disk_min_free_bytes", "Free bytes below which the disk counts as nearly full; 0 if free space is not monitored.", func() float64 {
			return float64(m.watch.Own.Report().Wanted)
		}),
		gauge("cluster", "queued_commands", "Pending commands: accepted and not answered yet.", func() float64 {
			return float64(m.Queue.Admission.Pending().Commands)
		}),
		gauge("cluster", "queued_bytes", "Size of the pending commands in bytes.", func() float64 {
			return float64(m.Queue.Admission.Pending().Bytes)
		}),
	)
}

// alarmGauges returns the gauges that count alarms by reason, and those that show whether and why the node
// refuses writes.
func (m *Member) alarmGauges() []prometheus.Collector {
	gauge := func(name, help, label, value string, read func() float64) prometheus.Collector {
		o := prometheus.GaugeOpts{Namespace: namespace, Subsystem: "cluster", Name: name, Help: help}
		if label != "" {
			o.ConstLabels = prometheus.Labels{label: value}
		}
		return prometheus.NewGaugeFunc(o, read)
	}
	all := []prometheus.Collector{gauge("accepts_writes", "1 if this node is the leader and accepts writes, else 0. If it is 0 on all nodes, the cluster refuses writes.", "", "",
		func() float64 { return oneIf(m.core.IsLeader() && m.clientWrites().Accepted()) })}
	for _, reason := range alarm.Reasons {
		all = append(all, gauge("alarms", "Members with an alarm, by reason; GET /cluster/status lists them. A value above 0 needs attention.", "reason", reason,
			func() float64 { return float64(m.core.Alarms.Count(reason)) }))
	}
	for _, cause := range health.Causes {
		all = append(all, gauge("writes_refused", "1 if this node refuses writes, either as leader or because it has no usable leader, else 0; by cause.", "cause", cause,
			func() float64 { return oneIf(m.clientWrites().Cause == cause) }))
	}
	return all
}

// clientWrites is writeStatus as clients see it: a cluster that can write may still refuse all of them.
func (m *Member) clientWrites() health.Writes {
	writes := m.writeStatus()
	if writes.Accepted() && !m.core.Config.ServesClients() {
		return health.Writes{Cause: health.NotReady}
	}

	return writes
}

func oneIf(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// Collectors returns the metrics of consensus, membership and transport, to be registered once.
func (m *Member) Collectors() []prometheus.Collector {
	return slices.Concat([]prometheus.Collector{m.watch.Restarts, m.watch.StallHandovers, membershipCollector{m}}, m.Writer.Collectors(), m.Reader.Collectors(),
		m.newGauges(), m.core.Collectors())
}

// firstIndex returns the index of the oldest entry in the Raft log, or -1 if reading it fails.
func (m *Member) firstIndex() float64 {
	index, err := m.core.Store.FirstIndex()
	if err != nil {
		return -1
	}
	return float64(index)
}
