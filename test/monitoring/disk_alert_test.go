package monitoring

import (
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"go.yaml.in/yaml/v4"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// minFree is the default of --min-free-disk. The disks of these tests have their free space in GiB.
const minFree = 1.0

// diskStep is the time between two samples of a disk, and between two evaluations.
const diskStep = 5 * time.Minute

// disk returns the free space at a time, in hours since the first scrape.
type disk func(hour float64) float64

// filling returns a disk that begins to fill at the hour begin, and reaches minFree after some more hours.
func filling(free, begin, hours float64) disk {
	return func(hour float64) float64 { return free - (free-minFree)*max(0, hour-begin)/hours }
}

// importing returns a disk that loses a tenth of its free space in the 20 minutes after the hour begin.
func importing(free, begin float64) disk {
	return func(hour float64) float64 { return free * (1 - 0.1*min(1, max(0, hour-begin)*3)) }
}

// bursting returns a disk that loses 1 GiB in the first half hour of each day, from the second day on.
func bursting(free float64) disk {
	return func(hour float64) float64 {
		days := math.Floor(hour / 24)
		return min(free, free-(days-1)-min(1, (hour-24*days)*2))
	}
}

// onWorkingDays returns a disk that loses 1 GiB in the first half hour of each day from Monday to Friday. Hour 0 begins
// a Sunday.
func onWorkingDays(free float64) disk {
	return func(hour float64) float64 {
		left := free
		for day := 1; float64(24*day) < hour; day++ {
			if weekday := time.Weekday(day % 7); weekday != time.Saturday && weekday != time.Sunday {
				left -= min(1, (hour-float64(24*day))*2)
			}
		}
		return left
	}
}

// compacting adds a compaction to each period of some hours. It takes up to a third of the free space within the
// last part of its period, and then returns it.
func (d disk) compacting(period, lasts float64) disk {
	return func(hour float64) float64 {
		number := math.Floor(hour / period)
		progress := max(0, hour-(number+1)*period+lasts) / lasts
		size := rand.New(rand.NewPCG(uint64(number), 1)).Float64() / 3
		return d(hour) * (1 - size*progress)
	}
}

func TestDiskAlertComesInTimeAndOnlyThen(t *testing.T) {
	testrun.Slow(t)
	if _, err := exec.LookPath("promtool"); err != nil {
		t.Skip("promtool is not here (Debian: prometheus)")
	}

	type object = map[string]any
	var tests []object
	// check requires that the alert fires from one hour to another, or that it never does.
	check := func(name string, d disk, fires bool, from, to float64) {
		var values []string
		for at := time.Duration(0); at.Hours() <= to; at += diskStep {
			values = append(values, fmt.Sprint(int64(d(at.Hours())*(1<<30))))
		}

		window := time.Duration((to - from) * float64(time.Hour))
		firings := fmt.Sprintf(`sum(count_over_time(ALERTS{alertstate="firing"}[%dm])) or vector(0)`, int(window.Minutes()))
		query := "(" + firings + ") == bool 0"
		if fires {
			query = fmt.Sprintf("(%s) >= bool %d", firings, window/diskStep)
		}

		tests = append(tests, object{
			"name": name, "interval": diskStep,
			"input_series": []object{
				{"series": series("dapple_cluster_disk_free_bytes", name, ""), "values": strings.Join(values, " ")},
				{"series": series("dapple_cluster_disk_min_free_bytes", name, ""), "values": fmt.Sprintf("%dx%d", int64(minFree*(1<<30)), len(values))},
			},
			"promql_expr_test": []object{{
				"expr": fmt.Sprintf(`label_replace(%s, "disk", %q, "", "")`, query, name), "eval_time": time.Duration(to * float64(time.Hour)),
				"exp_samples": []object{{"labels": fmt.Sprintf("{disk=%q}", name), "value": 1}},
			}},
		})
	}

	for _, free := range []float64{2, 200} {
		for _, begin := range []float64{0, 10} {
			for _, hours := range []float64{24, 50, 120} {
				name, end := fmt.Sprintf("%v GiB fill from hour %v in %v hours", free, begin, hours), begin+hours
				check(name, filling(free, begin, hours), true, end-12, end)
				check(name+", with compactions", filling(free, begin, hours).compacting(1, 0.5), true, end-12, end)
			}
		}
		check(fmt.Sprint(free, " GiB fill in 6 hours"), filling(free, 10, 6), true, 14, 16)
		check(fmt.Sprint(free, " GiB last a month"), filling(free, 0, 720), false, 0, 24)
	}

	check("a burst per day", bursting(minFree+4.5), true, 5*24-12, 5*24)
	check("a burst per day, long before the end", bursting(minFree+10), false, 0, 5*24)
	check("working days, full on Tuesday", onWorkingDays(minFree+6.5), true, 9*24-12, 9*24)
	check("working days, full on Wednesday", onWorkingDays(minFree+7.5), true, 10*24-12, 10*24)
	check("working days, long before the end", onWorkingDays(minFree+12), false, 0, 10*24)
	longImport := func(hour float64) float64 { return 11 - 3*min(2, max(0, hour-50)) }
	check("one long import, days ago", longImport, false, 60, 5*24)

	for _, free := range []float64{1.2, 3, 200} {
		for _, begin := range []float64{0, 1, 2.9, 10} {
			check(fmt.Sprintf("%v GiB and an import in hour %v", free, begin), importing(free, begin), false, 0, 24)
		}
	}
	for _, free := range []float64{3, 200} {
		for _, period := range []float64{0.5, 1, 2, 7} {
			check(fmt.Sprintf("%v GiB and a compaction every %v hours", free, period), importing(free, 12).compacting(period, min(period/2, 1)), false, 0, 48)
		}
	}

	// The other rules would take most of the time.
	dir := t.TempDir()
	write := func(name string, content object) {
		text, err := yaml.Marshal(content)
		require.NoError(t, err)
		require.NoError(t, os.WriteFile(filepath.Join(dir, name), text, 0o600))
	}
	for _, rule := range alerts(t) {
		if rule.Alert == "DappleDiskFillsUp" {
			write("rule.yml", object{"groups": []object{{"name": "disk", "rules": []object{{"alert": rule.Alert, "expr": rule.Expr, "for": rule.For}}}}})
		}
	}
	write("test.yml", object{"rule_files": []string{"rule.yml"}, "evaluation_interval": diskStep, "tests": tests})

	out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", filepath.Join(dir, "test.yml")).CombinedOutput()
	require.NoError(t, err, "%s", out)
}
