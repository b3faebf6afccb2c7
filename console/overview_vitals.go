package console

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/attention"
)

// The reasons of the warnings and the alarm that colour a cell in the table of nodes.
const (
	warningSlowDisk    = "slow_disk"
	warningCertificate = "certificate_ends"
	alarmDisk          = "disk_low"
)

// vital is a cell in the table of nodes, with one of a member's measurements.
type vital struct {
	// Label precedes Text on a narrow screen, where the table has no heading.
	Label, Text string
	// Class is the CSS class of Text, or "".
	Class    string
	IsNumber bool
}

// Vitals returns a member's uptime, free disk, memory, time to sync its log, and the end of its certificates.
func (o overview) Vitals(m client.Member) []vital {
	uptime := vital{Label: "Uptime", IsNumber: true}
	if m.UptimeSeconds != nil {
		uptime.Text = formatSeconds(m.UptimeSeconds)
	}

	disk := vital{Label: "Free disk", IsNumber: true}
	if m.DiskFreeBytes != nil {
		disk.Text = formatBytes(m.DiskFreeBytes)
	}
	if slices.ContainsFunc(o.Cluster.Alarms, func(a client.Alarm) bool { return a.Member == m.ID && a.Reason == alarmDisk }) {
		disk.Class = "text-red"
	}

	logSync := vital{Label: "Log sync", IsNumber: true}
	if m.LogSyncSeconds != nil {
		logSync.Text = formatMilliseconds(*m.LogSyncSeconds * 1000)
	}
	if o.hasWarning(m.Name, warningSlowDisk) {
		logSync.Class = "text-amber"
	}

	cells := []vital{uptime, disk, memoryVital(m), logSync, certificateVital(m)}
	for i := range cells {
		if cells[i].Text == "" {
			cells[i].Text, cells[i].Class = "unknown", "soft"
		}
	}
	return cells
}

func memoryVital(m client.Member) vital {
	memory := vital{Label: "Memory", IsNumber: true}
	if m.MemoryBytes == 0 {
		return memory
	}

	memory.Text = formatBytes(m.MemoryBytes)
	if m.MemoryLimitBytes > 0 {
		memory.Text += " of " + formatBytes(m.MemoryLimitBytes)
	}
	return memory
}

func formatMilliseconds(ms float64) string {
	if ms < 10 {
		return fmt.Sprintf("%.1f ms", ms)
	}
	return fmt.Sprintf("%.0f ms", ms)
}

func certificateVital(m client.Member) vital {
	const label = "Certificate ends"
	end := m.CertificateEnd()
	switch left := time.Until(end); {
	case m.UptimeSeconds == nil:
		return vital{Label: label}
	case end.IsZero():
		return vital{Label: "Certificate", Text: "none", Class: "soft"}
	case end.Unix() == 0:
		return vital{Label: "Certificate", Text: "unusable", Class: "text-red"}
	case left <= 0:
		return vital{Label: "Certificate", Text: "expired", Class: "text-red"}
	case left < certificateWarning:
		return vital{Label: label, Text: "in " + formatAge(left), Class: "text-amber"}
	default:
		return vital{Label: label, Text: "in " + formatAge(left)}
	}
}

// hasWarning reports whether the cluster's status has a warning with a reason for the member with a name.
func (o overview) hasWarning(name, reason string) bool {
	if o.Cluster == nil {
		return false
	}
	return slices.ContainsFunc(o.Cluster.Warnings, func(w client.MemberWarning) bool {
		return w.Reason == reason && attention.MemberName(*o.Cluster, w.Member) == name
	})
}

// freeDisk is the free space of one node.
type freeDisk struct {
	Node string
	Free uint64
	// IsLeast is set if the node has the least of several members.
	IsLeast bool
}

// FullestDisk returns the member with the least free space. Only admins see the members, so other users get the node
// that serves the page. The result is nil if no free space is known.
func (o overview) FullestDisk() *freeDisk {
	var measured []freeDisk
	if o.Cluster != nil {
		for _, m := range o.Cluster.Members {
			if m.DiskFreeBytes != nil {
				measured = append(measured, freeDisk{Node: m.Name, Free: *m.DiskFreeBytes})
			}
		}
	}

	if len(measured) > 0 {
		fullest := slices.MinFunc(measured, func(a, b freeDisk) int { return cmp.Compare(a.Free, b.Free) })
		fullest.IsLeast = len(measured) > 1
		return &fullest
	}
	if own := o.Metrics.Sum("dapple_cluster_disk_free_bytes"); own > 0 {
		return &freeDisk{Node: o.Node, Free: uint64(own)}
	}
	return nil
}
