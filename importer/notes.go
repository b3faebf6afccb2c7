package importer

import (
	"fmt"
	"sync"
)

// notes collects warnings, each with the number of affected items and the position of the first.
type notes struct {
	mu    sync.Mutex
	texts []string
	first map[string]string
	count map[string]int
}

// note records a warning about an item that is imported anyway. detail is specific to this item, or "".
func (r *importRun) note(i *item, text, detail string) {
	n := &r.notes
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.count == nil {
		n.first, n.count = map[string]string{}, map[string]int{}
	}
	if n.count[text]++; n.count[text] == 1 {
		n.texts, n.first[text] = append(n.texts, text), i.in(r.sources[i.source].Name)
		if detail != "" {
			n.first[text] += ", " + detail
		}
	}
}

// warn passes the collected warnings to Config.Warning at the end of the import.
func (r *importRun) warn() {
	if r.cfg.Warning == nil {
		return
	}
	for _, text := range r.notes.texts {
		r.cfg.Warning(fmt.Sprintf("%s (%d items, first %s)", text, r.notes.count[text], r.notes.first[text]))
	}
	for _, given := range []struct{ flag, value string }{{"--scope", r.cfg.Scope}, {"--rse", r.cfg.RSE}} {
		if given.value != "" && r.tally.files.Load() > 0 && !r.used[given.flag] {
			r.cfg.Warning(fmt.Sprintf("%s %s had no effect: it is only for entries that name none", given.flag, given.value))
		}
	}
	if r.cfg.Folder != "" && r.tally.files.Load() > 0 && !r.used["--folder"] {
		r.cfg.Warning("--folder had no effect: it is only for storage listings, such as the output of md5sum")
	}
	if r.cfg.PathNames && r.places != nil && r.tally.files.Load() > 0 && !r.used["--path-names"] {
		r.cfg.Warning("--path-names had no effect: it is only for the scopes that --create adds")
	}
	for _, key := range r.cfg.Meta {
		if key != otherColumns && r.tally.files.Load() > 0 && !r.used["--meta "+key] {
			r.cfg.Warning(fmt.Sprintf("--meta %s had no effect: no entry has a value for it", key))
		}
	}
}

// noteUse records which flags affected an item, so that warn can report flags that had no effect.
func (r *importRun) noteUse(i *item) {
	if i.stored {
		r.used["--folder"] = true
	}
	if i.pathNames {
		r.used["--path-names"] = true
	}
	if r.cfg.Scope != "" && i.file.Scope == r.cfg.Scope {
		r.used["--scope"] = true
	}
	if r.cfg.RSE != "" && len(i.replicas) > 0 && i.replicas[0].rse == r.cfg.RSE {
		r.used["--rse"] = true
	}
	for _, key := range r.cfg.Meta {
		if _, has := i.meta[key]; has {
			r.used["--meta "+key] = true
		}
	}
}
