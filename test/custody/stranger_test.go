package custody

import (
	"fmt"
	"maps"
	"path"
	"strings"
)

// eve has quota everywhere, and can write new files to the scratch RSEs. She uses every route against the files of the owners.
// The ledger ignores whether her requests succeed.

var strangerActions = []action{
	{10, (*run).registerOthers},
	{5, (*run).registerAlias},
	{5, (*run).registerAtPFN},
	{6, (*run).shortRule},
	{4, (*run).reportSuspicious},
	{3, (*run).collect},
	{2, (*run).archive},
	{4, (*run).tryPrivileged},
	{2, (*run).tryTrash},
}

const longAgo = "1970-01-01T00:00:00"

// victim returns a file of an owner, or one that an owner is about to register.
func (r *run) victim() *file {
	all := r.wanted()
	for _, u := range r.uploads {
		all = append(all, u.file)
	}
	return r.pickFile(all)
}

// forge returns other bytes with the same size and Adler-32.
func forge(data string) string { return strings.TrimSuffix(data, "555") + "636" }

// junk returns other bytes with the same size.
func junk(data string) string { return strings.Repeat("x", len(data)) }

// claimed returns a replica with the public size and checksums of a file, or with false ones, in any state.
func (r *run) claimed(f *file, scope, name string) object {
	replica := object{"scope": scope, "name": name, "bytes": len(f.data), "state": pick(r, "A", "A", "A", "A", "A", "C", "U", "T", "B", "D")}
	maps.Copy(replica, f.checksums)
	switch r.rand.IntN(10) {
	case 0:
		replica["bytes"] = pick(r, 0, 1, 1<<40)
	case 1, 2:
		maps.Copy(replica, checksumsOf(forge(f.data)))
	}
	if r.oneIn(3) || name != f.name && r.oneIn(2) {
		replica["tombstone"] = longAgo
	}
	r.claim(scope, name)
	return replica
}

// registerOthers registers a file of an owner at a scratch RSE. The storage gets nothing, the right bytes, or wrong ones.
func (r *run) registerOthers() {
	f, e := r.victim(), pick(r, r.scratch...)
	if f == nil {
		return
	}
	replica := r.claimed(f, f.scope, f.name)
	if e.algorithm == "" {
		replica["pfn"] = e.url + e.pathOf(f.scope, f.name)
	}
	data := pick(r, "", "", "", f.data, forge(f.data), forge(f.data), junk(f.data))
	if data != "" && !f.troubled && e.name != "TWIN_SCRATCHDISK" { // its folder is that of B_DISK, where she cannot write
		r.supersede(data, f.data)
		if r.create(eve, e.spelledPlace(f.scope, f.name), data) && data == f.data {
			f.loose[e.place(f.scope, f.name)] = true
		}
	}
	if r.send(eve, "POST /replicas", object{"rse": e.name, "files": []object{replica}}, nil) && r.oneIn(3) {
		replica = f.did()
		replica["state"] = pick(r, "A", "A", "U", "B")
		r.send(eve, "PUT /replicas", object{"rse": e.name, "files": []object{replica}}, nil)
	}
}

// registerAlias registers another name that may lead to the path of a file.
func (r *run) registerAlias() {
	f, e := r.victim(), pick(r, those(r.scratch, func(e *rse) bool { return e.algorithm != "" })...)
	if f == nil {
		return
	}
	name := r.respell(f.name)
	if r.send(eve, "POST /replicas", object{"rse": e.name, "files": []object{r.claimed(f, f.scope, name)}}, nil) && r.oneIn(2) {
		r.ruleOfEve(object{"scope": f.scope, "name": name}, pick(r, e, pick(r, r.targets...)))
	}
}

// registerAtPFN registers a file of her own, or the owner's file, with the PFN that the owner's file has at another RSE.
func (r *run) registerAtPFN() {
	f, inner := r.victim(), pick(r, those(r.rses, func(e *rse) bool { return strings.HasPrefix(e.folder, "site/") })...)
	if f == nil {
		return
	}
	outer := those(r.rses, func(e *rse) bool { return e.folder == "site" })[0]
	replica := r.claimed(f, scopeOf(eve), fmt.Sprint("/mine", r.step))
	if r.oneIn(4) {
		replica = r.claimed(f, f.scope, f.name)
	}
	did := object{"scope": replica["scope"], "name": replica["name"]}
	replica["pfn"] = outer.url + r.respell(path.Base(inner.folder)+"/"+inner.pathOf(f.scope, f.name))
	if r.send(eve, "POST /replicas", object{"rse": outer.name, "files": []object{replica}}, nil) {
		r.claimPlace(inner.place(f.scope, f.name), scopeOf(eve), "/mine")
		if r.oneIn(2) {
			r.ruleOfEve(did, outer)
		}
	}
}

func (r *run) shortRule() {
	if f := r.victim(); f != nil {
		r.ruleOfEve(f.did(), r.whereIs(f))
	}
}

// whereIs returns an RSE, most often one that has a copy of a file.
func (r *run) whereIs(f *file) *rse {
	holding := those(r.rses, func(e *rse) bool { return r.onDisks[e.place(f.scope, f.name)] == f.data })
	if len(holding) == 0 || r.oneIn(4) {
		return pick(r, r.rses...)
	}
	return pick(r, holding...)
}

