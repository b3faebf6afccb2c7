package changes

import (
	"math"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// changeFilter selects the catalogue change events that one client of the change feed receives.
type changeFilter struct {
	scope      string   // prefix of the scope
	name       string   // exact name of a DID
	kinds      *kindSet // nil for all
	expression *rse.Expression
	// rses are the names of the RSEs that expression matches. If stale is set, they must be resolved again.
	rses  map[string]bool
	stale bool
	// index is the log index of the state against which the filter's RSE expression was last evaluated.
	index uint64
	// access is nil unless the reader is confined.
	access *confine.Access
	// notBefore omits the events before a log time, which a node that lags may still apply.
	notBefore int64
}

// kindSet says for each kind of event whether it is selected.
type kindSet [math.MaxUint8 + 1]bool

// addKind selects a kind of event, or all kinds of a group such as "rule".
func (set *kindSet) addKind(wanted string) {
	for i := range set {
		kind := changes.Kind(i).String()
		if group, _, _ := strings.Cut(kind, "."); wanted == kind || wanted == group {
			set[i] = true
		}
	}
}

// newChangeFilter parses the filter's query parameters. An empty parameter matches every event.
func newChangeFilter(scope, name, kinds, expression string) (changeFilter, error) {
	filter := changeFilter{scope: scope, name: name}
	seen := map[string]bool{"": true}
	for kind := range strings.SplitSeq(kinds, ",") {
		if seen[kind] {
			continue
		}
		if err := rucio.OneOf("kind", kind, changes.KindNames()); err != nil {
			return filter, err
		}
		if seen[kind] = true; filter.kinds == nil {
			filter.kinds = &kindSet{}
		}
		filter.kinds.addKind(kind)
	}
	if expression == "" {
		return filter, nil
	}
	parsed, err := rse.ParseExpression(expression)
	filter.expression = &parsed
	return filter, err
}

// resolveRSEs determines which RSEs match the filter's RSE expression in the catalogue state v, and stores them in
// the filter.
func (filter *changeFilter) resolveRSEs(v state.View) error {
	if filter.stale = false; filter.expression == nil {
		return nil
	}
	filter.index = v.Index()
	rses, err := filter.expression.Evaluate(v)
	if err != nil && edge.CodeOf(err) != command.CodeInvalidRSEExpression {
		return err
	}
	filter.rses = make(map[string]bool, len(rses))
	for _, r := range rses {
		filter.rses[r.Name] = true
	}
	return nil
}

// isOutdatedBy reports whether an event may change which RSEs match the filter's RSE expression, so that the
// expression must be evaluated again. The last evaluation already reflects the events up to the log index
// filter.index.
func (filter *changeFilter) isOutdatedBy(e *changes.Event) bool {
	return filter.expression != nil && e.Index > filter.index && aboutRSE(e)
}

// selectEvent returns an event as the reader may see it, or nil if the reader does not get it.
func (filter *changeFilter) selectEvent(e *changes.Event) *changes.Event {
	if filter.access != nil && !filter.access.ShowsEvent(e) {
		// The name in a notice is that of the account, not of a DID.
		if e = filter.access.Notice(e); e == nil || filter.name != "" {
			return nil
		}
	}
	if !filter.matchesEvent(e) {
		return nil
	}
	return e
}

// matchesEvent reports whether the reader has asked for an event.
func (filter *changeFilter) matchesEvent(e *changes.Event) bool {
	switch {
	case e.Time < filter.notBefore:
		return false
	case filter.expression != nil && !filter.rses[e.RSE]:
		return false
	case filter.scope != "" && (e.Scope == "" || !strings.HasPrefix(e.Scope, filter.scope)):
		return false
	case filter.name != "" && e.Name != filter.name && e.ChildName != filter.name:
		return false
	}
	return filter.kinds == nil || filter.kinds[e.Kind]
}
