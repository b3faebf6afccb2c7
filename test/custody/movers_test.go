package custody

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing/synctest"
	"time"

	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// lease is how long movers hold a job.
const lease = 30 * time.Second

// moverActions are in the mix of every seed.
var moverActions = []action{
	{22, func(r *run) { r.startMover(r.someDuties()); r.finishMovers() }},
	{9, func(r *run) { r.startMover(r.someDuties()) }},
	{4, (*run).killMover},
	{6, (*run).endDiskFaults},
	{1, (*run).freezeMover},
	{4, func(r *run) { r.skip(pick(r, 15*time.Minute, 2*time.Hour, 25*time.Hour, 25*time.Hour, 4*day)) }},
}

// scheduler decides which request of the movers passes next.
type scheduler struct {
	movers  []*process
	started int
	// overlooked has the RSEs whose folder or host one of the running movers lacks.
	overlooked []*rse

	waitingMu sync.Mutex
	waiting   []*stop
}

// process is a running mover.
type process struct {
	run    *run
	name   string
	cancel context.CancelFunc
	ended  chan struct{}
	// dead is set when the mover is killed. From then on, none of its requests arrives.
	dead atomic.Bool
	// frozen is the time until which none of its requests passes.
	frozen time.Time
}

// stop is a request that waits before it is sent, or before its response is delivered.
type stop struct {
	mover *process
	what  string
	disk  *disk     // nil for a request to the node
	pass  chan bool // gets false if the request is to fail
	gone  <-chan struct{}
	done  func() // if set, it is called before the response is delivered
}

func (r *run) someDuties() mover.Config {
	cfg := mover.Config{Copy: !r.oneIn(5), Delete: !r.oneIn(6), Greedy: r.oneIn(2), OtherWork: true}
	if r.oneIn(2) {
		cfg.Scrub = time.Second
	}
	if r.oneIn(2) {
		cfg.Quarantined = time.Second
	}
	switch r.rand.IntN(6) {
	case 0, 1:
		r.confine(&cfg, pick(r, r.rses...))
	case 2:
		cfg.Folders = []string{r.base}
	}
	return cfg
}

// confine lets a mover see only the disk of an RSE, through the mount or the server of that RSE.
func (r *run) confine(cfg *mover.Config, e *rse) {
	r.count("mover: sees only its own site", 1)
	cfg.Hosts, cfg.Folders = []string{e.disk.name + ".test"}, []string{}
	switch {
	case e.name == mirrorRSE:
		cfg.Folders = []string{r.onDisk("mirror")}
	case !e.disk.web:
		cfg.Folders = []string{r.onDisk(e.disk.name)}
	}
	if r.oneIn(2) {
		cfg.RSEExpression = expression(those(r.rses, func(other *rse) bool { return other.disk == e.disk }))
	}
}

// startMover starts a mover that ends when it has nothing to do. At most two run at a time.
func (r *run) startMover(cfg mover.Config) {
	if len(r.movers) == 2 {
		r.finishMovers()
	}
	r.wait()
	if len(r.movers) == 0 {
		r.endAlibis()
	}
	r.started++
	ctx, cancel := context.WithCancel(r.t.Context())
	p := &process{run: r, name: fmt.Sprint("mover", r.started), cancel: cancel, ended: make(chan struct{})}
	cfg.Client, cfg.Web = r.newClient(root, p), storage.WebAccess{HTTP: &http.Client{Transport: p}}
	cfg.Once, cfg.Lease, cfg.Parallel, cfg.NoThirdParty = true, lease, pick(r, 1, 1, 3), true
	if cfg.Folders == nil {
		for _, d := range those(r.disks, func(d *disk) bool { return !d.web }) {
			cfg.Folders = append(cfg.Folders, r.onDisk(d.name))
		}
		if r.binds[r.onDisk("mirror")] {
			cfg.Folders = append(cfg.Folders, r.onDisk("mirror"))
		}
	}
	r.overlook(those(r.homes, func(e *rse) bool { return !r.isGiven(&cfg, e) })...)
	level := slog.LevelWarn
	if *logFlag {
		level = slog.LevelDebug
	}
	cfg.Logger = slog.New(slog.NewTextHandler(p, &slog.HandlerOptions{Level: level}))
	m, err := mover.New(cfg)
	r.must(err)
	r.note("%s starts: copy=%t delete=%t greedy=%t scrub=%t quarantined=%t folders=%s hosts=%s rses=%s",
		p.name, cfg.Copy, cfg.Delete, cfg.Greedy, cfg.Scrub > 0, cfg.Quarantined > 0, cfg.Folders, cfg.Hosts, cfg.RSEExpression)
	r.movers = append(r.movers, p)
	r.moversMayRead()
	if cfg.Scrub > 0 {
		r.beginScrub()
	}
	go func() {
		defer close(p.ended)
		err := m.Run(ctx)
		done := m.Progress()
		r.note("%s ends: %d copied, %d deleted, %d failed, error %v", p.name, done.Copied, done.Deleted, done.Failed, err)
		r.count("mover: copied", int(done.Copied))
		r.count("mover: deleted", int(done.Deleted))
		r.count("mover: failed", int(done.Failed))
		r.count("mover: declared damaged", int(done.Damaged))
	}()
	r.observe()
}

