package importer

import (
	"fmt"
	"slices"
	"sync"
)

// warningSet collects warnings, each with the number of affected items and the position of the first.
type warningSet struct {
	mu    sync.Mutex
	texts []string
	first map[string]string
	count map[string]int
}

// addWarning records a warning about an item that is imported anyway. detail is specific to this
// item, or "".
func (r *importRun) addWarning(i *item, text, detail string) {
	n := &r.warnings
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.count == nil {
		n.first, n.count = map[string]string{}, map[string]int{}
	}
	if n.count[text]++; n.count[text] == 1 {
		n.texts, n.first[text] = append(n.texts, text), i.formatIn(r.sources[i.source].Name)
		if detail != "" {
			n.first[text] += ", " + detail
		}
	}
}

// reportWarnings passes the collected warnings to Config.Warning at the end of the import.
func (r *importRun) reportWarnings() {
	if r.cfg.Warning == nil {
		return
	}
	for _, text := range r.warnings.texts {
		r.cfg.Warning(fmt.Sprintf("%s (%d items, first %s)", text, r.warnings.count[text], r.warnings.first[text]))
	}
	if r.tally.files.Load() == 0 {
		return
	}
	for _, one := range r.renamings {
		if !one.used {
			r.cfg.Warning(columnFlag(one.title, one.meaning) + " had no effect: no table or JSON object has that title")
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
		flags = append(flags, optionalFlag{key != otherColumns, "--meta " + key, "no entry has a value for it", func(i *item) bool { return i.meta[key] != nil }})
	}
	return slices.DeleteFunc(flags, func(flag optionalFlag) bool { return !flag.given })
}
