package operate

import (
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// addVitals copies a member's measurements of itself into shown, and its warnings into status.
func addVitals(status *client.ClusterStatus, shown *client.Member, m cluster.MemberStatus) {
	v := m.Vitals
	if v == nil {
		return
	}

	shown.UptimeSeconds = new(v.Uptime.Round(time.Second).Seconds())
	shown.StartedAfterCrash = v.Crashed
	shown.DiskFreeBytes = v.FreeDisk
	shown.MemoryBytes, shown.MemoryLimitBytes = v.Memory.Used, v.Memory.Limit
	if v.LogSync != nil {
		shown.LogSyncSeconds = new(v.LogSync.Round(time.Microsecond).Seconds())
	}
	shown.HTTPSCertificateExpires = formatExpiry(v.Certificates, "https")
	shown.ClusterCertificateExpires = formatExpiry(v.Certificates, "cluster")

	if status.Warnings == nil {
		status.Warnings = []client.MemberWarning{}
	}
	for _, w := range v.Warnings {
		status.Warnings = append(status.Warnings, client.MemberWarning{
			Reason: w.Reason, Member: m.ID, Message: w.Message, Since: w.Since.UTC().Format(rucio.TimeLayout),
		})
	}
}

// formatExpiry returns the end of the certificate with a use, or "" if the member has none.
func formatExpiry(ends map[string]int64, use string) string {
	end, found := ends[use]
	if !found {
		return ""
	}
	return time.Unix(end, 0).UTC().Format(rucio.TimeLayout)
}
