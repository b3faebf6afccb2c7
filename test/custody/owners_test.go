package custody

import (
	"crypto/md5"
	"fmt"
	"hash/adler32"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// ann and bob are honest. They keep files of their own, and sometimes want copies of each other's files.

var ownerActions = []action{
	{8, (*run).upload},
	{4, (*run).finishUpload},
	{3, (*run).registerSecond},
	{14, (*run).addRule},
	{7, (*run).endRule},
	{5, (*run).moveRule},
	{4, (*run).attach},
	{2, (*run).detach},
	{6, (*run).edit},
	{2, (*run).editReleasedCopy},
}

// upload is a file that is on the disk, and not yet available in the catalogue.
type upload struct {
	file *file
	rse  *rse
	// begun is set if the replica is registered as COPYING. Otherwise the catalogue does not know it.
	begun bool
}

// newData returns content that no other file has. Most sizes are equal, so that a size proves little. It ends in 555: see forge.
func (r *run) newData(label string) string {
	return fmt.Sprintf("%s%03d-%08x%s-555", label, r.step, r.rand.Uint32(), pick(r, "", "", "", "-longer"))
}

func checksumsOf(data string) object {
	return object{"adler32": fmt.Sprintf("%08x", adler32.Checksum([]byte(data))), "md5": fmt.Sprintf("%x", md5.Sum([]byte(data)))}
}

func newFile(owner, name, data string) *file {
	return &file{
		owner: owner, scope: scopeOf(owner), name: name, data: data, checksums: checksumsOf(data),
		pins: map[*rse]bool{}, edits: map[string]string{}, alibis: map[string]*alibi{}, loose: map[string]bool{},
	}
}

// upload writes a new file. The owner registers it at once, later, or in two steps as Rucio's client does.
func (r *run) upload() {
	owner, e := pick(r, ann, ann, bob), pick(r, r.homes...)
	f := newFile(owner, r.oddName(), r.newData("file"))
	for _, unknown := range pick(r, nil, nil, []string{"md5"}, []string{"md5"}, []string{"md5"}, []string{"md5", "adler32"}) {
		delete(f.checksums, unknown)
	}
	same := func(other *file) bool { return other.String() == f.String() }
	if slices.ContainsFunc(r.files, same) || slices.ContainsFunc(r.uploads, func(u *upload) bool { return same(u.file) }) {
		return
	}
	if !r.create(owner, e.spelledPlace(f.scope, f.name), f.data) {
		return
	}
	r.claim(f.scope, f.name)
	switch way := r.rand.IntN(6); {
	case way == 0:
		r.uploads = append(r.uploads, &upload{f, e, false})
	case way == 1 && e.algorithm != "":
		if r.register(f, e, "C") {
			r.uploads = append(r.uploads, &upload{f, e, true})
			r.keep(f, e)
		}
	case r.register(f, e, "A"):
		r.keep(f, e)
		if rses := slices.Compact([]*rse{e, pick(r, r.targets...)}); !r.oneIn(4) {
			r.addRuleFor(&rule{account: owner, file: f, rses: rses, copies: len(rses)})
		}
	}
}

// register registers a replica for its owner. At an RSE that is not deterministic, root does so, as in an import.
func (r *run) register(f *file, e *rse, state string) bool {
	replica, account := f.did(), f.owner
	replica["bytes"], replica["state"] = len(f.data), state
	maps.Copy(replica, f.checksums)
	if e.algorithm == "" {
		replica["pfn"], account = e.url+e.pathOf(f.scope, f.name), root
	}
	return r.send(account, "POST /replicas", object{"rse": e.name, "files": []object{replica}}, nil)
}

// keep enters a new file into the ledger.
func (r *run) keep(f *file, e *rse) {
	f.pins[e] = true
	if e.algorithm != "" && !slices.Contains(r.scratch, e) {
		f.tombstone = time.Now().Add(25 * time.Hour)
	}
	r.files, r.focus = append(r.files, f), f
	r.send(f.owner, "POST /dids/{}/{}/meta", object{"meta": object{"colour": f.data}}, nil, f.scope, f.name)
}

func (r *run) finishUpload() {
	u := pick(r, r.uploads...)
	if u == nil {
		return
	}
	r.uploads = those(r.uploads, func(other *upload) bool { return other != u })
	r.scan()
	switch f := u.file; {
	case u.begun:
		replica := f.did()
		replica["state"] = "A"
		if !r.send(f.owner, "PUT /replicas", object{"rse": u.rse.name, "files": []object{replica}}, nil) {
			f.troubled = true
		}
	case r.onDisks[u.rse.place(f.scope, f.name)] == f.data && r.register(f, u.rse, "A"): // a dark file may be deleted before
		r.keep(f, u.rse)
	}
}

// registerSecond registers another replica of a file. Sometimes its upload has failed without the owner's knowledge.
func (r *run) registerSecond() {
	f, e := r.pickFile(r.wanted()), pick(r, r.targets...)
	if f == nil || r.isUploading(f) {
		return
	}
	time.Sleep(time.Millisecond) // else the copy would be older than a rule of the step before: log time never stands still
	r.scan()
	place := e.place(f.scope, f.name)
	if _, taken := r.onDisks[place]; taken || e.disk.away || e.disk.dead {
		return
	}
	if r.oneIn(2) {
		r.note("%s believes to have uploaded %s to %s", f.owner, f, e.name)
	} else {
		r.create(f.owner, e.spelledPlace(f.scope, f.name), f.data)
	}
	f.loose[place] = !r.register(f, e, "A")
	f.troubled = f.troubled || f.loose[place] || r.onDisks[place] == ""
	if r.onDisks[place] == "" && !f.loose[place] {
		r.harm(f, place)
	}
}

func (l *ledger) isUploading(f *file) bool {
	return slices.ContainsFunc(l.uploads, func(u *upload) bool { return u.file == f })
}

func expression(rses []*rse) string {
	var names []string
	for _, e := range rses {
		names = append(names, e.name)
	}
	return strings.Join(names, "|")
}

// someTargets returns one or two RSEs.
func (r *run) someTargets() []*rse {
	return slices.Compact([]*rse{pick(r, r.targets...), pick(r, r.targets...)}[:pick(r, 1, 1, 2)])
}

func (r *run) addRule() {
	u := &rule{file: r.pickFile(r.usable()), rses: r.someTargets()}
	if u.file == nil {
		return
	}
	if len(those(r.rules, func(other *rule) bool { return other.file == u.file })) > 1 { // many rules would keep every replica
		r.endRule()
		return
	}
	u.account, u.copies = pick(r, u.file.owner, u.file.owner, u.file.owner, ann, bob, root), pick(r, 1, len(u.rses), len(u.rses))
	if d := pick(r, r.datasets...); d != nil && r.oneIn(3) {
		u.file, u.dataset = nil, d
	}
	r.addRuleFor(u)
}

func (r *run) addRuleFor(u *rule) {
	var did object
	if u.dataset != nil {
		did = object{"scope": scopeOf(u.dataset.owner), "name": u.dataset.name}
	} else {
		did = u.file.did()
	}
	var ids []string
	body := object{"dids": []object{did}, "account": u.account, "copies": u.copies, "rse_expression": expression(u.rses), "purge_replicas": r.oneIn(2)}
	if r.send(u.account, "POST /rules", body, &ids) {
		u.id = ids[0]
		r.note("    that is rule %s", u.id)
		if r.isStuckStranger(u) {
			r.send(root, "PUT /rules/{}", object{"options": object{"lifetime": 0}}, nil, u.id)
			return
		}
		r.rules = append(r.rules, u)
		r.review()
	}
}

// isStuckStranger reports whether a new rule is stuck, and belongs to neither root nor the owner. Such a rule may have no locks, and
// then promises nothing. Its account withdraws it.
func (r *run) isStuckStranger(u *rule) bool {
	if u.account == root || !slices.ContainsFunc(u.files(), func(f *file) bool { return f.owner != u.account }) {
		return false
	}
	made, err := r.clients[u.account].GetRule(r.t.Context(), u.id)
	r.must(err)
	return made.State == "STUCK"
}

// endRule has root end a rule, because its account asks for it.
func (r *run) endRule() {
	if u := r.pickRule(); u != nil {
		r.endGivenRule(u)
	}
}

func (r *run) endGivenRule(u *rule) {
	if r.send(root, "PUT /rules/{}", object{"options": object{"lifetime": 0}}, nil, u.id) {
		r.forget(u)
		r.review()
	}
}

func (r *run) forget(u *rule) {
	r.rules = those(r.rules, func(other *rule) bool { return other != u })
	for _, f := range u.files() {
		r.release(f, u.account, u.rses...)
	}
}

// moveRule has root move a rule. The old rule ends by itself when the new one is satisfied.
func (r *run) moveRule() {
	old, e := r.pickRule(), pick(r, r.targets...)
	if old == nil || old.copies > 1 {
		return
	}
	u := *old
	u.rses = []*rse{e}
	if r.send(root, "POST /rules/{}/move", object{"rule_id": old.id, "rse_expression": e.name}, &u.id, old.id) {
		r.note("    that is rule %s", u.id)
		r.forget(old)
		r.rules = append(r.rules, &u)
		r.review()
	}
}

func (r *run) attach() {
	f := r.pickFile(r.usable())
	if f == nil {
		return
	}
	d := pick(r, those(r.datasets, func(d *dataset) bool { return d.owner == f.owner })...)
	if d == nil {
		d = &dataset{owner: f.owner, name: "/set"}
		if !r.send(d.owner, "POST /dids/{}/{}", object{"type": "DATASET"}, nil, f.scope, d.name) {
			return
		}
		r.datasets = append(r.datasets, d)
	}
	if r.send(d.owner, "POST /dids/{}/{}/dids", object{"dids": []object{f.did()}}, nil, f.scope, d.name) && !slices.Contains(d.files, f) {
		d.files = append(d.files, f)
		r.review()
	}
}

func (r *run) detach() {
	d := pick(r, r.datasets...)
	if d == nil || len(d.files) == 0 {
		return
	}
	f := pick(r, d.files...)
	if r.send(d.owner, "DELETE /dids/{}/{}/dids", object{"dids": []object{f.did()}}, nil, f.scope, d.name) {
		d.files = those(d.files, func(other *file) bool { return other != f })
		for _, u := range those(r.rules, func(u *rule) bool { return u.dataset == d }) {
			r.release(f, u.account, u.rses...)
		}
		r.review()
	}
}

// edit changes a copy in place, with or without a change of its size. No mover runs meanwhile: a storage cannot check a file and
// delete it in one step.
func (r *run) edit() {
	if r.oneIn(2) {
		r.skip(2 * time.Hour)
	}
	if f, place := r.someCopy(); f != nil {
		r.editCopy(f, place)
	}
}

// editReleasedCopy has an owner edit a copy between the end of its rule and its deletion. Single steps would rarely add up to this.
func (r *run) editReleasedCopy() {
	f, e := r.pickFile(those(r.wanted(), r.isPlain)), pick(r, those(r.targets, func(e *rse) bool { return e.algorithm != "hash" })...)
	if f == nil || e == nil || r.isUploading(f) {
		return
	}
	u, place := &rule{account: f.owner, file: f, rses: []*rse{e}, copies: 1}, e.place(f.scope, f.name)
	r.addRuleFor(u)
	r.runFullMover()
	if !slices.Contains(r.rules, u) || r.onDisks[place] != f.data {
		return
	}
	r.endGivenRule(u)
	if r.wait(); !f.givenUp {
		r.editCopy(f, place)
	}
	r.runFullMover()
}

func (r *run) editCopy(f *file, place string) {
	if !slices.Contains(r.listed(f), place) {
		return
	}
	time.Sleep(time.Second) // so that the edit is later than the arrival of the copy
	data := fmt.Sprintf("edit%03d", r.step) + f.data[7:] + pick(r, "", "-more")
	r.note("%s edits %s: it is now %q", f.owner, place, data)
	r.count("owner: edits", 1)
	r.supersede(data, f.data)
	r.write(place, data, time.Now())
	if !slices.ContainsFunc(r.rses, func(e *rse) bool { return e.algorithm == "hash" && e.place(f.scope, f.name) == place }) {
		f.edits[place] = data // at a hashed path, the edit is damage
	}
	r.harm(f, place)
}

// listed returns the places of the available replicas of a file, as its owner finds them.
func (r *run) listed(f *file) (places []string) {
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: f.scope, Name: f.name}}, OnlyOwn: true}
	for replicas := range r.clients[f.owner].ListReplicas(r.t.Context(), query) {
		for _, e := range those(r.rses, func(e *rse) bool { return len(replicas.RSEs[e.name]) > 0 }) {
			places = append(places, e.place(f.scope, f.name))
		}
	}
	return places
}
