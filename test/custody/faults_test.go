package custody

import (
	"bytes"
	"maps"
	"net/http"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
	"github.com/dapple-catalogue/dapple/tools/storage/storagecheck"
)

// operatorActions are the everyday work of root, with the mistakes that must do no harm even without a trash.
var operatorActions = []action{
	{4, (*run).declareBad},
	{4, (*run).checkStorage},
	{4, (*run).quarantine},
	{2, (*run).deleteReplica},
	{3, (*run).limitSpace},
	{1, (*run).closeRSE},
	{1, (*run).emptyTrash},
	{3, (*run).backUpOrRestore},
}

var faultActions = []action{
	{4, (*run).rot},
	{2, (*run).vanish},
	{2, (*run).failServer},
	{2, (*run).leaveDarkFile},
}

// declareBad declares a replica bad, whether it is or not. That is an order to replace an edit there.
func (r *run) declareBad() {
	f := r.pickFile(r.wanted())
	if f == nil {
		return
	}
	e := r.whereIs(f)
	if r.send(root, "POST /replicas/bad/dids", object{"rse": e.name, "dids": []object{f.did()}, "reason": "a user says so", "expires_at": nil}, nil) {
		delete(f.edits, e.place(f.scope, f.name))
		f.troubled, f.declared = true, true
		r.tell(e.name, f.scope, f.name)
	}
}

func (r *run) checkStorage() { r.checkGivenStorage(pick(r, r.rses...)) }

// checkGivenStorage compares an RSE with its disk, declares missing files lost and quarantines dark ones.
func (r *run) checkGivenStorage(e *rse) {
	ctx, admin := r.t.Context(), r.clients[root]
	var servers locations.Servers
	servers.Web.HTTP = &http.Client{Transport: operator{r}}
	if err := locations.CheckNotAway(ctx, admin, e.name, servers); err != nil { // as dapple check does
		r.note("root cannot check %s: %v", e.name, err)
		return
	}
	tree, err := storage.OpenTree("file://"+r.onDisk(e.folder), storage.Access{})
	r.must(err)
	var (
		lost, dark bytes.Buffer
		witnesses  storagecheck.Witnesses
	)
	_, err = storagecheck.Run(ctx, storagecheck.Config{
		Client: admin, RSE: e.name, Listing: tree.List, Exists: tree.Exists, Witnesses: &witnesses, Lost: &lost, Dark: &dark,
	})
	r.note("root checks %s: lost %q, dark %q, error %v", e.name, &lost, &dark, err)
	if err != nil {
		return
	}
	for line := range strings.Lines(lost.String()) {
		for _, f := range those(r.files, func(f *file) bool { return strings.HasPrefix(line, f.scope+"\t"+f.name+"\t") }) {
			f.troubled = f.troubled || len(r.copies(f.data)) == 0
		}
	}
	declared, _ := storagecheck.DeclareLost(ctx, admin, e.name, "missing", &lost, tree.Exists, witnesses, func(string) {})
	quarantined, _ := storagecheck.QuarantineDark(ctx, admin, e.name, &dark, tree.Exists, func(string, error) {})
	r.count("root: files that a check has declared lost", int(declared))
	r.count("root: files that a check has quarantined", int(quarantined))
}

// quarantine quarantines the path of any file in some spelling, as a check with an outdated listing does.
func (r *run) quarantine() {
	place := pick(r, slices.Sorted(maps.Keys(r.onDisks))...)
	if e := pick(r, those(r.rses, func(e *rse) bool { return strings.HasPrefix(place, e.folder+"/") })...); e != nil {
		name := r.respell(strings.TrimPrefix(place, e.folder+"/"))
		r.send(root, "POST /replicas/quarantine", object{"rse": e.name, "replicas": []object{{"path": name}}}, nil)
	}
}

// deleteReplica marks a replica for deletion, because its owner asks for it.
func (r *run) deleteReplica() {
	f := r.pickFile(r.wanted())
	if f == nil {
		return
	}
	r.orderDeletion(f, r.whereIs(f))
}

func (r *run) orderDeletion(f *file, e *rse) {
	if r.send(root, "POST /replicas/tombstone", object{"replicas": []object{{"scope": f.scope, "name": f.name, "rse": e.name}}}, nil) {
		delete(f.pins, e)
		r.release(f, root, e)
		r.review()
	}
}

// limitSpace makes movers evict the cached replicas at an RSE.
func (r *run) limitSpace() {
	e := pick(r, r.rses...)
	r.crowded[e] = true
	if r.oneIn(4) {
		r.greedy[e] = true
		r.send(root, "POST /rses/{}/attr/greedyDeletion", object{"value": "true"}, nil, e.name)
		return
	}
	r.send(root, "PUT /rses/{}/limits", object{"name": "MaxSpaceAvailable", "value": 1000}, nil, e.name)
	r.send(root, "PUT /rses/{}/limits", object{"name": "MinFreeSpace", "value": pick(r, 950, 990)}, nil, e.name)
}

func (r *run) closeRSE() {
	r.send(root, "PUT /rses/{}", object{pick(r, "availability_read", "availability_write", "availability_delete"): r.oneIn(3)}, nil, pick(r, r.rses...).name)
}

// someCopy waits for the movers, and returns a wanted file with the place of one of its copies at an RSE of the owners.
func (r *run) someCopy() (*file, string) {
	r.finishMovers()
	least := pick(r, 2, 2, 2, 2, 1) // without the only copy, little can follow
	f := r.pickFile(those(r.wanted(), func(f *file) bool { return len(r.copies(f.data)) >= least }))
	if f == nil {
		return nil, ""
	}
	e := pick(r, those(r.homes, func(e *rse) bool { return r.onDisks[e.place(f.scope, f.name)] == f.data })...)
	if e == nil {
		return nil, ""
	}
	return f, e.place(f.scope, f.name)
}

func (r *run) rot() {
	if f, place := r.someCopy(); f != nil {
		r.rotAt(place)
		r.harm(f, place)
	}
}

// rotAt changes a byte of a copy, and leaves its size and time. It returns the damaged content.
func (r *run) rotAt(place string) string {
	info, err := os.Stat(r.onDisk(place))
	r.must(err)
	data := rotten(r.onDisks[place])
	r.supersede(data, r.onDisks[place])
	r.note("%s rots: it is now %q", place, data)
	r.write(place, data, info.ModTime())
	return data
}

func rotten(data string) string { return "~" + data[1:] }

func (r *run) vanish() {
	f, place := r.someCopy()
	if f == nil {
		return
	}
	r.removeCopy(f, place)
}

func (r *run) removeCopy(f *file, place string) {
	r.removeAt(place)
	r.harm(f, place)
}

func (r *run) removeAt(place string) {
	r.note("the storage loses %s", place)
	r.must(os.Remove(r.onDisk(place)))
	delete(r.onDisks, place)
}

// failServer makes a WebDAV server drop requests, or the responses to requests that it has carried out.
func (r *run) failServer() {
	if d := pick(r, those(r.disks, func(d *disk) bool { return d.web })...); d != nil {
		d.failing = pick(r, 1, 4, 10)
		r.note("the server of %s fails one of %d requests", d.name, d.failing)
	}
}

// leaveDarkFile writes a file that no account registers, with a name like that of a real file.
func (r *run) leaveDarkFile() {
	if f, e := pick(r, r.files...), pick(r, r.homes...); f != nil {
		place := e.spelledPlace(f.scope, f.name)
		r.create("a user", pick(r, place+"?x", place+"#1", place+"%3Fx", path.Dir(place)+"/.dapple-0.part"), r.newData("dark"))
	}
}
