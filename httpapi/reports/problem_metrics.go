package reports

import (
	"errors"
	"fmt"
	"math"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// These limits bound the cost of a scrape, which the console's pages pay too, and the number of series.
const (
	countedProblems = 100  // of each kind
	scannedKeys     = 1000 // per scan, which may pass over outdated entries
)

var (
	stuckRules = prometheus.NewDesc("dapple_catalogue_stuck_rules",
		"Stuck rules, by RSE expression. Only the first 100 are counted.", []string{"rse_expression"}, nil)
	// lostFiles has no label for the scope, because /metrics needs no token.
	lostFiles = prometheus.NewDesc("dapple_catalogue_lost_files",
		"Files without a good copy that are in their grace period or missing from a dataset. Only the first 100 are counted.",
		nil, nil)
)

// shortScans is a view whose scans end after scannedKeys keys.
type shortScans struct{ kv.View }

func (v shortScans) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	left := scannedKeys
	return v.View.Scan(low, high, func(key, value []byte) (bool, error) {
		left--
		more, err := visit(key, value)
		return more && left > 0, err
	})
}

func collectProblems(v kv.View, out chan<- prometheus.Metric) error {
	return errors.Join(collectStuckRules(shortScans{v}, out), collectLostFiles(shortScans{v}, out))
}

func collectStuckRules(v kv.View, out chan<- prometheus.Metric) error {
	counts, total := map[string]int{}, 0
	for r, err := range rule.Select(v, rule.Where{State: command.RuleStuck}) {
		if err != nil {
			return err
		}
		counts[fmt.Sprintf("%.100s", r.Expression)]++ // any account can write a long expression
		total++
		if total == countedProblems {
			break
		}
	}
	return sendCounts(stuckRules, counts, out)
}

func collectLostFiles(v kv.View, out chan<- prometheus.Metric) error {
	lost, err := findLostFiles(v)
	if err != nil {
		return err
	}

	out <- prometheus.MustNewConstMetric(lostFiles, prometheus.GaugeValue, float64(len(lost)))
	return nil
}

// findLostFiles returns the files in their grace period that no archive has, and the lost files that datasets lack.
func findLostFiles(v kv.View) (map[kv.Ref]bool, error) {
	waiting, err := did.FirstTimes(v, kv.TableBadSince, math.MaxInt64-1, countedProblems)
	if err != nil {
		return nil, err
	}
	lost := map[kv.Ref]bool{}
	for _, file := range waiting {
		d, err := did.MustLoad(v, file)
		if err != nil {
			return nil, err
		}
		archived, err := did.InGoodArchive(v, file, d)
		if err != nil {
			return nil, err
		}
		if !archived {
			lost[file] = true
		}
	}
	return lost, did.ScanLostChildren(v, kv.Ref{}, func(file kv.Ref, d *did.DID) (bool, error) {
		if len(lost) == countedProblems {
			return false, nil
		}
		if d.Lost {
			lost[file] = true
		}
		return true, nil
	})
}

func sendCounts(desc *prometheus.Desc, byLabel map[string]int, out chan<- prometheus.Metric) error {
	for label, count := range byLabel {
		metric, err := prometheus.NewConstMetric(desc, prometheus.GaugeValue, float64(count), label)
		if err != nil {
			return err
		}
		out <- metric
	}
	return nil
}
