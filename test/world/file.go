package world

import (
	"fmt"
	"math/rand/v2"
	"net/http"
)

const scope = "data"

// rses are the storage elements; the index of one is its place in content.states.
var rses = [...]string{"ONE", "TWO"}

// content is what the catalogue has of a file. A file without replicas does not exist.
type content struct {
	states   [len(rses)]string // AVAILABLE, UNAVAILABLE, or "" without a replica
	attached bool              // to the dataset of its user
	project  string            // its metadata
	// suspicions counts the declarations about each replica, which outlive it. A write that takes effect twice shows here.
	suspicions [len(rses)]int
}

// file is a file that only one user writes.
type file struct {
	name    string
	dataset string
	is      content
	// maybe is its content if the last write has taken effect, or does yet. Nothing follows a write with an unknown
	// outcome.
	maybe *content
}

func (f *file) did() map[string]any { return map[string]any{"scope": scope, "name": f.name} }

// at returns the file as an item of a request about replicas.
func (f *file) at(rse int, more map[string]any) map[string]any {
	item := f.did()
	for key, value := range more {
		item[key] = value
	}
	return map[string]any{"rse": rses[rse], "files": []any{item}}
}

// write is a write with the status that it must get, and what it makes of the file.
type write struct {
	request
	status int
	then   content
}

// next returns a random write that fits what the file is.
func (f *file) next(r *rand.Rand) write {
	rse := r.IntN(len(rses))
	if f.is.states[rse] == "" {
		return f.register(rse)
	}
	switch r.IntN(12) {
	case 0, 1, 2:
		return f.change(rse, map[string]any{})
	case 3, 4:
		return f.remove(rse)
	case 5, 6, 7:
		return f.attach()
	case 8, 9:
		return f.suspect(rse)
	default:
		return f.describe(fmt.Sprint("p", r.IntN(1000)))
	}
}

func (f *file) register(rse int) write {
	then := f.is
	then.states[rse] = "AVAILABLE"
	body := f.at(rse, map[string]any{"bytes": 10, "adler32": "0cc737eb"})
	return write{request{method: http.MethodPost, path: "/replicas", body: body}, http.StatusCreated, then}
}

// change switches the state of a replica. item has further fields for the request.
func (f *file) change(rse int, item map[string]any) write {
	then, letter := f.is, "U"
	then.states[rse] = "UNAVAILABLE"
	if f.is.states[rse] == "UNAVAILABLE" {
		then.states[rse], letter = "AVAILABLE", "A"
	}
	item["state"] = letter
	body := f.at(rse, item)
	return write{request{method: http.MethodPut, path: "/replicas", body: body}, http.StatusOK, then}
}

// changeIf switches the state of a replica on condition that it has the version that was read. Half
// of these writes name an earlier version, and must change nothing.
func (f *file) changeIf(r *rand.Rand, versions map[string]uint64) write {
	rse := r.IntN(len(rses))
	for f.is.states[rse] == "" {
		rse = (rse + 1) % len(rses)
	}
	version := versions[rses[rse]]
	if r.IntN(2) == 0 {
		return f.change(rse, map[string]any{"if_version": version})
	}
	return write{f.change(rse, map[string]any{"if_version": version - 1}).request, http.StatusPreconditionFailed, f.is}
}

// suspect declares a replica suspicious.
func (f *file) suspect(rse int) write {
	then, replica := f.is, f.did()
	then.suspicions[rse]++
	replica["rse"] = rses[rse]
	return write{post("/replicas/suspicious", map[string]any{"pfns": []any{replica}, "reason": "unreadable"}), http.StatusCreated, then}
}

// remove deletes a replica. The file goes with the last one.
func (f *file) remove(rse int) write {
	then := f.is
	then.states[rse] = ""
	if then.states == (content{}).states {
		then = content{suspicions: f.is.suspicions}
	}
	return write{request{method: http.MethodDelete, path: "/replicas", body: f.at(rse, nil)}, http.StatusOK, then}
}

// attach attaches the file to the dataset, or detaches it.
func (f *file) attach() write {
	then, method, status := f.is, http.MethodPost, http.StatusCreated
	if f.is.attached {
		method, status = http.MethodDelete, http.StatusOK
	}
	then.attached = !f.is.attached
	body := map[string]any{"dids": []any{f.did()}}
	return write{request{method: method, path: "/dids/" + scope + "/" + f.dataset + "/dids", body: body}, status, then}
}

// describe sets metadata of the file.
func (f *file) describe(project string) write {
	then := f.is
	then.project = project
	body := map[string]any{"meta": map[string]any{"project": project}}
	return write{request{method: http.MethodPost, path: "/dids/" + scope + "/" + f.name + "/meta", body: body}, http.StatusCreated, then}
}
