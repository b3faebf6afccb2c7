package console

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestOverviewKnowsEveryMember(t *testing.T) {
	inDays := func(days int) string {
		return time.Now().AddDate(0, 0, days).Add(2 * time.Hour).UTC().Format(time.RFC1123)
	}
	members := []client.Member{
		{
			ID: "n1@1", Name: "n1", UptimeSeconds: new(7200.0), DiskFreeBytes: new(uint64(76e9)), LogSyncSeconds: new(0.0012),
			HTTPSCertificateExpires: inDays(5), MemoryBytes: 490e6, MemoryLimitBytes: 2e9,
		},
		{
			ID: "n2@1", Name: "n2", UptimeSeconds: new(5.0), DiskFreeBytes: new(uint64(3e6)), LogSyncSeconds: new(0.3),
			HTTPSCertificateExpires: inDays(300), ClusterCertificateExpires: inDays(30),
		},
		{ID: "n3@1", Name: "n3"},
	}
	for i := range members {
		members[i].Reachable = true
	}
	o := overview{Node: "n1", Certificate: time.Now().AddDate(0, 0, 5), Cluster: &client.ClusterStatus{
		Members: members, Writes: client.Writes{Accepted: true},
		Warnings: []client.MemberWarning{{Reason: "certificate_ends", Member: "n1@1"}, {Reason: "slow_disk", Member: "n2@1"}},
	}}

	var rows [][]string
	for _, m := range members {
		var row []string
		for _, cell := range o.Vitals(m) {
			row = append(row, cell.Text+"|"+cell.Class)
		}
		rows = append(rows, row)
	}
	require.Equal(t, [][]string{
		{"2 h|", "76 GB|", "490 MB of 2.0 GB|", "1.2 ms|", "in 5 days|text-amber"},
		{"5 s|", "3.0 MB|", "unknown|soft", "300 ms|text-amber", "in 30 days|"},
		{"unknown|soft", "unknown|soft", "unknown|soft", "unknown|soft", "unknown|soft"},
	}, rows)
	require.Equal(t, &freeDisk{Node: "n2", Free: 3e6, IsLeast: true}, o.FullestDisk())

	o.findConcerns()
	require.Equal(t, "2 things need attention", o.Title(), "the node's own certificate counts once")
	require.Equal(t, []string{"Slow disk", "n2"}, []string{o.Concerns[1].Label, o.Concerns[1].Where})
}
