package httpapi

import (
	"math"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// changeFilter chooses events.
type changeFilter struct {
	scope      string   // prefix
	name       string   // of a DID, whole
	kinds      *kindSet // nil for all
	expression *rse.Expression
	// rses are those of the expression; they are found again once stale.
	rses  map[string]bool
	stale bool
	// index is that of the view in which they were found.
	index uint64
}

// kindSet says for each kind of event whether it is chosen.
type kindSet [math.MaxUint8 + 1]bool

// add chooses a kind, or a group of kinds.
func (set *kindSet) add(wanted string) {
	for i := range set {
		kind := changes.Kind(i).String()
		if group, _, _ := strings.Cut(kind, "."); wanted == kind || wanted == group {
			set[i] = true
		}
	}
}

// newChangeFilter reads the parameters; "" chooses everything.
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
		filter.kinds.add(kind)
	}
	if expression == "" {
		return filter, nil
	}
	parsed, err := rse.ParseExpression(expression)
	filter.expression = &parsed
	return filter, err
}

// resolve finds the RSEs of the expression in a view.
func (filter *changeFilter) resolve(v state.View) error {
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

// isOutdatedBy reports whether the RSEs must be found again after an event. Their view includes older events already.
func (filter *changeFilter) isOutdatedBy(e *changes.Event) bool {
	return filter.expression != nil && e.Index > filter.index && aboutRSE(e)
}

// takes reports whether an event is chosen.
func (filter *changeFilter) takes(e *changes.Event) bool {
	switch {
	case filter.expression != nil && !filter.rses[e.RSE]:
		return false
	case filter.scope != "" && (e.Scope == "" || !strings.HasPrefix(e.Scope, filter.scope)):
		return false
	case filter.name != "" && e.Name != filter.name && e.ChildName != filter.name:
		return false
	}
	return filter.kinds == nil || filter.kinds[e.Kind]
}
