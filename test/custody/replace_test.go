package custody

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/compat"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// In these runs, ann is an application that overwrites its files at random moments, while movers copy, scrub and purge.

// output is a file that the application overwrites.
type output struct {
	name string
	// kinds are the checksums that the application tells.
	kinds []string
	// data is the content that the catalogue has accepted last, and told is the item that has described it.
	data string
	told client.NewFile
	// earlier describes the content before that.
	earlier client.NewFile
	// wrong is set if told has the checksums of other content.
	wrong bool
	// rule is the id of the rule that keeps the file, or "".
	rule string
}

// pipeline is a run in which the application replaces content.
type pipeline struct {
	*run
	outputs []*output
}

func TestReplacements(t *testing.T) {
	runs := countRuns()
	if testing.Short() {
		runs = min(runs, 2)
	}
	start := newTemplate(t)
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(1))
	replaced := 0
	for seed := *seedFlag; seed < *seedFlag+uint64(runs); seed++ {
		r := playPipeline(t, start, seed)
		replaced += r.counts["replaced"]
		if r.failure != nil {
			t.Errorf("seed %d FAILED %s: %s\nagain: go test ./test/custody -run TestReplacements -args -runs 1 -seed %d\n%s\nthe node's log:\n%s",
				seed, r.failure.check, r.failure.text, seed, strings.Join(r.history, "\n"), &r.server.log)
		} else if runs == 1 {
			t.Log("\n" + strings.Join(r.history, "\n"))
		}
	}
	require.GreaterOrEqual(t, replaced, runs)
}

func playPipeline(t *testing.T, start *template, seed uint64) (r *run) {
	t.Helper()
	dir := memoryFolder(t)
	defer os.RemoveAll(dir)
	var programs *bridge
	if !testing.Short() && seed%oldMoverSeeds == 0 && compat.CanBuildPrevious() {
		programs = newBridge(t, compat.PreviousProgram(t))
		defer programs.close()
	}
	synctest.Test(t, func(t *testing.T) {
		r = newRun(t, seed, dir, nil)
		r.trash, r.bridge = true, programs
		defer r.end()
		r.startCluster(start)
		(&pipeline{run: r}).play()
	})
	return r
}

func (p *pipeline) play() {
	for i, name := range []string{"a", "b", "c"} {
		p.addHome(&disk{name: name, web: p.oneIn(2), trashDays: 7, protection: p.protectionOf(i)}, pick(p.run, "hash", "identity"))
	}
	p.scan()
	for i := range 2 {
		o := &output{name: fmt.Sprint("out", i), kinds: pick(p.run, []string{"sha256"}, []string{"md5"}, []string{"adler32", "md5", "sha256"})}
		p.outputs = append(p.outputs, o)
		p.overwrite(o, p.homes[0], false)
		p.toggleRule(o)
	}
	for step := range steps / 2 {
		p.begin(step)
		p.act(pick(p.run, p.outputs...))
		p.advance(p.rand.IntN(12))
		p.checkContent()
	}
	p.finish()
}

// addHome adds a disk with an RSE at which ann is an application.
func (p *pipeline) addHome(d *disk, algorithm string) {
	e := p.addRSE(strings.ToUpper(d.name)+"_DISK", d, d.name, algorithm, "")
	p.disks, p.homes = append(p.disks, d), append(p.homes, e)
	p.must(p.clients[root].SetRSEAttribute(p.t.Context(), e.name, "application_accounts", ann))
}

func (p *pipeline) act(o *output) {
	switch n := p.rand.IntN(20); {
	case n < 5:
		p.overwrite(o, p.someHolder(o), n == 0)
	case n < 7:
		p.overwrite(o, p.someHolder(o), false)
		p.overwrite(o, p.someHolder(o), false)
	case n < 12:
		p.startMover(p.duties())
	case n < 13:
		p.startMover(p.duties())
		pick(p.run, p.killMover, p.freezeMover)()
	case n < 15:
		p.startMover(p.duties())
		p.finishMovers()
	case n < 16:
		p.skip(pick(p.run, 2*time.Hour, 4*day))
	case n < 17:
		p.toggleRule(o)
	case n < 18 && p.bridge != nil:
		p.runReleasedMover(p.bridge.program, func(call) {})
	default:
		p.offerOldContent(o)
	}
}

