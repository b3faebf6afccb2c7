package reports

import (
	"errors"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// Sizes is a Prometheus collector that reports each RSE's replica counts and bytes, shortfall of free space, and
// trash size, the stuck rules and lost files, and the next end of an API key. It reads the catalogue at each scrape.
type Sizes struct{ Reader state.Reader }

var (
	sizeReplicas = prometheus.NewDesc("dapple_catalogue_replicas",
		"Replicas in the catalogue, by RSE and state.", []string{"rse", "state"}, nil)
	sizeBytes = prometheus.NewDesc("dapple_catalogue_replica_bytes",
		"Bytes of the replicas in the catalogue, by RSE and state.", []string{"rse", "state"}, nil)
	sizeMissing = prometheus.NewDesc("dapple_catalogue_missing_space_bytes",
		"Bytes by which an RSE's free space is below its limit MinFreeSpace; -1 if the free space is unknown.", []string{"rse"}, nil)
	sizeAway = prometheus.NewDesc("dapple_catalogue_storage_away",
		"1 while the storage of an RSE lacks its marker file, as when its disk is not mounted; only for RSEs with a marker.", []string{"rse"}, nil)
	sizeMover = prometheus.NewDesc("dapple_catalogue_mover_assigned",
		"1 if an RSE has the attribute mover_accounts; otherwise absent.", []string{"rse"}, nil)
	sizeTrash = prometheus.NewDesc("dapple_catalogue_trash_bytes",
		"Bytes in the trash of an RSE.", []string{"rse"}, nil)
	sizeKept = prometheus.NewDesc("dapple_catalogue_trash_kept_bytes",
		"Bytes in the trash of an RSE that have expired, and are kept because they may be last copies.", []string{"rse"}, nil)
	sizeTrashAlarm = prometheus.NewDesc("dapple_catalogue_trash_alarm",
		"1 while the storage of an RSE lacks space, so that files leave its trash before they expire. Also 1 while it keeps last copies and under a tenth of it, or less than MinFreeSpace, is free.", []string{"rse"}, nil)
)

// Describe implements prometheus.Collector.
func (z *Sizes) Describe(out chan<- *prometheus.Desc) {
	for _, d := range []*prometheus.Desc{sizeReplicas, sizeBytes, sizeMissing, sizeAway, sizeMover, sizeTrash, sizeKept, sizeTrashAlarm, stuckRules, lostFiles, keyExpiry} {
		out <- d
	}
}

// Collect implements prometheus.Collector.
func (z *Sizes) Collect(out chan<- prometheus.Metric) {
	if err := z.collectSizes(out); err != nil {
		out <- prometheus.NewInvalidMetric(sizeReplicas, err)
	}
}

func (z *Sizes) collectSizes(out chan<- prometheus.Metric) error {
	v, err := z.Reader.View()
	if err != nil {
		return err
	}
	defer v.Close()
	for counters, err := range rse.AllCounters(v) {
		if err != nil {
			return err
		}
		rse, err := rse.ByID(v, counters.RSE)
		if edge.CodeOf(err) == command.CodeRSENotFound || (err == nil && rse.Deleted != 0) {
			continue
		}
		if err != nil {
			return err
		}
		for _, state := range command.ReplicaStates() {
			tally, name := counters.Of(state), state.String()
			out <- prometheus.MustNewConstMetric(sizeReplicas, prometheus.GaugeValue, float64(tally.Files), rse.Name, name)
			out <- prometheus.MustNewConstMetric(sizeBytes, prometheus.GaugeValue, float64(tally.Bytes), rse.Name, name)
		}
	}
	return errors.Join(collectMissing(v, out), collectProblems(v, out), collectKeyExpiry(v, out))
}

func collectMissing(v state.View, out chan<- prometheus.Metric) error {
	_, now, err := kv.Clock(v)
	if err != nil {
		return err
	}
	for r, err := range rse.All(v) {
		if err != nil {
			return err
		}
		space, err := rse.SpaceOf(v, r.ID, now)
		if err != nil {
			return err
		}
		if lack, keeps := space.Lack(); keeps {
			out <- prometheus.MustNewConstMetric(sizeMissing, prometheus.GaugeValue, float64(lack), r.Name)
		}
		collectAttributes(r, out)
		if err := collectTrash(v, r, now, out); err != nil {
			return err
		}
	}
	return nil
}

func collectAttributes(r *rse.RSE, out chan<- prometheus.Metric) {
	away := 0.0
	if r.IsAway() {
		away = 1
	}
	if r.Marker() != "" {
		out <- prometheus.MustNewConstMetric(sizeAway, prometheus.GaugeValue, away, r.Name)
	}
	if movers, _ := r.Attribute(account.AttributeMoverAccounts); movers != "" {
		out <- prometheus.MustNewConstMetric(sizeMover, prometheus.GaugeValue, 1, r.Name)
	}
}

func collectTrash(v state.View, r *rse.RSE, now int64, out chan<- prometheus.Metric) error {
	size, err := rse.TrashSizeOf(v, r.ID)
	if err != nil {
		return err
	}
	cause, err := job.SpaceAlarmOf(v, r, now)
	if err != nil {
		return err
	}
	if size.Files == 0 && !cause.IsRaised() {
		return nil
	}

	alarm := 0.0
	if cause.IsRaised() {
		alarm = 1
	}
	out <- prometheus.MustNewConstMetric(sizeTrash, prometheus.GaugeValue, float64(size.Bytes), r.Name)
	out <- prometheus.MustNewConstMetric(sizeKept, prometheus.GaugeValue, float64(size.KeptBytes), r.Name)
	out <- prometheus.MustNewConstMetric(sizeTrashAlarm, prometheus.GaugeValue, alarm, r.Name)
	return nil
}
