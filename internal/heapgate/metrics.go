package heapgate

import (
	"errors"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// The values of the label outcome.
const (
	outcomeWaited   = "waited"
	outcomeRefused  = "refused"
	outcomeTooLarge = "too_large"
	outcomeCut      = "cut"
)

func newOutcomes() *prometheus.CounterVec {
	outcomes := prometheus.NewCounterVec(prometheus.CounterOpts{
		Namespace: "dapple", Subsystem: "http", Name: "reads_short_of_memory_total",
		Help: "Reads for which the node lacked memory, by outcome: waited, refused (503), too_large (413), or cut after the response had begun.",
	}, []string{"outcome"})
	for _, outcome := range []string{outcomeWaited, outcomeRefused, outcomeTooLarge, outcomeCut} {
		outcomes.WithLabelValues(outcome) // an alert sees the first increase only if the series exists
	}
	return outcomes
}

// Collector returns the gate's metric.
func (g *Gate) Collector() prometheus.Collector { return g.outcomes }

// report logs a read that has waited or was ended, and counts the latter.
func (r *Read) report() {
	if r.err == nil && !r.hasWaited {
		return
	}
	log := r.gate.cfg.Logger.With("route", r.route, "account", r.account, "waited", r.waited.Round(time.Millisecond))
	outcome := outcomeRefused
	switch {
	case r.err == nil:
		log.Info("a read has waited for memory")
		return
	case r.Begun:
		outcome = outcomeCut
	case errors.Is(r.err, ErrTooLarge):
		outcome = outcomeTooLarge
	}
	r.gate.outcomes.WithLabelValues(outcome).Inc()
	log.Warn("a read was ended for lack of memory", "outcome", outcome, "error", r.err)
}
