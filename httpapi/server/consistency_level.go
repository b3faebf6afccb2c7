package server

import (
	"context"
	"math"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// level says how fresh the state must be that a request reads; see docs/reference/guarantees.md.
type level string

const (
	// levelLocal is this node's state at once.
	levelLocal level = "local"
	// levelSession has everything that the client's session has seen.
	levelSession level = "session"
	// levelBounded is of a node that heard from a leader not long ago.
	levelBounded level = "bounded"
	// levelLinearizable reflects every write that was acknowledged before the read began.
	levelLinearizable level = "linearizable"
)

const (
	headerLevel    = "X-Dapple-Consistency"
	headerMaxStale = "X-Dapple-Max-Stale"
	headerMinIndex = "X-Dapple-Min-Index"
)

// demand holds a request's requirements for the freshness of the state that it reads.
type demand struct {
	level level
	// index must be applied, where the level is not levelLocal.
	index    uint64
	maxStale time.Duration
}

// freshen waits until this node's state is as fresh as a read requires.
func (s *Server) freshen(req *edge.Request) error {
	d, err := s.demandOf(req)
	if err != nil {
		return err
	}
	if err = s.meet(req, d); err != nil {
		s.Metrics.Reads.WithLabelValues(string(d.level), "refused").Inc()
		return err
	}
	s.Metrics.Reads.WithLabelValues(string(d.level), "served").Inc()
	req.Tell(headerLevel, string(d.level))
	return nil
}

// meet waits for what a read demands, within the limit.
func (s *Server) meet(req *edge.Request, d demand) error {
	switch d.level {
	case levelLocal:
		return nil
	case levelSession:
		return req.WaitApplied(d.index)
	}
	return req.WaitFor(func(ctx context.Context) (index uint64, err error) {
		if d.level == levelLinearizable {
			index, err = s.Freshness().ReadIndex(ctx)
		} else {
			index, err = s.Freshness().HeardWithin(ctx, d.maxStale)
		}
		return max(index, d.index), err
	})
}

// demandOf reads what a request demands. Without a level it is the session where the request brings
// one, else local.
func (s *Server) demandOf(req *edge.Request) (d demand, err error) {
	if d.index, err = s.minIndex(req); err != nil {
		return d, err
	}
	text, given, err := headerOrQuery(req, headerLevel, edge.QueryLevel)
	if err != nil {
		return d, err
	}
	d.level = level(text)
	if !given {
		d.level = levelLocal
		if d.index > 0 {
			d.level = levelSession
		}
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

// minIndex returns the index that the session's cookie and X-Dapple-Min-Index ask for, 0 for none.
func (s *Server) minIndex(req *edge.Request) (uint64, error) {
	index := req.SessionIndex()
	text := req.Field(headerMinIndex)
	if text == "" {
		return index, nil
	}
	wanted, err := strconv.ParseUint(text, 10, 64)
	if err != nil {
		return 0, command.Errorf(command.CodeInvalidValue, "%s must be an index of the log", headerMinIndex)
	}
	return max(index, wanted), nil
}

// headerOrQuery returns a value that may stand in a header or in the query; twice only if it is the
// same.
func headerOrQuery(req *edge.Request, header, key string) (text string, given bool, err error) {
	text = req.Field(header)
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

// parseMaxStale reads a time as Go writes it, or as a number of seconds.
func parseMaxStale(text string) (time.Duration, error) {
	d, err := time.ParseDuration(text)
	if seconds, notNumber := strconv.ParseFloat(text, 64); notNumber == nil {
		d, err = -1, nil
		if seconds >= 0 { // which NaN is not
			d = time.Duration(min(seconds*float64(time.Second), math.MaxInt64/2))
		}
	}
	if err != nil || d < 0 {
		return 0, command.Errorf(command.CodeInvalidValue, "max_stale must be a time, such as 500ms or 5, that is not negative")
	}
	return d, nil
}