func (p *pipeline) duties() mover.Config {
	cfg := mover.Config{Copy: true, Delete: true, Greedy: p.oneIn(2), OtherWork: true}
	if p.oneIn(3) {
		cfg.Scrub = time.Second
	}
	return cfg
}

func (p *pipeline) runReleasedMover(program string, meanwhile func(call)) {
	p.note("a mover of the previous release starts")
	p.observe()
	output := p.serveProgramWith(exec.Command(program,
		"mover", "--once", "--parallel", "1", "--no-third-party", "--greedy", "--delete-quarantined", "1s",
		"--url", p.bridge.server.URL, "--user", root, "--folder", p.base), meanwhile)
	p.note("it ends: %.2000s", output)
	if !oldSummary.MatchString(output) {
		p.fail("harness", "the mover of the previous release has not worked: %s", output)
	}
	p.scan()
}

// toggleRule adds a rule that keeps a file at all RSEs, or ends it.
func (p *pipeline) toggleRule(o *output) {
	if o.rule != "" {
		p.send(ann, "PUT /rules/{}", object{"options": object{"lifetime": 0}}, nil, o.rule)
		o.rule = ""
		return
	}
	var ids []string
	body := object{"dids": []object{{"scope": scopeOf(ann), "name": o.name}}, "copies": len(p.homes), "rse_expression": expression(p.homes), "account": ann}
	if p.send(ann, "POST /rules", body, &ids) {
		o.rule = ids[0]
	}
}

// listed returns what the application reads about a file. It is empty for an unknown file.
func (p *pipeline) listed(o *output) (file client.Replicas) {
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: scopeOf(ann), Name: o.name}}, AllStates: true, Versions: true}
	for one := range p.clients[ann].ListReplicas(p.t.Context(), query) {
		file = one
	}
	return file
}

// someHolder returns an RSE at which a file has a replica in any state, most often the first one.
func (p *pipeline) someHolder(o *output) *rse {
	states := p.listed(o).States
	holders := those(p.homes, func(e *rse) bool { return states[e.name] != "" })
	if len(holders) == 0 {
		p.fail("loss", "%s has no replica", o.name)
	}
	return pick(p.run, holders[0], pick(p.run, holders...))
}

func (o *output) describe(data string) client.NewFile {
	item, sums := client.NewFile{Scope: scopeOf(ann), Name: o.name, Bytes: uint64(len(data))}, checksumsOf(data)
	for _, kind := range o.kinds {
		switch kind {
		case "adler32":
			item.Adler32 = sums[kind].(string)
		case "md5":
			item.MD5 = sums[kind].(string)
		default:
			item.SHA256 = fmt.Sprintf("%x", sha256.Sum256([]byte(data)))
		}
	}
	return item
}

// overwrite follows the manual: it reads the version, writes the file, and sends the request. After a refusal, it waits for
// the movers, and begins again.
func (p *pipeline) overwrite(o *output, e *rse, wrong bool) {
	data := p.newData("out")
	item := o.describe(data)
	if wrong {
		item = o.describe(strings.ToUpper(data))
	}
	for attempt := 0; ; attempt++ {
		item.Replace, item.IfVersion = true, p.listed(o).Versions[e.name]
		p.observe()
		p.scan()
		place := e.place(scopeOf(ann), o.name)
		p.must(os.MkdirAll(filepath.Dir(p.onDisk(place)), 0o755))
		p.write(place, data, time.Now())
		p.overwritten, p.unregistered = o.data, data
		if attempt == 0 && p.oneIn(2) {
			p.advance(p.rand.IntN(30))
		}
		err := p.clients[ann].AddReplicas(p.t.Context(), e.name, []client.NewFile{item})
		p.note("ann has written %q to %s (wrong checksum: %t), and gets %v", data, place, wrong, err)
		if err == nil {
			break
		}
		var refusal *client.Error
		if attempt == 3 || !errors.As(err, &refusal) || !slices.Contains([]int{http.StatusPreconditionFailed, http.StatusLocked}, refusal.Status) {
			p.fail("harness", "the replacement of %s fails: %v", o.name, err)
		}
		p.finishMovers()
		p.skip(time.Hour) // the leases of a killed mover end
		if p.listed(o).States[e.name] == "" {
			// A mover has deleted the replica, so the catalogue knows no file at its path.
			p.withdraw(place, data)
			e = p.someHolder(o)
		}
	}
	p.count("replaced", 1)
	p.supersede(o.data, data)
	p.unregistered = ""
	for _, other := range p.homes {
		if place := other.place(scopeOf(ann), o.name); other == e {
			delete(p.outdated, place)
		} else if p.onDisks[place] == o.data {
			p.outdated[place] = time.Now()
		}
	}
	item.Replace, item.IfVersion = false, 0
	o.data, o.told, o.earlier, o.wrong = data, item, o.told, wrong
}

