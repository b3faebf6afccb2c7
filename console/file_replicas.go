package console

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/dapple-catalogue/dapple/client"
)

// replicaList holds a file's replicas in all states, the most urgent first.
type replicaList struct {
	Replicas []replica
	// Gone holds the latest declarations (such as BAD) about the file's replicas that no longer exist.
	Gone []badReplica
	// Good is the number of RSEs that have a good copy.
	Good int
	// OutlivesRules is set if movers keep the file's last good copy, whatever its tombstone says.
	OutlivesRules bool
}

// Readable reports whether the API offers any of the copies to clients.
func (l replicaList) Readable() bool {
	return slices.ContainsFunc(l.Replicas, func(r replica) bool { return r.Readable })
}

// replica is a copy of a file.
type replica struct {
	RSE, State string
	// Since is the time of the replica's last change, or "" if the copy is inside an archive file, such as a ZIP
	// file.
	Since string
	PFNs  []string
	// Links has the address for a browser of each PFN that the page shows as a link.
	Links map[string]string
	// Readable is set if the API offers the replica to clients.
	Readable bool
	// Tape is set if the RSE is a tape archive.
	Tape bool
	// Declared is the declaration, such as BAD or SUSPICIOUS, that still applies to the replica, or nil.
	Declared *badReplica
	// Tombstone is the time from which movers may delete the replica once no rule locks it, or "".
	Tombstone string
	Locked    bool
}

// GoesAtOnce reports whether the replica's tombstone demands its deletion even if the RSE has enough free space.
func (r replica) GoesAtOnce() bool { return r.Tombstone == "1970-01-01T00:00:00.000000" }

// replicaUrgency lists the states that need attention, the most urgent first.
var replicaUrgency = []string{"BAD", "UNAVAILABLE", "TEMPORARY_UNAVAILABLE", stateNotCopied, "COPYING"}

// urgencyRank returns the replica's sort key. A lower rank is more urgent.
func (r *replica) urgencyRank() int {
	at := slices.Index(replicaUrgency, r.State)
	switch {
	case at >= 0:
		return at
	case r.State == "AVAILABLE" && (!r.Readable || r.Declared != nil):
		return len(replicaUrgency)
	case r.Tape: // last, so that the first link leads to a disk
		return len(replicaUrgency) + 2
	}
	return len(replicaUrgency) + 1
}

// listedReplicas is a file as the API lists it with its copies.
type listedReplicas struct {
	client.DIDName
	RSEs    map[string][]string
	States  map[string]string
	Updated map[string]string `json:"updated_at"`
	// Versions holds the revision of each replica's last change, by RSE.
	Versions map[string]uint64
	Verdicts map[string]client.Verdict
	PFNs     map[string]struct{ RSE, Type string }
}

// isTape reports whether a listed PFN shows that an RSE is a tape archive.
func (l *listedReplicas) isTape(rse string) bool {
	return slices.ContainsFunc(l.RSEs[rse], func(pfn string) bool { return l.PFNs[pfn].RSE == rse && l.PFNs[pfn].Type == "TAPE" })
}

// readReplicas lists a file's own replicas in all states, and its readable copies in archives.
func (p *page) readReplicas(scope, name string) (l replicaList, err error) {
	file := []any{map[string]string{"scope": scope, "name": name}}
	own, err := p.listReplicas(map[string]any{
		"dids": file, "all_states": true, "ignore_availability": true, "resolve_archives": false, "domain": "wan", "times": true,
		"versions": true,
	}, true)
	if err != nil {
		return l, err
	}
	readable, err := p.listReplicas(map[string]any{"dids": file, "domain": "wan", "verdicts": true}, false)
	if err != nil {
		return l, err
	}
	for _, verdict := range readable.Verdicts {
		if verdict == client.VerdictGood {
			l.Good++
		}
	}
	p.markNotCopied(own)
	for rse, state := range own.States {
		_, reached := readable.States[rse]
		l.Replicas = append(l.Replicas, replica{RSE: rse, State: state, Since: own.Updated[rse], PFNs: own.RSEs[rse], Readable: reached && state == "AVAILABLE", Tape: own.isTape(rse)})
	}
	for rse, pfns := range readable.RSEs {
		pfns = slices.DeleteFunc(pfns, func(pfn string) bool { return slices.Contains(own.RSEs[rse], pfn) })
		if len(pfns) > 0 {
			l.Replicas = append(l.Replicas, replica{RSE: rse, State: "AVAILABLE", PFNs: pfns, Readable: true, Tape: readable.isTape(rse)})
		}
	}
	if err := l.addLinks(p, scope); err != nil {
		return l, err
	}
	if err := l.addDeclarations(p, scope, name); err != nil {
		return l, err
	}
	if err := l.addTombstones(p, file); err != nil {
		return l, err
	}
	slices.SortFunc(l.Replicas, func(a, b replica) int {
		return cmp.Or(cmp.Compare(a.urgencyRank(), b.urgencyRank()), cmp.Compare(a.RSE, b.RSE))
	})
	return l, nil
}