// isGiven reports whether a mover has the folder of an RSE, or may use its server.
func (r *run) isGiven(cfg *mover.Config, e *rse) bool {
	if e.disk.web {
		return len(cfg.Hosts) == 0 || slices.Contains(cfg.Hosts, e.disk.name+".test")
	}
	return slices.ContainsFunc(cfg.Folders, func(folder string) bool { return strings.HasPrefix(e.url, "file://localhost"+folder+"/") })
}

// Write adds a line of the mover's log to the history.
func (p *process) Write(line []byte) (int, error) {
	if _, text, _ := strings.Cut(strings.TrimSpace(string(line)), " msg="); !p.dead.Load() {
		p.run.note("    %s: %.400s", p.name, p.run.short(text))
	}
	return len(line), nil
}

// next takes one of the waiting requests, or returns nil if none may pass.
func (r *run) next() *stop {
	r.waitingMu.Lock()
	defer r.waitingMu.Unlock()
	r.waiting = those(r.waiting, func(s *stop) bool { return !isClosed(s.gone) })
	ready := those(r.waiting, func(s *stop) bool { return s.mover.dead.Load() || !time.Now().Before(s.mover.frozen) })
	slices.SortFunc(ready, func(a, b *stop) int {
		return cmp.Or(cmp.Compare(a.mover.name, b.mover.name), cmp.Compare(a.what, b.what))
	})
	s := pick(r, ready...)
	r.waiting = those(r.waiting, func(other *stop) bool { return other != s })
	return s
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// advance lets up to n requests pass, one at a time.
func (r *run) advance(n int) {
	time.Sleep(time.Millisecond) // else a copy would be no younger than the rule that has asked for it
	for ; n > 0 && len(r.movers) > 0; n-- {
		synctest.Wait()
		if s := r.next(); s == nil {
			time.Sleep(time.Second)
		} else {
			passes := s.disk == nil || s.disk.failing == 0 || !r.oneIn(s.disk.failing)
			if *logFlag {
				r.note("    %s: %.900s (passes: %t)", s.mover.name, r.short(s.what), passes)
			}
			if s.done != nil {
				s.done()
			}
			r.dropCache()
			s.pass <- passes
		}
		synctest.Wait()
		if *logFlag || n == 1 || slices.ContainsFunc(r.movers, func(p *process) bool { return isClosed(p.ended) }) { // a loss lasts
			r.observe()
		}
	}
}

// observe waits until all movers wait, and then checks the disks.
func (r *run) observe() {
	synctest.Wait()
	if len(r.movers) > 0 && slices.ContainsFunc(r.disks, (*disk).keeps) {
		r.scan() // the next step may end the other copy
	}
	r.checkCustody()
	running := those(r.movers, func(p *process) bool { return !isClosed(p.ended) })
	if len(running) == len(r.movers) {
		return
	}
	r.scan()
	r.moversMayRead()
	if r.movers = running; len(running) == 0 {
		r.endAlibis()
		r.checkTrashed()
	}
}

// finishMovers runs the movers until they have nothing to do.
func (r *run) finishMovers() {
	if r.advance(20_000); len(r.movers) > 0 {
		r.fail("harness", "%s does not end", r.movers[0].name)
	}
}

// runFullMover runs a mover that copies, and deletes all that it may.
func (r *run) runFullMover() {
	r.startMover(mover.Config{Copy: true, Delete: true, Greedy: true})
	r.finishMovers()
}

// killMover ends a mover in the middle of its work. It reports nothing, and its requests fail.
func (r *run) killMover() {
	if len(r.movers) == 0 {
		r.startMover(r.someDuties())
	}
	r.advance(r.rand.IntN(20))
	if p := pick(r, r.movers...); p != nil {
		r.note("%s is killed", p.name)
		r.count("mover: killed", 1)
		r.killed = true
		p.dead.Store(true)
		p.cancel()
	}
}

// freezeMover holds the requests of a mover for longer than its leases last, while another mover starts.
func (r *run) freezeMover() {
	if len(r.movers) == 0 {
		r.startMover(r.someDuties())
	}
	r.advance(r.rand.IntN(20))
	if p := pick(r, r.movers...); p != nil {
		r.note("%s freezes for longer than its leases last", p.name)
		r.count("mover: frozen", 1)
		p.frozen = time.Now().Add(lease + 10*time.Second)
		time.Sleep(lease)
		r.observe()
		r.startMover(r.someDuties())
	}
}

// stopMovers ends all movers without a look at the disks.
func (r *run) stopMovers() {
	for _, p := range r.movers {
		p.dead.Store(true)
		p.cancel()
	}
	synctest.Wait()
	for s := r.next(); s != nil; s = r.next() {
		s.pass <- false
	}
	for _, p := range r.movers {
		<-p.ended
	}
}
