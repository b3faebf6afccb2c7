package world

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// world is one simulated cluster with its users.
type world struct {
	seed    uint64
	plan    plan
	rand    *rand.Rand // of the faults
	log     *slog.Logger
	dir     string
	dirs    int // how many folders it has had
	network *network
	// machines are all that have a node at some time. Clients read the list, so it never changes.
	machines []*member
	// members are the machines whose nodes belong to the cluster now.
	members []*member
	clients
	// newest is the highest index in an answer that a client has read.
	newest  atomic.Uint64
	rushing atomic.Bool // a fault is about to begin
	resting atomic.Bool // users send nothing
	// syncTime is how long a sync of Raft's store takes on all disks, beyond that of a good disk, in nanoseconds.
	syncTime  atomic.Int64
	keyFile   string // "" without a cluster key
	addresses byte   // how many the cluster ports have had
	storages  *storages
	history   history
	leaders   sync.Map // names by term

	mu    sync.Mutex
	found []string // what checks have found
}

const (
	memberCount = 3
	userCount   = 4
	moverCount  = 2
	faultTime   = 20 * time.Second // in which faults begin
	// recoveryTime is how long the cluster may take after the last fault until it accepts writes at each node.
	recoveryTime = 10 * time.Second
)

// run lives through one seed and returns what its checks have found. It must be called in a bubble of synctest, and leaves
// goroutines there.
func run(seed uint64, p plan, dir string, log *slog.Logger) []string {
	time.Sleep(time.Until(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))) // the clock of a bubble starts in 2000
	w := &world{seed: seed, plan: p, log: log, dir: dir, storages: newStorages()}
	log.Info("PLAN", "plan", fmt.Sprintf("%+v", w.plan), "field", fmt.Sprintf("%+v", w.plan.field))
	w.rand = w.random(0)
	w.network = newNetwork(w.random(1))
	var living sync.WaitGroup
	living.Go(w.live) // abort ends this goroutine
	living.Wait()
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.found
}

func (w *world) live() {
	if w.plan.single {
		w.liveAlone()
		return
	}
	w.form()
	if w.plan.hidden != nil {
		w.checkSpare()
		return
	}
	if w.plan.field != nil {
		w.liveInField()
		return
	}
	stopClients, stopMovers := w.startClients(), w.startMovers()
	w.disturb()
	w.acceptWrites(w.members, "the last step")
	stopClients()
	w.keeper.await()
	stopMovers()
	if w.plan.quiet {
		w.returnQuietly()
	}
	w.check()
}

// random returns a source of random numbers of the seed's own. Each part of the world has one, so that what one part
// does changes no choice of another.
func (w *world) random(part uint64) *rand.Rand { return rand.New(rand.NewPCG(w.seed, part)) }

// see notes an index that a client has seen.
func (w *world) see(index uint64) {
	for {
		newest := w.newest.Load()
		if index <= newest || w.newest.CompareAndSwap(newest, index) {
			return
		}
	}
}

const checkFailed = "CHECK FAILED"

// fail notes that a check has failed.
func (w *world) fail(check, format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	text := check + ": " + fmt.Sprintf(format, args...)
	w.log.Error(checkFailed, "what", text)
	if len(w.found) < 20 {
		w.found = append(w.found, text)
	}
}

// abort notes that a check has failed, and ends the run. Only the goroutine that makes the faults may call it.
func (w *world) abort(check, format string, args ...any) {
	w.fail(check, format, args...)
	runtime.Goexit()
}

// must ends the run if the simulation itself has failed.
func (w *world) must(err error) {
	if err != nil {
		w.abort("harness", "%v", err)
	}
}

// form starts the cluster and makes what the clients need.
func (w *world) form() {
	count := w.plan.voters()
	if w.plan.newcomer || w.plan.field != nil {
		count++
	}
	for i := range count {
		w.machines = append(w.machines, w.newMachine(i))
	}
	w.place()
	w.members = slices.Clone(w.machines[:w.plan.voters()])
	for _, m := range w.members {
		m.start()
	}
	w.operator = operator{w.newSession("operator")}
	if !w.within(time.Minute+w.slack(), func() bool { return w.operator.logIn(w.members[0]) == nil }) {
		w.abort("forming", "no node lets a user in after %s", time.Minute+w.slack())
	}
	if w.plan.field != nil && !w.acceptWrites(w.members, "the first login") {
		runtime.Goexit()
	}
	w.makeClients()
	if !w.acceptWrites(w.members, "the cluster has formed") {
		w.compareDigests() // nodes that differ may refuse each other's tokens
		runtime.Goexit()
	}
}

// newMachine returns the machine with a number, from 0. It has an empty disk.
func (w *world) newMachine(i int) *member {
	address := netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)})
	return &member{world: w, name: fmt.Sprint("n", i+1), address: address, folder: w.emptyFolder(), isOld: w.plan.upgrade}
}

// within asks until the answer is yes, and returns whether that came in time.
func (w *world) within(most time.Duration, is func() bool) bool {
	ctx, cancel := context.WithTimeout(context.Background(), most)
	defer cancel()
	for !is() {
		if sleep(ctx, 50*time.Millisecond) != nil {
			return false
		}
	}
	return true
}

// acceptWrites checks that each of some nodes accepts writes within w.bound() after an event, which has just happened.
func (w *world) acceptWrites(members []*member, event string) bool {
	began, bound := time.Now(), w.bound()
	for _, m := range members {
		n := 0
		accepts := func() bool {
			n++
			path := fmt.Sprintf("/accounts/root/attr/%s-%d-%d", m.name, began.UnixMilli(), n)
			return outcomeOf(w.operator.ask(m, post(path, map[string]any{"value": "x"}))) == done
		}
		if !w.supervise(time.Until(began.Add(bound)), accepts) {
			w.fail("progress", "%s accepts no writes %s after %s", m.name, bound, event)
			return false
		}
	}
	w.log.Info("the nodes accept writes", "after", time.Since(began))
	return true
}
