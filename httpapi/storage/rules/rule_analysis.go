package rules

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// analyseRule serves GET /rules/<id>/analysis: why a rule is not satisfied, with its stuck locks.
func analyseRule(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeJSON); !ok {
		return
	}
	reasons, err := req.QueryCount("reasons", 0)
	if err != nil {
		req.Fail(err)
		return
	}
	long := analysisTime
	if text := req.Query("time"); text != "" {
		if long, err = time.ParseDuration(text); err != nil || long <= 0 || long > maxAnalysisTime {
			req.Fail(command.Errorf(command.CodeInvalidValue, "'time' must be a time up to %s, such as 200ms, not '%.64s'", maxAnalysisTime, text))
			return
		}
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	st := req.StreamQuery(edge.TypeJSON, v, nil)
	st.Finish(writeAnalysis(v, st, req.Param("rule"), reasons, time.Now().Add(long)))
}

// writeAnalysis writes a JSON explanation of why a replication rule is not satisfied. It stops searching for stuck
// locks and other causes at the deadline until.
func writeAnalysis(v state.View, st *edge.Stream, id string, reasons int, until time.Time) error {
	r, err := rule.Get(v, id)
	if err != nil {
		return err
	}
	b := append(st.Open(), `{"rule_error": `...)
	switch r.State {
	case command.RuleOK:
		b = append(b, `"This replication rule is OK"`...)
	case command.RuleReplicating:
		b = append(b, `"This replication rule is currently REPLICATING"`...)
	case command.RuleSuspended:
		b = append(b, `"This replication rule is SUSPENDED"`...)
	default:
		b = rucio.AppendJSONStringOrNull(b, r.Error)
	}
	if err := st.Put(append(b, `, "transfers": [`...)); err != nil {
		return err
	}
	partial := false
	if r.State == command.RuleStuck && r.Stuck > 0 {
		if partial, err = writeStuck(v, st, r, reasons, until); err != nil {
			return err
		}
	}
	b = append(st.Open(), ']')
	if partial {
		b = append(b, `, "partial": true`...)
	}
	if b, err = (&obstacles{v: v, names: rule.NewNames(v)}).appendTo(b, r, until); err != nil {
		return err
	}
	return st.Put(append(b, '}'))
}

// analysisTime is the default time limit of an analysis's search for stuck locks. A user waits for the response.
const analysisTime, maxAnalysisTime = 500 * time.Millisecond, 10 * time.Second

// writeStuck writes an item for each stuck lock that it finds before the deadline until, and reports whether the
// list is incomplete. If reasons is above 0, it writes at most that many items, and adds to each the reason why the
// lock is stuck. Rucio reports no reasons.
func writeStuck(v state.View, st *edge.Stream, r *rule.Rule, reasons int, until time.Time) (partial bool, err error) {
	names, n, most := rule.NewNames(v), uint64(0), r.Stuck
	if reasons > 0 {
		most = min(most, uint64(reasons))
	}
	inTime := func() bool { return n < most && time.Now().Before(until) }
	for l, err := range rule.LocksWithin(v, r, inTime) {
		if err != nil {
			return false, err
		}
		if l.State != command.LockStuck {
			continue
		}
		b, err := appendLocked(append(rucio.AppendComma(st.Open(), int(n)), '{'), v, names, l)
		if err != nil {
			return false, err
		}
		n++
		b = append(b, `, "attempts": 0, "last_error": "None", "last_source": null, "sources": [], "last_time": null`...)
		if reasons > 0 {
			why, err := reasonOf(v, names, r, l)
			if err != nil {
				return false, err
			}
			b = why.appendTo(b)
		}
		if err := st.Put(append(b, '}')); err != nil {
			return false, err
		}
	}
	return n < r.Stuck, nil
}
