package console

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
)

// replicaList has the copies of a file in all states, those first that need attention.
type replicaList struct {
	Replicas []replica
	// Gone are the latest declarations about copies that no longer exist.
	Gone []badReplica
}

// Readable counts the copies that can be read.
func (l replicaList) Readable() (n int) {
	for _, r := range l.Replicas {
		if r.Readable {
			n++
		}
	}
	return n
}

// replica is a copy of a file.
type replica struct {
	RSE, State string
	// Since is the time of the replica's last change; "" for the copy in an archive.
	Since string
	PFNs  []string
	// Readable is set if clients are sent to it.
	Readable bool
	// Declared is the declaration that still applies to the replica; nil for none.
	Declared *badReplica
}

// replicaUrgency has the states that need attention before the others.
var replicaUrgency = []string{"BAD", "UNAVAILABLE", "TEMPORARY_UNAVAILABLE", stateNotCopied, "COPYING"}

// urgency is lower for a copy that needs attention more.
func (r *replica) urgency() int {
	at := slices.Index(replicaUrgency, r.State)
	switch {
	case at >= 0:
		return at
	case r.State == "AVAILABLE" && (!r.Readable || r.Declared != nil):
		return len(replicaUrgency)
	}
	return len(replicaUrgency) + 1
}

// listedReplicas is a file as the API lists it with its copies.
type listedReplicas struct {
	didName
	RSEs    map[string][]string
	States  map[string]string
	Updated map[string]string `json:"updated_at"`
	// Versions are the revisions of the last changes.
	Versions map[string]uint64
}

// replicas lists the copies of a file: its own in all states, and those in archives that can be read.
func (p *page) replicas(scope, name string) (l replicaList, err error) {
	file := []any{map[string]string{"scope": scope, "name": name}}
	own, err := p.listReplicas(map[string]any{
		"dids": file, "all_states": true, "ignore_availability": true, "resolve_archives": false, "domain": "wan", "times": true,
		"versions": true,
	}, true)
	if err != nil {
		return l, err
	}
	readable, err := p.listReplicas(map[string]any{"dids": file, "domain": "wan"}, false)
	if err != nil {
		return l, err
	}
	p.markNotCopied(own)
	for rse, state := range own.States {
		_, reached := readable.States[rse]
		l.Replicas = append(l.Replicas, replica{RSE: rse, State: state, Since: own.Updated[rse], PFNs: own.RSEs[rse], Readable: reached && state == "AVAILABLE"})
	}
	for rse, pfns := range readable.RSEs {
		pfns = slices.DeleteFunc(pfns, func(pfn string) bool { return slices.Contains(own.RSEs[rse], pfn) })
		if len(pfns) > 0 {
			l.Replicas = append(l.Replicas, replica{RSE: rse, State: "AVAILABLE", PFNs: pfns, Readable: true})
		}
	}
	if err := l.addDeclarations(p, scope, name); err != nil {
		return l, err
	}
	slices.SortFunc(l.Replicas, func(a, b replica) int {
		return cmp.Or(cmp.Compare(a.urgency(), b.urgency()), cmp.Compare(a.RSE, b.RSE))
	})
	return l, nil
}

// listReplicas asks for the copies of one file. A file without any has no line.
func (p *page) listReplicas(query map[string]any, noted bool) (file listedReplicas, err error) {
	if noted {
		body, err := json.Marshal(query)
		if err != nil {
			return file, err
		}
		p.Calls = append(p.Calls, call{Method: http.MethodPost, Path: "/replicas/list", Body: string(body)})
	}
	files, err := p.replicasOf(query)
	if len(files) > 0 {
		file = files[0]
	}
	return file, err
}

// replicasOf lists replicas with unsigned PFNs: a page must not show a key to a file.
func (p *page) replicasOf(query map[string]any) ([]listedReplicas, error) {
	query = maps.Clone(query)
	query["signature_lifetime"] = 0
	return postAll[listedReplicas](p, "/replicas/list", query)
}

// openDeclarations are the states of declarations that still hold.
var openDeclarations = []string{"BAD", "TEMPORARY_UNAVAILABLE", "SUSPICIOUS"}

// addDeclarations adds the latest declaration about each copy if it still holds.
func (l *replicaList) addDeclarations(p *page, scope, name string) error {
	all, err := getAll[badReplica](p, "/replicas/bad/states", url.Values{"scope": {scope}, "name": {name}, "long": {"true"}})
	if err != nil {
		return err
	}
	slices.SortStableFunc(all, func(a, b badReplica) int { return cmp.Compare(a.RSE, b.RSE) })
	for i := range all {
		if i+1 < len(all) && all[i+1].RSE == all[i].RSE {
			continue // the next one is later
		}
		at := slices.IndexFunc(l.Replicas, func(r replica) bool { return r.RSE == all[i].RSE && r.Since != "" })
		switch {
		case at < 0:
			l.Gone = append(l.Gone, all[i])
		case slices.Contains(openDeclarations, all[i].State):
			r := &l.Replicas[at]
			if r.Declared = &all[i]; r.State == "UNAVAILABLE" || r.State == stateNotCopied {
				r.State = all[i].State // a rule that wants the copy again has changed it
			}
		}
	}
	return nil
}

// stateNotCopied is the state that pages show for a replica that is UNAVAILABLE because its copy was
// never made. The API uses the same state for such a replica and for one that once existed.
const stateNotCopied = "NOT_COPIED_YET"

// markNotCopied gives that state to the replicas that never arrived, as far as there is time. The files need their versions.
func (p *page) markNotCopied(files ...listedReplicas) {
	_, _ = p.within(searchTime/2, func() error { // the others stay unavailable, as the API has them
		for _, file := range files {
			for rse, state := range file.States {
				if state == "UNAVAILABLE" && p.r.Context().Err() == nil && p.neverArrived(file.didName, rse, file.Versions[rse]) {
					file.States[rse] = stateNotCopied
				}
			}
		}
		return nil
	})
}

// neverArrived reports whether an unavailable replica was added like that, or its copy has ended without success. Its
// last change tells. If the feed no longer has that, the last attempt of a mover does.
func (p *page) neverArrived(file didName, rse string, version uint64) bool {
	events, _ := p.changesOf(file, max(version, 1)-1, version)
	if at := slices.IndexFunc(events, func(e change) bool { return e.RSE == rse && e.Old != e.New }); at >= 0 {
		return events[at].Old == "" || events[at].Old == "COPYING"
	}
	got, err := p.send(call{Method: http.MethodGet, Path: apiPath("requests", "history", file.Scope, file.Name, rse)}, nil)
	var last copyAttempt
	return err == nil && decode(got, &last) == nil && last.State == "FAILED"
}
