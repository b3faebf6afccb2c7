package reports

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

const (
	// shownLinks is the number of links (pairs of source and destination RSE) that get metrics. The busiest are chosen.
	shownLinks = 20
	// linkPause is the minimum time for which the metrics of transfer links are cached. If computing them is slow,
	// they are cached for longer: linkShare times the computation's duration.
	linkPause = time.Minute
	linkShare = 100
)

// TransferMetrics is a Prometheus collector for the progress of transfers, from the catalogue's counters. It is
// safe for concurrent use.
type TransferMetrics struct {
	reader state.Reader

	mu    sync.Mutex
	links []busyLink
	stale time.Time // when the cached statistics of transfers between pairs of RSEs expire
}

// busyLink sums up the copies between two RSEs in the last day.
type busyLink struct {
	transfer.Link
	bytes, failed uint64
}

// NewTransferMetrics returns the metrics of a node.
func NewTransferMetrics(reader state.Reader) *TransferMetrics {
	return &TransferMetrics{reader: reader}
}

func newDesc(name, help string, labels ...string) *prometheus.Desc {
	return prometheus.NewDesc("dapple_transfer_"+name, help, labels, nil)
}

var (
	queuedCopies = newDesc("requests",
		"Copies that rules wait for, by destination and state: waiting, running (leased by a mover), or failed (to be retried).", "rse", "state")
	oldestCopy = newDesc("oldest_waiting_seconds",
		"Longest time that a pending copy to an RSE has been ready for a mover to lease; 0 if none is waiting.", "rse")
	madeCopies   = newDesc("copies_total", "Copies made, by destination.", "rse")
	copiedBytes  = newDesc("copied_bytes_total", "Bytes of the copies made, by destination.", "rse")
	failedCopies = newDesc("failures_total",
		"Failed attempts of movers, by destination and cause: no_source, refused, damaged, stalled, no_room or other.", "rse", "cause")
	linkBytes = newDesc("link_day_bytes",
		"Bytes copied from one RSE to another in the last 24 hours, for the 20 pairs with the most bytes.", "source", "destination")
	linkFailures = newDesc("link_day_failures",
		"Failed copy attempts in the last 24 hours, for the 20 pairs of RSEs that copied the most bytes.", "source", "destination")
)

// Describe implements prometheus.Collector.
func (m *TransferMetrics) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{queuedCopies, oldestCopy, madeCopies, copiedBytes, failedCopies, linkBytes, linkFailures} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (m *TransferMetrics) Collect(out chan<- prometheus.Metric) {
	v, err := m.reader.View()
	if err == nil {
		defer v.Close()
		if err = collectQueues(v, out); err == nil {
			err = m.collectLinks(v, out)
		}
	}
	if err != nil {
		out <- prometheus.NewInvalidMetric(queuedCopies, err)
	}
}

// collectQueues sends the queue metrics of each RSE, at the cost of a few reads per RSE. An RSE that has never had a
// copy gets only its counters of failures, at 0, so that Prometheus sees the first failure.
func collectQueues(v kv.View, out chan<- prometheus.Metric) error {
	now := time.Now().UnixMicro()
	for element, err := range rse.AllShared(v) {
		if err != nil {
			return err
		}
		if element.Deleted != 0 {
			continue
		}

		queue, err := transfer.LoadQueueState(v, element.ID, now)
		if err != nil {
			return err
		}

		gauge := func(d *prometheus.Desc, value float64, labels ...string) {
			out <- prometheus.MustNewConstMetric(d, prometheus.GaugeValue, value, append([]string{element.Name}, labels...)...)
		}
		counter := func(d *prometheus.Desc, value uint64, labels ...string) {
			out <- prometheus.MustNewConstMetric(d, prometheus.CounterValue, float64(value), append([]string{element.Name}, labels...)...)
		}
		for cause, n := range queue.Failures.Failed {
			counter(failedCopies, n, command.FailureCause(cause).String())
		}
		if queue == (transfer.QueueState{}) {
			continue
		}

		gauge(queuedCopies, float64(queue.Waiting), "waiting")
		gauge(queuedCopies, float64(queue.Leased), "running")
		gauge(queuedCopies, float64(queue.Failed), "failed")
		age := 0.0
		if queue.ReadySince != 0 {
			age = float64(now-queue.ReadySince) / 1e6
		}
		gauge(oldestCopy, age)
		counter(madeCopies, queue.Copied.Tries)
		counter(copiedBytes, queue.Copied.Bytes)
	}
	return nil
}

func (m *TransferMetrics) collectLinks(v kv.View, out chan<- prometheus.Metric) error {
	links, err := m.busiestLinks(v)
	if err != nil {
		return err
	}
	for _, l := range links {
		source, err := rse.SharedByID(v, l.Source)
		if err != nil {
			return err
		}
		destination, err := rse.SharedByID(v, l.Destination)
		if err != nil {
			return err
		}
		out <- prometheus.MustNewConstMetric(linkBytes, prometheus.GaugeValue, float64(l.bytes), source.Name, destination.Name)
		out <- prometheus.MustNewConstMetric(linkFailures, prometheus.GaugeValue, float64(l.failed), source.Name, destination.Name)
	}
	return nil
}

// busiestLinks returns the links that copied the most bytes in the last day. It caches the result for at least linkPause.
func (m *TransferMetrics) busiestLinks(v kv.View) ([]busyLink, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	began := time.Now()
	if began.Before(m.stale) {
		return m.links, nil
	}
	_, now, err := kv.Clock(v)
	if err != nil {
		return nil, err
	}
	var links []busyLink
	for day, err := range transfer.LastDays(v, now) {
		if err != nil {
			return nil, err
		}
		if day.Copied.Bytes > 0 && day.Source != 0 {
			links = append(links, busyLink{day.Link, day.Copied.Bytes, day.Failed.Sum()})
		}
	}
	slices.SortStableFunc(links, func(a, b busyLink) int { return cmp.Compare(b.bytes, a.bytes) })
	m.links = slices.Clone(links[:min(len(links), shownLinks)])
	m.stale = time.Now().Add(max(linkPause, linkShare*time.Since(began)))
	return m.links, nil
}
