package importer

import (
	"regexp"

	"github.com/dapple-catalogue/dapple/catalogue/rangetime"
)

// incompleteDate matches a year, a month, or a spreadsheet's number of a day. Only the other values of its column show
// that it is meant as a date.
var incompleteDate = regexp.MustCompile(`^((19|20)\d\d(-[01]\d)?|\d{5}(\.\d+)?)$`)

// dateKind says that a metadata key has had a complete date, or an incomplete one.
type dateKind struct {
	key      string
	complete bool
}

// warnOfTime warns of a value that looks like a time, but that a range of times would skip.
func (r *importRun) warnOfTime(i *item, key, text string) {
	switch _, complete := rangetime.Parse(text); {
	case complete || incompleteDate.MatchString(text):
		_, known := r.dateKinds.LoadOrStore(dateKind{key, complete}, true)
		if _, mixed := r.dateKinds.Load(dateKind{key, !complete}); mixed && (!known || !complete) {
			r.addWarning(i, key+" mixes dates with numbers, years or months, which comparisons with dates skip: write all as YYYY-MM-DD", text)
		}
	case rangetime.IsUnreadable(text):
		r.addWarning(i, key+" has dates that are stored as texts, which comparisons in searches skip: write them as YYYY-MM-DD, such as "+rangetime.Example, text)
	}
}