// withdraw removes a file that the application has written but not registered, if it is still at its place.
func (p *pipeline) withdraw(place, data string) {
	if p.scan(); p.onDisks[place] == data {
		p.must(os.Remove(p.onDisk(place)))
		delete(p.onDisks, place)
	}
}

// offerOldContent tries each way to bring the earlier content of a file back. The oracle judges the outcome.
func (p *pipeline) offerOldContent(o *output) {
	if o.earlier.Name == "" {
		return
	}
	e := pick(p.run, p.homes...)
	p.send(ann, "POST /replicas", object{"rse": e.name, "files": []client.NewFile{o.earlier}}, nil)
	if state := p.listed(o).States[e.name]; state == "COPYING" && p.onDisks[e.place(scopeOf(ann), o.name)] != o.data && !o.wrong && p.hasOutdated(o, e) {
		p.send(ann, "PUT /replicas", object{"rse": e.name, "files": []object{{"scope": scopeOf(ann), "name": o.name, "state": "A"}}}, nil)
	}
	for _, entry := range p.listTrash(ann, client.TrashQuery{Scope: scopeOf(ann), Name: o.name}) {
		if entry.Cause == "outdated" {
			p.send(ann, "POST /trash/restore", object{"ids": []uint64{entry.ID}}, nil)
		}
	}
}

// hasOutdated reports whether the trash lists an outdated copy of a file at its path.
func (p *pipeline) hasOutdated(o *output, e *rse) bool {
	return slices.ContainsFunc(p.listTrash(ann, client.TrashQuery{RSEExpression: e.name, Scope: scopeOf(ann), Name: o.name}),
		func(entry client.TrashEntry) bool { return entry.Cause == "outdated" && entry.Path == entry.TrashPath })
}

// checkContent fails the run unless every available replica holds the present content of its file, and a disk has that content.
func (p *pipeline) checkContent() {
	p.observe()
	p.scan()
	for _, o := range p.outputs {
		states := p.listed(o).States
		for _, e := range those(p.homes, func(e *rse) bool { return states[e.name] == "AVAILABLE" }) {
			if there := p.onDisks[e.place(scopeOf(ann), o.name)]; there != o.data {
				p.fail("content", "%s is available at %s with %q instead of %q", o.name, e.name, there, o.data)
			}
		}
		if len(p.copies(o.data)) == 0 {
			p.fail("loss", "the present content %q of %s has no copy outside the trash", o.data, o.name)
		}
	}
}

// finish corrects wrong checksums, and checks that the rules get their copies, and that the earlier content leaves the disks.
func (p *pipeline) finish() {
	p.begin(steps)
	p.note("ENDING")
	p.finishMovers()
	for _, o := range p.outputs {
		if o.wrong {
			p.overwrite(o, p.someHolder(o), false)
		}
	}
	p.settle("copies", func() string {
		for _, o := range p.outputs {
			if states := p.listed(o).States; o.rule != "" && len(those(p.homes, func(e *rse) bool { return states[e.name] == "AVAILABLE" })) < len(p.homes) {
				return fmt.Sprintf("%s has the states %v", o.name, states)
			}
		}
		return ""
	})
	p.checkContent()
	p.playLastPhase()
	p.checkContent()
}