// addTombstones attaches its tombstone to each of a file's own replicas, and sets OutlivesRules.
// file is the list with that file's name.
func (l *replicaList) addTombstones(p *page, file []any) error {
	type existence struct {
		OutlivesRules bool `json:"outlives_rules"`
		Replicas      []struct {
			RSE, Tombstone, Returns string
			Locked                  bool
		}
	}
	files, err := postAll[existence](p, "/replicas/exists", map[string]any{"dids": file, "details": true})
	for _, f := range files {
		l.OutlivesRules = f.OutlivesRules
		for _, one := range f.Replicas {
			if at := slices.IndexFunc(l.Replicas, func(r replica) bool { return r.RSE == one.RSE && r.Since != "" }); at >= 0 {
				l.Replicas[at].Tombstone, l.Replicas[at].Locked = cmp.Or(one.Tombstone, one.Returns), one.Locked
			}
		}
	}
	return err
}

// listReplicas reads the replicas of one file. If noted is set, it adds the request to the page's list of the API
// calls from which it was built. It returns the zero value if the file has no replicas.
func (p *page) listReplicas(query map[string]any, noted bool) (file listedReplicas, err error) {
	if noted {
		shown, err := newCall(http.MethodPost, "/replicas/list", query)
		if err != nil {
			return file, err
		}
		p.Calls = append(p.Calls, shown)
	}
	files, err := p.replicasOf(query)
	if len(files) > 0 {
		file = files[0]
	}
	return file, err
}

// replicasOf lists replicas with unsigned PFNs, because a signed URL would give access to the file.
func (p *page) replicasOf(query map[string]any) ([]listedReplicas, error) {
	query = maps.Clone(query)
	query["signature_lifetime"] = 0
	return postAll[listedReplicas](p, "/replicas/list", query)
}

// openDeclarations lists the states in which a report of a problem with a replica is still unresolved.
var openDeclarations = []string{"BAD", "TEMPORARY_UNAVAILABLE", "SUSPICIOUS"}

// addDeclarations attaches to each replica of a file its latest declaration (as bad, suspicious or temporarily
// unavailable), if that still applies. It collects the declarations about deleted replicas in l.Gone.
func (l *replicaList) addDeclarations(p *page, scope, name string) error {
	all, err := getAll[badReplica](p, "/replicas/bad/states", url.Values{"scope": {scope}, "name": {name}, "long": {"true"}})
	if err != nil {
		return err
	}
	slices.SortStableFunc(all, func(a, b badReplica) int { return cmp.Compare(a.RSE, b.RSE) })
	for i := range all {
		if i+1 < len(all) && all[i+1].RSE == all[i].RSE {
			continue // only the latest declaration for each RSE counts
		}
		at := slices.IndexFunc(l.Replicas, func(r replica) bool { return r.RSE == all[i].RSE && r.Since != "" })
		switch {
		case at < 0:
			l.Gone = append(l.Gone, all[i])
		case slices.Contains(openDeclarations, all[i].State):
			r := &l.Replicas[at]
			if r.Declared = &all[i]; r.State == "UNAVAILABLE" || r.State == stateNotCopied {
				// Show the declared state, such as BAD. The replica's own state no longer has it, because a rule
				// that requests a new copy resets the replica to UNAVAILABLE.
				r.State = all[i].State
			}
		}
	}
	return nil
}

// stateNotCopied is the state that pages show for a replica that is UNAVAILABLE because its copy was
// never made. The API uses the same state for such a replica and for one that once existed.
const stateNotCopied = "NOT_COPIED_YET"

// markNotCopied changes the displayed state of UNAVAILABLE replicas whose copy was never made to stateNotCopied.
// It stops after a time limit. Each file must have its field Versions set, which locates each replica's last event
// in the change feed.
func (p *page) markNotCopied(files ...listedReplicas) {
	_, _ = p.withTimeout(searchTime/2, func() error { // after a timeout, the remaining replicas stay UNAVAILABLE
		for _, file := range files {
			for rse, state := range file.States {
				if state == "UNAVAILABLE" && p.ctx().Err() == nil && p.neverArrived(file.DIDName, rse, file.Versions[rse]) {
					file.States[rse] = stateNotCopied
				}
			}
		}
		return nil
	})
}

// neverArrived reports whether an UNAVAILABLE replica has never held data: it was registered in that state, or the
// copy to it failed. It checks the replica's last event in the change feed, at the revision version. If the feed
// no longer has that event, it checks whether the last transfer attempt failed.
func (p *page) neverArrived(file client.DIDName, rse string, version uint64) bool {
	events, _ := p.changesOf(file, max(version, 1)-1, version)
	if at := slices.IndexFunc(events, func(e change) bool { return e.RSE == rse && e.Old != e.New }); at >= 0 {
		return events[at].Old == "" || events[at].Old == "COPYING"
	}
	last, err := p.quietAPI().LastCopy(p.ctx(), file, rse)
	return err == nil && last.State == "FAILED"
}
