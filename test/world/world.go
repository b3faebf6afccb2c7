package world

import (
	"context"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// world is one simulated cluster with its users.
type world struct {
	seed    uint64
	rand    *rand.Rand // of the faults
	log     *slog.Logger
	dir     string
	network *network
	members []*member
	users   []*user
	// witnesses read at one node each, the one with the same index.
	witnesses []*user
	keeper    *keeper
	movers    []*mover
	// newest is the highest index in an answer that a client has read.
	newest   atomic.Uint64
	rushing  atomic.Bool // a fault is about to begin
	storages *storages
	history  history

	mu    sync.Mutex
	found []string // what checks have found
}

const (
	memberCount = 3
	userCount   = 4
	moverCount  = 2
	faultTime   = 25 * time.Second // in which faults begin
	// recoveryTime is how long the cluster may take after the last fault until it accepts writes at each node.
	recoveryTime = 10 * time.Second
)

// run lives through one seed and returns what its checks have found. It must be called in a bubble of synctest, and leaves
// goroutines there.
func run(seed uint64, dir string, log *slog.Logger) []string {
	time.Sleep(time.Until(time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC))) // the clock of a bubble starts in 2000
	w := &world{seed: seed, log: log, dir: dir, storages: newStorages()}
	w.rand = w.random(0)
	w.network = newNetwork(w.random(1))
	if !w.form() {
		return w.found
	}
	stop := make(chan struct{})
	var working sync.WaitGroup
	for _, u := range w.users {
		working.Go(func() { u.run(stop) })
	}
	for i, u := range w.witnesses {
		working.Go(func() { u.witness(w.members[i], stop) })
	}
	working.Go(func() { w.keeper.run(stop) })
	stopMovers := make(chan struct{})
	var moving sync.WaitGroup
	for _, m := range w.movers {
		moving.Go(func() { m.run(stopMovers) })
	}
	w.disturb()
	w.repair()
	w.recover()
	close(stop)
	working.Wait()
	w.keeper.await()
	close(stopMovers)
	moving.Wait()
	w.check()
	return w.found
}

// random returns a source of random numbers of the seed's own. Each part of the world has one, so that what one part
// does changes no choice of another.
func (w *world) random(part uint64) *rand.Rand { return rand.New(rand.NewPCG(w.seed, part)) }

// folder returns a folder for a start of a node.
func (w *world) folder(name string, start int) string {
	return filepath.Join(w.dir, fmt.Sprintf("%s.%d", name, start))
}

// see notes an index that a client has seen.
func (w *world) see(index uint64) {
	for {
		newest := w.newest.Load()
		if index <= newest || w.newest.CompareAndSwap(newest, index) {
			return
		}
	}
}

// fail notes that a check has failed.
func (w *world) fail(check, format string, args ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	text := check + ": " + fmt.Sprintf(format, args...)
	w.log.Error("CHECK FAILED", "what", text)
	if len(w.found) < 20 {
		w.found = append(w.found, text)
	}
}

// form starts the cluster and makes what the users need.
func (w *world) form() bool {
	for i := range memberCount {
		m := &member{world: w, name: fmt.Sprintf("n%d", i+1), address: netip.AddrFrom4([4]byte{127, 0, 0, byte(i + 1)})}
		m.dir = w.folder(m.name, 1)
		var err error
		if m.state, err = newState(m.dir); err != nil {
			w.fail("harness", "%v", err)
			return false
		}
		w.members = append(w.members, m)
	}
	for _, m := range w.members {
		m.start()
	}
	if len(w.found) > 0 {
		return false
	}
	for i := range userCount + memberCount {
		name := fmt.Sprintf("u%d", i+1)
		h := w.network.start(name, netip.AddrFrom4([4]byte{127, 0, 1, byte(i + 1)}))
		u := &user{session: newSession(w, h), number: i, name: name, rand: w.random(uint64(100 + i))}
		if i < userCount {
			w.users = append(w.users, u)
		} else {
			w.witnesses = append(w.witnesses, u)
		}
	}
	first := w.users[0]
	if !w.within(time.Minute, func() bool { return first.logIn(w.members[0]) == nil }) {
		w.fail("forming", "no node lets a user in after a minute")
		return false
	}
	steps := []request{{method: http.MethodPost, path: "/accounts/root/scopes/" + scope}}
	for _, rse := range rses {
		steps = append(steps, request{method: http.MethodPost, path: "/rses/" + rse, body: map[string]any{"deterministic": true}})
	}
	for i := range registerCount {
		steps = append(steps, request{method: http.MethodPost, path: registerPath(i), body: map[string]any{"type": "DATASET"}})
	}
	for _, u := range w.users {
		u.token = first.token
		steps = append(steps, request{method: http.MethodPost, path: "/dids/" + scope + "/" + u.name + ".set", body: map[string]any{"type": "DATASET"}})
	}
	for _, step := range steps {
		if a, err := first.send(w.members[0], step); outcomeOf(a, err) != done {
			w.fail("forming", "%s %s: %v %v", step.method, step.path, a, err)
			return false
		}
	}
	for _, u := range w.witnesses {
		u.token = first.token
	}
	if err := w.employ(first.token); err != nil {
		w.fail("forming", "%v", err)
		return false
	}
	if !w.recover() {
		w.compareDigests() // nodes that differ may refuse each other's tokens
		return false
	}
	return true
}

// employ makes the keeper and the movers.
func (w *world) employ(token string) error {
	join := func(i int) (*client.Client, error) {
		h := w.network.start(fmt.Sprint("program", i), netip.AddrFrom4([4]byte{127, 0, 3, byte(i + 1)}))
		var urls []string
		for _, m := range w.members {
			urls = append(urls, "http://"+m.httpAddress())
		}
		return client.New(client.Config{URLs: urls, Token: token, Transport: h.web()})
	}
	for i := range moverCount {
		c, err := join(i)
		if err != nil {
			return err
		}
		w.movers = append(w.movers, &mover{Client: c, world: w, rand: w.random(uint64(10 + i))})
	}
	c, err := join(moverCount)
	if err != nil {
		return err
	}
	w.keeper = &keeper{Client: c, world: w, rand: w.random(2)}
	ctx, cancel := deadline(time.Minute)
	defer cancel()
	return w.keeper.prepare(ctx)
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

// recover checks that each node accepts writes soon.
func (w *world) recover() bool {
	s := newSession(w, w.network.start("operator", netip.AddrFrom4([4]byte{127, 0, 2, 1})))
	s.token = w.users[0].token
	return w.acceptWrites(s, w.members, "the last fault has ended")
}

// acceptWrites checks that each of some nodes accepts writes within recoveryTime after an event, which has just happened.
func (w *world) acceptWrites(s *session, members []*member, event string) bool {
	began := time.Now()
	for _, m := range members {
		n := 0
		accepts := func() bool {
			n++
			path := fmt.Sprintf("/accounts/root/attr/%s-%d-%d", m.name, began.UnixMilli(), n)
			ctx, cancel := context.WithTimeout(context.Background(), time.Second)
			defer cancel()
			a, err := s.sendWithin(ctx, m, request{method: http.MethodPost, path: path, body: map[string]any{"value": "x"}})
			return outcomeOf(a, err) == done
		}
		if !w.within(time.Until(began.Add(recoveryTime)), accepts) {
			w.fail("progress", "%s accepts no writes %s after %s", m.name, recoveryTime, event)
			return false
		}
	}
	w.log.Info("the nodes accept writes", "after", time.Since(began))
	return true
}
