package node

import (
	"context"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testpage"
)

const metricsIntroduction = "# Metrics\n\n" +
	"Each node serves these metrics at `/metrics` for Prometheus, beside those of the Go runtime and the process (`go_*`, `process_*`).\n" +
	"[Monitoring](../operate/monitoring.md) describes the alerts and the dashboard that use them.\n\n"

// The page lists the metrics that a node registers.
func TestReferenceOfMetrics(t *testing.T) {
	n, err := Start(t.Context(), Config{
		NodeID: "n", DataDir: t.TempDir(), HTTPAddr: "127.0.0.1:0", ClusterAddr: "127.0.0.1:0",
		Backups: BackupSchedule{To: t.TempDir(), Archive: true}, Tuning: Tuning{OTLPEndpoint: "http://127.0.0.1:4318"}, Logger: slog.New(slog.DiscardHandler),
	})
	require.NoError(t, err)
	t.Cleanup(func() { require.NoError(t, n.Close(context.WithoutCancel(t.Context()))) })
	descriptions := make(chan *prometheus.Desc, 1000)
	n.metrics.Describe(descriptions)
	n.catalogueMetrics.Describe(descriptions)
	close(descriptions)
	var rows []string
	for d := range descriptions {
		if row := metricsRow(t, d.String()); strings.HasPrefix(row, "| `dapple_") {
			rows = append(rows, row)
		}
	}
	slices.Sort(rows)
	page := metricsIntroduction + testpage.Header("metric", "meaning", "labels") + strings.Join(slices.Compact(rows), "")
	testpage.Check(t, "../docs/reference/metrics.md", page)
}

var descText = regexp.MustCompile(`^Desc\{fqName: "([^"]*)", help: "(.*)", unit: ".*", constLabels: \{(.*)\}, variableLabels: \{(.*)\}\}$`)

var labelValue = regexp.MustCompile(`="[^"]*"`)

// metricsRow returns a row of the page from the text of a description, which has no other way to tell its parts.
func metricsRow(t *testing.T, text string) string {
	t.Helper()
	parts := descText.FindStringSubmatch(text)
	require.NotNil(t, parts, text)
	help := strings.ReplaceAll(strings.TrimSuffix(parts[2], "."), `\"`, `"`)
	names := labelValue.ReplaceAllString(parts[3], "") + "," + parts[4]
	labels := strings.ReplaceAll(strings.Trim(names, ","), ",", ", ")
	return testpage.Row(testpage.Code(parts[1]), testpage.Prose(help), labels)
}
