package importer

import (
	"fmt"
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
	for _, given := range []struct{ flag, value string }{{"--scope", r.cfg.Scope}, {"--rse", r.cfg.RSE}} {
		if given.value != "" && !r.usedFlags[given.flag] {
			r.cfg.Warning(fmt.Sprintf("%s %s had no effect: it is only for entries that name none", given.flag, given.value))
		}
	}
	if r.cfg.Folder != "" && !r.usedFlags["--folder"] {
		r.cfg.Warning("--folder had no effect: it is only for storage listings, such as the output of md5sum")
	}
	if r.cfg.PathNames && r.destinations != nil && !r.usedFlags["--path-names"] {
		r.cfg.Warning("--path-names had no effect: it is only for the scopes that --create adds")
	}
	for _, key := range r.cfg.Meta {
		if key != otherColumns && !r.usedFlags["--meta "+key] {
			r.cfg.Warning(fmt.Sprintf("--meta %s had no effect: no entry has a value for it", key))
		}
	}
}

// recordUsedFlags records which command-line flags affected an imported item, so that the import can warn at its
// end about flags that had no effect.
func (r *importRun) recordUsedFlags(i *item) {
	if i.stored {
		r.usedFlags["--folder"] = true
	}
	if i.pathNames {
		r.usedFlags["--path-names"] = true
	}
	if r.cfg.Scope != "" && i.file.Scope == r.cfg.Scope {
		r.usedFlags["--scope"] = true
	}
	if r.cfg.RSE != "" && len(i.replicas) > 0 && i.replicas[0].rse == r.cfg.RSE {
		r.usedFlags["--rse"] = true
	}
	for _, key := range r.cfg.Meta {
		if _, has := i.meta[key]; has {
			r.usedFlags["--meta "+key] = true
		}
	}
}
