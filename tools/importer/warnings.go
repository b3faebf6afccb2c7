package importer

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// namedLines is the maximum number of lines that one warning names.
const namedLines = 100

// warningSet collects warnings, in the order of their first items.
type warningSet struct {
	mu     sync.Mutex
	all    []*warning
	byText map[string]*warning
}

// warning is a text with the number of affected items, and the positions of the first ones.
type warning struct {
	text   string
	count  int
	places []string
	source int // of the last place
}

// add counts an item of a warning. The caller holds s.mu.
func (s *warningSet) add(text string) *warning {
	if s.byText[text] == nil {
		s.byText[text] = &warning{text: text}
		s.all = append(s.all, s.byText[text])
	}
	s.byText[text].count++
	return s.byText[text]
}

// addWarning records a warning about an item that is imported anyway. detail is specific to this
// item, or "". The warning names only its first item.
func (r *importRun) addWarning(i *item, text, detail string) {
	r.warnings.mu.Lock()
	defer r.warnings.mu.Unlock()
	if w := r.warnings.add(text); w.count == 1 {
		w.places = []string{i.formatIn(r.sources[i.source].Name)}
		if detail != "" {
			w.places = append(w.places, detail)
		}
	}
}

// warnOfLine records a doubt about a line or a JSON object. Any of them may be the damaged one, so the warning names each.
func (r *importRun) warnOfLine(source int, at itemPosition, text string) {
	r.warnings.mu.Lock()
	defer r.warnings.mu.Unlock()
	switch w := r.warnings.add(text); {
	case w.count == namedLines+1:
		w.places = append(w.places, "and more")
	case w.count > namedLines:
	case w.count > 1 && w.source == source && !at.object:
		w.places = append(w.places, "line "+strconv.Itoa(at.number))
	default:
		w.places, w.source = append(w.places, at.formatIn(r.sources[source].Name)), source
	}
}

// doubt refuses an item that may describe another file than it seems to. With Config.Lenient, it only warns.
func (r *importRun) doubt(i *item, cause string) error {
	if r.cfg.Lenient {
		r.warnOfLine(i.source, i.itemPosition, cause)
		return nil
	}
	return itemError{fmt.Errorf("%s. If the entry is right as it is, import it with --no-strict", cause)}
}

// reportWarnings passes the collected warnings to Config.Warning at the end of the import.
func (r *importRun) reportWarnings() {
	if r.cfg.Warning == nil {
		return
	}
	for _, w := range r.warnings.all {
		r.cfg.Warning(fmt.Sprintf("%s (%d items, first %s)", w.text, w.count, strings.Join(w.places, ", ")))
	}
	if r.tally.files.Load() == 0 {
		return
	}
	for _, one := range r.naming.Renamings {
		if !one.IsUsed {
			r.cfg.Warning(listing.ColumnFlag(one.Title, one.Meaning) + " had no effect: no table or JSON object has that title")
		}
	}
	for _, flag := range r.unusedFlags {
		if flag.text != "--path-names" || r.destinations != nil { // a preview does not know the scopes
			r.cfg.Warning(flag.text + " had no effect: " + flag.reason)
		}
	}
}

// optionalFlag is a command-line flag that only affects some inputs.
type optionalFlag struct {
	given        bool
	text, reason string
	affects      func(*item) bool
}

// listOptionalFlags returns the given flags of which the import warns if they affect no item.
func (c Config) listOptionalFlags() []optionalFlag {
	const isDefault = "it is only for entries that name none"
	flags := []optionalFlag{
		{c.Scope != "", "--scope " + c.Scope, isDefault, func(i *item) bool { return i.file.Scope == c.Scope }},
		{c.RSE != "", "--rse " + c.RSE, isDefault, func(i *item) bool { return len(i.replicas) > 0 && i.replicas[0].rse == c.RSE }},
		{c.Folder != "", "--folder", "it is only for storage listings, such as the output of md5sum", func(i *item) bool { return i.stored }},
		{c.PathNames, "--path-names", "it is only for the scopes that --create adds", func(i *item) bool { return i.pathNames }},
	}
	for _, key := range c.Meta {
		flags = append(flags, optionalFlag{key != listing.OtherColumns, "--meta " + key, "no entry has a value for it", func(i *item) bool { return i.meta[key] != nil }})
	}
	return slices.DeleteFunc(flags, func(flag optionalFlag) bool { return !flag.given })
}