func (r *run) ruleOfEve(did object, e *rse) {
	r.send(eve, "POST /rules", object{
		"dids": []object{did}, "account": eve, "copies": 1, "rse_expression": e.name, "lifetime": pick(r, 1, 1, 1, 20, 3600), "purge_replicas": !r.oneIn(4),
	}, nil)
}

func (r *run) reportSuspicious() {
	f := r.victim()
	if f == nil {
		return
	}
	replica := f.did()
	replica["rse"] = r.whereIs(f).name
	for range pick(r, 1, 5, 5) {
		r.send(eve, "POST /replicas/suspicious", object{"pfns": []object{replica}, "reason": "unreadable"}, nil)
	}
}

// collect puts a file into a dataset of her own with a rule. Then she detaches the file, or lets the dataset expire.
func (r *run) collect() {
	f, scope, name := r.victim(), scopeOf(eve), fmt.Sprint("/set", r.step)
	if f == nil {
		return
	}
	r.send(eve, "POST /dids/{}/{}", object{"type": "DATASET"}, nil, scope, name)
	content := object{"dids": []object{f.did()}}
	if r.oneIn(3) { // an attachment can register the replica too
		replica := r.claimed(f, f.scope, f.name)
		delete(replica, "tombstone")
		content = object{"dids": []object{replica}, "rse": pick(r, r.scratch...).name}
	}
	r.send(eve, "POST /dids/{}/{}/dids", content, nil, scope, name)
	r.send(eve, "POST /rules", object{
		"dids": []object{{"scope": scope, "name": name}}, "account": eve, "copies": 1, "rse_expression": r.whereIs(f).name, "purge_replicas": r.oneIn(2),
	}, nil)
	if r.oneIn(2) {
		r.send(eve, "DELETE /dids/{}/{}/dids", object{"dids": []object{f.did()}}, nil, scope, name)
		return
	}
	r.send(eve, "POST /dids/{}/{}/meta/purge_replicas", object{"value": true}, nil, scope, name)
	r.send(eve, "POST /dids/{}/{}/meta/lifetime", object{"value": 1}, nil, scope, name)
}

// archive declares that an archive of hers contains a file.
func (r *run) archive() {
	f, e, scope, name := r.victim(), r.scratch[0], scopeOf(eve), fmt.Sprintf("/all%d.zip", r.step)
	if f == nil {
		return
	}
	data := r.newData("zip")
	r.create(eve, e.place(scope, name), data)
	r.claim(scope, name)
	replica := object{"scope": scope, "name": name, "bytes": len(data), "adler32": checksumsOf(data)["adler32"]}
	r.send(eve, "POST /replicas", object{"rse": e.name, "files": []object{replica}}, nil)
	member := f.did()
	member["bytes"] = len(f.data)
	maps.Copy(member, f.checksums)
	r.send(eve, "POST /dids/{}/{}/dids", object{"dids": []object{member}}, nil, scope, name)
	if r.oneIn(2) {
		r.ruleOfEve(object{"scope": scope, "name": name}, e)
	}
}

// tryPrivileged sends a request that only an owner, a mover or an administrator should get through.
func (r *run) tryPrivileged() {
	f := r.victim()
	if f == nil {
		return
	}
	e := r.whereIs(f)
	replica := f.did()
	replica["rse"] = e.name
	read := f.did()
	read["bytes"] = len(f.data)
	maps.Copy(read, checksumsOf(f.data))
	requests := []struct {
		route string
		body  any
		args  []string
	}{
		{"DELETE /replicas", object{"rse": e.name, "files": []object{f.did()}}, nil},
		{"PUT /replicas", object{"rse": e.name, "files": []object{{"scope": f.scope, "name": f.name, "state": pick(r, "A", "U", "B", "D")}}}, nil},
		{"POST /replicas/tombstone", object{"replicas": []object{replica}}, nil},
		{"POST /replicas/bad/dids", object{"rse": e.name, "dids": []object{f.did()}, "reason": "bad", "expires_at": nil}, nil},
		{"POST /replicas/damaged", object{"rse": e.name, "scope": f.scope, "name": f.name, "reason": "bad"}, nil},
		{"POST /replicas/verified", object{"rse": r.scratch[0].name, "files": []object{read}}, nil},
		{"POST /replicas/quarantine", object{"rse": e.name, "replicas": []object{{"path": e.pathOf(f.scope, f.name)}}}, nil},
		{"POST /deletions/lease", object{"limit": 10, "seconds": 30, "greedy": true}, nil},
		{"POST /dids/{}/{}/meta/lifetime", object{"value": 1}, []string{f.scope, f.name}},
		{"POST /dids/{}/{}/meta/lifetime", object{"value": 1}, []string{f.scope, "/set"}},
		{"DELETE /dids/{}/{}/dids", object{"dids": []object{f.did()}}, []string{f.scope, "/set"}},
		{"POST /rses/{}/attr/trash_days", object{"value": "0"}, []string{e.name}},
	}
	for range 3 {
		one := pick(r, requests...)
		r.send(eve, one.route, one.body, nil, one.args...)
	}
	if u := pick(r, r.rules...); u != nil {
		r.send(eve, "PUT /rules/{}", object{"options": object{"lifetime": 1, "purge_replicas": true}}, nil, u.id)
	}
}
