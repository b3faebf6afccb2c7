package operate

import (
	"fmt"
	"time"

	"github.com/dustin/go-humanize"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/units"
)

// unknownVital stands for a measurement of a member that cannot be reached, or has not reported it.
const unknownVital = "unknown"

// printVitals prints the members' measurements of themselves. They have a table of their own, so that both tables
// fit into 80 columns.
func printVitals(s *cli.Streams, members []client.Member) error {
	if len(members) == 0 {
		return nil
	}

	fmt.Fprintln(s.Out)
	err := cli.PrintList(s, &cli.Format{}, cli.Each(members),
		cli.Col("NAME", func(m *client.Member) string { return m.Name }),
		cli.Col("UPTIME", uptimeOf),
		cli.Col("FREE DISK", freeDiskOf),
		cli.Col("MEMORY", memoryOf),
		cli.Col("LOG SYNC", logSyncOf),
		cli.Col("CERT ENDS", certificateEndOf),
		cli.Col("ROUND TRIP", roundTripOf),
	)

	for _, m := range members {
		if m.StartedAfterCrash != nil && *m.StartedAfterCrash {
			fmt.Fprintf(s.Out, "the last run of %s ended in a crash or a kill\n", m.Name)
		}
	}
	return err
}

func roundTripOf(m *client.Member) string {
	if m.Leader {
		return "-"
	}
	return formatMilliseconds(m.RoundTripSeconds)
}

func uptimeOf(m *client.Member) string {
	if m.UptimeSeconds == nil {
		return unknownVital
	}

	uptime := time.Duration(*m.UptimeSeconds) * time.Second
	switch {
	case uptime >= 24*time.Hour:
		uptime = uptime.Truncate(time.Hour)
	case uptime >= time.Hour:
		uptime = uptime.Truncate(time.Minute)
	}
	return units.FormatDuration(uptime)
}

func freeDiskOf(m *client.Member) string {
	if m.DiskFreeBytes == nil {
		return unknownVital
	}
	return humanize.Bytes(*m.DiskFreeBytes)
}

func memoryOf(m *client.Member) string {
	switch {
	case m.MemoryBytes == 0:
		return unknownVital
	case m.MemoryLimitBytes == 0:
		return humanize.Bytes(m.MemoryBytes)
	}
	return humanize.Bytes(m.MemoryBytes) + " of " + humanize.Bytes(m.MemoryLimitBytes)
}

func logSyncOf(m *client.Member) string { return formatMilliseconds(m.LogSyncSeconds) }

func formatMilliseconds(seconds *float64) string {
	if seconds == nil {
		return unknownVital
	}
	return fmt.Sprintf("%.1f ms", *seconds*1000)
}

func certificateEndOf(m *client.Member) string {
	switch end := m.CertificateEnd(); {
	case m.UptimeSeconds == nil:
		return unknownVital
	case end.IsZero():
		return "none"
	case end.Unix() == 0:
		return "cannot be used"
	default:
		return end.UTC().Format(time.DateOnly)
	}
}
