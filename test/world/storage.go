package world

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// keptScope is that of the files that rules keep.
const keptScope = "kept"

// sites are the RSEs whose storages the world has too.
var sites = [...]string{"SITE1", "SITE2", "SITE3"}

// storedFile is a file at an RSE.
type storedFile struct{ rse, name string }

// storages are the files that the sites really have, and who may write them.
type storages struct {
	mu    sync.Mutex
	files map[storedFile]bool
	// needed are the names of files that a rule surely keeps.
	needed map[string]bool
	// leased says until when a mover has a job to itself, by its own reckoning.
	leased map[job]time.Time
}

// job is a copy or a deletion of a file at an RSE.
type job struct {
	work string
	storedFile
}

func newStorages() *storages {
	return &storages{files: map[storedFile]bool{}, needed: map[string]bool{}, leased: map[job]time.Time{}}
}

func (s *storages) has(at storedFile) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.files[at]
}

func (s *storages) set(at storedFile, there bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.files[at] = there; !there {
		delete(s.files, at)
	}
}

func (s *storages) need(files []client.DIDName, needed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, f := range files {
		s.needed[f.Name] = needed
	}
}

// lost reports whether no site has a file that a rule keeps.
func (s *storages) lost(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.needed[name] && !slices.ContainsFunc(sites[:], func(site string) bool { return s.files[storedFile{site, name}] })
}

// lease notes that a mover has a job, and returns false if another one has it still.
func (s *storages) lease(j job, until time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Now().Before(s.leased[j]) {
		return false
	}
	s.leased[j] = until
	return true
}

func (s *storages) release(j job) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.leased, j)
}

// leaseSeconds is how long a mover has for its jobs.
const leaseSeconds = 10

// workTime is the most that a mover needs for a job. Another mover that asks meanwhile must get other jobs.
const workTime = 400 * time.Millisecond

// mover copies and deletes files as the catalogue asks it to.
type mover struct {
	*client.Client
	world *world
	rand  *rand.Rand
}

// run works until stop is closed.
func (m *mover) run(stop <-chan struct{}) {
	for pass(stop, 500*time.Millisecond) {
		m.copy()
		m.delete()
	}
}

func (m *mover) copy() {
	ctx, cancel := deadline(leaseSeconds * time.Second)
	defer cancel()
	until := time.Now().Add(leaseSeconds * time.Second)
	jobs, err := m.LeaseCopies(ctx, client.Lease{Limit: 5, Seconds: leaseSeconds})
	if err != nil {
		m.world.expectNoRefusal(err)
		return
	}
	var reports []client.JobReport
	for _, j := range jobs {
		at := storedFile{j.RSE, j.Name}
		if !m.begin(ctx, job{"copy", at}, until) {
			break
		}
		report := client.JobReport{Job: j.Job, Outcome: client.JobFailed, Reason: "no source", Cause: client.CauseNoSource}
		for _, source := range j.Sources {
			if m.world.storages.has(storedFile{source.RSE, j.Name}) {
				m.world.storages.set(at, true)
				report = client.JobReport{Job: j.Job, Outcome: client.JobDone, Source: source.RSE}
				break
			}
		}
		reports = append(reports, report)
	}
	m.report("copy", reports, m.ReportCopies)
}

func (m *mover) delete() {
	ctx, cancel := deadline(leaseSeconds * time.Second)
	defer cancel()
	until := time.Now().Add(leaseSeconds * time.Second)
	jobs, err := m.LeaseDeletions(ctx, client.Lease{Limit: 5, Seconds: leaseSeconds, KeepsLastCopies: true})
	if err != nil {
		m.world.expectNoRefusal(err)
		return
	}
	var reports []client.JobReport
	for _, j := range jobs {
		at := storedFile{j.RSE, j.Name}
		if !m.begin(ctx, job{"deletion", at}, until) {
			break
		}
		if m.world.storages.set(at, false); m.world.storages.lost(j.Name) {
			m.world.fail("copies", "the last copy of %s, which a rule keeps, is deleted at %s", j.Name, j.RSE)
		}
		reports = append(reports, client.JobReport{Job: j.Job, Outcome: client.JobDone})
	}
	m.report("deletion", reports, m.ReportDeletions)
}

// begin begins a job and takes the time that it needs. It returns false once the lease is over.
func (m *mover) begin(ctx context.Context, j job, until time.Time) bool {
	if ctx.Err() != nil {
		return false
	}
	if !m.world.storages.lease(j, until) && !m.world.plan.clocks { // a jump of log time ends leases early
		m.world.fail("leases", "two movers have the same %s of %s at %s", j.work, j.name, j.rse)
	}
	return sleep(ctx, upTo(m.rand, workTime)) == nil
}

// report says what became of jobs, which others may have from then on.
func (m *mover) report(work string, reports []client.JobReport, send func(context.Context, []client.JobReport) error) {
	if len(reports) == 0 {
		return
	}
	for _, r := range reports {
		m.world.storages.release(job{work, storedFile{r.RSE, r.Name}})
	}
	ctx, cancel := deadline(20 * time.Second)
	defer cancel()
	m.world.expectNoRefusal(send(ctx, reports)) // a lost report is made good when the lease ends
}

func deadline(d time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.Background(), d)
}
