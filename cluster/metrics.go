package cluster

import (
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/cluster/voters"
)

const namespace = "dapple"

// gauges are read when the metrics are.
func (n *Node) gauges() []prometheus.Collector {
	gauge := func(subsystem, name, help string, read func() float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Namespace: namespace, Subsystem: subsystem, Name: name, Help: help}, read)
	}
	member := func(read func() float64) func() float64 {
		return func() float64 {
			if n.core.Raft() == nil {
				return 0
			}
			return read()
		}
	}
	return append(n.alarmGauges(),
		gauge("raft", "term", "Raft's current term.", member(func() float64 { return float64(n.core.Raft().CurrentTerm()) })),
		gauge("raft", "is_leader", "1 where this node leads, else 0.", func() float64 { return oneIf(n.core.IsLeader()) }),
		gauge("raft", "commit_index", "Log index up to which entries are committed, as known here.", member(func() float64 { return float64(n.core.Raft().CommitIndex()) })),
		gauge("raft", "first_index", "Log index of the first entry that is kept; those before it are in the state alone.", member(n.firstIndex)),
		gauge("raft", "applied_index", "Log index up to which the state machine has applied.", func() float64 { return float64(n.core.Config.Machine.AppliedIndex()) }),
		gauge("raft", "last_contact_seconds", "Age of the leader's last word, 0 on the leader, -1 before the first.", n.contactSeconds),
		gauge("cluster", "reachable_voters", "Voters that this node can reach, itself among them, while it leads or has no leader; -1 on a follower with a leader.", member(n.watch.ReachableVoters)),
		gauge("cluster", "voters", "Voters of the membership, as known here.", func() float64 { return float64(n.core.Voters()) }),
		gauge("cluster", "writing_voters", "Voters that can write, itself among them: they answer, their logs keep up, and their disks have room; -1 on a follower with a leader.", member(func() float64 {
			if n.watch.ReachableVoters() < 0 {
				return -1
			}
			return float64(voters.CountOf(n.watch.Members()).Writing)
		})),
		gauge("cluster", "digest_agreed_index", "Log index of the last digest of the state on which this leader found a majority to agree; 0 for none.", func() float64 {
			return float64(n.watch.Digests.AgreedIndex())
		}),
		gauge("cluster", "disk_free_bytes", "Free bytes of the file system of the data folder, and what the reserve of the node holds there.", func() float64 { return float64(n.watch.Own.Report().Free) }),
		gauge("cluster", "disk_min_free_bytes", "Free bytes below which the disk counts as nearly full; 0 if that is not watched.", func() float64 {
			return float64(n.watch.Own.Report().Wanted)
		}),
		gauge("cluster", "queued_commands", "Pending commands: accepted and not answered yet.", func() float64 {
			return float64(n.Queue.Admission.Pending().Commands)
		}),
		gauge("cluster", "queued_bytes", "Size of the pending commands in bytes.", func() float64 {
			return float64(n.Queue.Admission.Pending().Bytes)
		}),
	)
}

// alarmGauges are the alarms by their reason, and whether writes are accepted.
func (n *Node) alarmGauges() []prometheus.Collector {
	gauge := func(name, help, label, value string, read func() float64) prometheus.Collector {
		o := prometheus.GaugeOpts{Namespace: namespace, Subsystem: "cluster", Name: name, Help: help}
		if label != "" {
			o.ConstLabels = prometheus.Labels{label: value}
		}
		return prometheus.NewGaugeFunc(o, read)
	}
	all := []prometheus.Collector{gauge("accepts_writes", "1 if this node leads and accepts writes, else 0. If it is 0 on all nodes, the cluster refuses writes.", "", "",
		func() float64 { return oneIf(n.core.IsLeader() && n.writes().Accepted()) })}
	for _, reason := range alarm.Reasons {
		all = append(all, gauge("alarms", "Members that an alarm is raised for, by reason; status names them. Anything but 0 needs an operator.", "reason", reason,
			func() float64 { return float64(n.core.Alarms.Count(reason)) }))
	}
	for _, cause := range health.Causes {
		all = append(all, gauge("writes_refused", "1 if this node refuses writes, as leader or without one that it can use, by cause; else 0.", "cause", cause,
			func() float64 { return oneIf(n.writes().Cause == cause) }))
	}
	return all
}

func oneIf(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// Collectors returns the metrics of consensus, membership and transport, to be registered once.
func (n *Node) Collectors() []prometheus.Collector {
	return slices.Concat([]prometheus.Collector{n.watch.Restarts, membershipCollector{n}}, n.Writer.Collectors(), n.Reader.Collectors(),
		n.gauges(), n.core.Collectors())
}

// firstIndex returns the index of the first entry that is kept, or -1 if the store cannot tell.
func (n *Node) firstIndex() float64 {
	index, err := n.core.Store.FirstIndex()
	if err != nil {
		return -1
	}
	return float64(index)
}
