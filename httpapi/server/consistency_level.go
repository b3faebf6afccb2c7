package server

import (
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// consistencyLevel says how fresh the state that a request reads must be. See docs/reference/guarantees.md.
type consistencyLevel string

const (
	// levelLocal reads this node's state without waiting.
	levelLocal consistencyLevel = "local"
	// levelSession includes every write that the client's session has seen.
	levelSession consistencyLevel = "session"
	// levelBounded requires that the node has heard from a leader within the time in the request's parameter
	// max_stale.
	levelBounded consistencyLevel = "bounded"
	// levelLinearizable reflects every write that was acknowledged before the read began.
	levelLinearizable consistencyLevel = "linearizable"
	// levelFresh is levelLinearizable, but levelSession or levelLocal at a node that knows no leader. Only an
	// operator can choose it, as a node's default: neither requests nor responses name it.
	levelFresh consistencyLevel = "fresh"
)

// parseDefaultLevel parses Config.DefaultConsistency.
func parseDefaultLevel(text string) (consistencyLevel, error) {
	switch level := consistencyLevel(text); level {
	case "":
		return levelLinearizable, nil
	case levelFresh, levelLinearizable, levelSession:
		return level, nil
	default:
		return "", fmt.Errorf("the default consistency must be fresh, linearizable or session, not %q", text)
	}
}

const (
	headerLevel    = "X-Dapple-Consistency"
	headerMaxStale = "X-Dapple-Max-Stale"
	headerMinIndex = "X-Dapple-Min-Index"
)

// freshnessDemand holds a request's requirements for the freshness of the state that it reads.
type freshnessDemand struct {
	level consistencyLevel
	// index is the log index that the node must have applied. levelLocal ignores it.
	index    uint64
	maxStale time.Duration
	// isDefault is set if the request names no level.
	isDefault bool
	// fallback says when a linearizable read may continue on this node's own state.
	fallback fallbackRule
}

// fallbackLevel returns the level of a read that has fallen back.
func (d freshnessDemand) fallbackLevel() consistencyLevel {
	if d.index > 0 {
		return levelSession
	}
	return levelLocal
}

// awaitFreshness waits until this node's state is as fresh as a read requires.
func (s *Server) awaitFreshness(req *edge.Request) error {
	d, err := s.parseDemand(req)
	if err != nil {
		return err
	}

	if err = s.waitForDemand(req, d); err != nil {
		s.Metrics.Reads.WithLabelValues(string(d.level), "refused").Inc()
		if d.isDefault {
			return withOfferOfOldData(err)
		}
		return err
	}

	if req.FellBack {
		d.level = d.fallbackLevel()
	}
	s.servedReads[d.level].Inc()
	req.SetResponseHeader(headerLevel, string(d.level))
	return nil
}

// withOfferOfOldData adds the way to read old data to the error of a node that cannot catch up.
func withOfferOfOldData(err error) error {
	code := edge.CodeOf(err)
	if code != command.CodeNoLeader && code != command.CodeNotReady {
		return err
	}

	return fmt.Errorf("%w; to read this node's data although it may be old, ask with consistency=local", err)
}

// startReadsAtZero creates the series of reads, so that Prometheus sees the first refusal at each level.
func (s *Server) startReadsAtZero() {
	s.servedReads = map[consistencyLevel]prometheus.Counter{}
	for _, level := range []consistencyLevel{levelLocal, levelSession, levelBounded, levelLinearizable} {
		s.servedReads[level] = s.Metrics.Reads.WithLabelValues(string(level), "served")
		s.Metrics.Reads.WithLabelValues(string(level), "refused")
	}
}

// waitForDemand waits until this node's state is as fresh as a request's consistency level requires, or the wait
// times out.
func (s *Server) waitForDemand(req *edge.Request, d freshnessDemand) error {
	switch d.level {
	case levelLocal:
		return nil
	case levelSession:
		return req.WaitApplied(d.index)
	case levelBounded:
		return req.WaitFor(func(ctx context.Context) (uint64, error) {
			index, err := s.Freshness().HeardWithin(ctx, d.maxStale)
			return max(index, d.index), err
		})
	}

	// The client's own index has a separate wait, so that it cannot make the node count as lagging.
	if err := req.WaitApplied(d.index); err != nil {
		return err
	}
	return s.fresh.await(req, d.fallback)
}

// parseDemand reads the consistency headers and parameters.
func (s *Server) parseDemand(req *edge.Request) (d freshnessDemand, err error) {
	if d.index, err = s.minIndex(req); err != nil {
		return d, err
	}
	text, given, err := headerOrQuery(req, headerLevel, edge.QueryLevel)
	if err != nil {
		return d, err
	}
	d.level = consistencyLevel(text)
	if !given {
		d = s.defaultDemand(req.Route, d.index)
	}
	switch d.level {
	case levelLocal, levelSession, levelBounded, levelLinearizable:
	default:
		return d, command.Errorf(command.CodeInvalidValue,
			"the consistency must be local, session, bounded or linearizable, not '%.64s'", d.level)
	}
	text, given, err = headerOrQuery(req, headerMaxStale, edge.QueryMaxStale)
	if err != nil {
		return d, err
	}
	if given != (d.level == levelBounded) {
		return d, command.Errorf(command.CodeInvalidValue, "max_stale goes with the consistency bounded, and that with max_stale")
	}
	if given {
		d.maxStale, err = parseMaxStale(text)
	}
	return d, err
}

// defaultDemand returns the demand of a read that names no level. index is the result of minIndex.
func (s *Server) defaultDemand(route *edge.Route, index uint64) freshnessDemand {
	d := freshnessDemand{level: levelLinearizable, index: index, isDefault: true}
	switch {
	case route.Freshness == edge.FreshAlways:
	case route.Freshness == edge.FreshNever, s.defaultLevel == levelSession:
		d.level = d.fallbackLevel()
	case route.Freshness == edge.FreshIfPossible:
		d.fallback = fallBackAlways
	case s.defaultLevel == levelFresh:
		d.fallback = fallBackWithoutLeader
	}
	return d
}

// minIndex returns the Raft log index that this node must have applied before it serves a read: the higher of those
// in the request's session cookie and its header X-Dapple-Min-Index, or 0 if it has neither.
func (s *Server) minIndex(req *edge.Request) (uint64, error) {
	index := req.SessionIndex()
	text := req.RequestHeader(headerMinIndex)
	if text == "" {
		return index, nil
	}
	wanted, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, command.Errorf(command.CodeInvalidValue, "%s must be an index of the log", headerMinIndex)
	}
	return max(index, wanted), nil
}

// headerOrQuery returns a value that a client may send as a header or as a query parameter. If it sends both,
// they must be equal.
func headerOrQuery(req *edge.Request, header, key string) (text string, given bool, err error) {
	text = req.RequestHeader(header)
	if req.Request.URL.RawQuery == "" {
		return text, text != "", nil
	}
	other, asked := req.GetQuery(key)
	switch {
	case !asked:
		return text, text != "", nil
	case text != "" && text != other:
		return "", false, command.Errorf(command.CodeInvalidValue, "%s and '%s' say different things", header, key)
	default:
		return other, true, nil
	}
}

// parseMaxStale parses a Go duration, such as 500ms, or a number of seconds.
func parseMaxStale(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if seconds, notNumber := strconv.ParseFloat(text, 64); notNumber == nil {
		d, err = -1, nil
		if seconds >= 0 { // false for NaN
			d = time.Duration(min(seconds*float64(time.Second), math.MaxInt64/2))
		}
	}
	if err != nil || d < 0 {
		return 0, command.Errorf(command.CodeInvalidValue, "max_stale must be a time, such as 500ms or 5, that is not negative")
	}
	return d, nil
}
