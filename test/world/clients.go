package world

import (
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/netip"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/mutation"
)

// clients are all who use the cluster.
type clients struct {
	operator operator
	users    []*user
	// witnesses read at one machine each, the one with the same index.
	witnesses []*user
	keeper    *keeper
	movers    []*mover
	follower  *follower
	archivist *archivist // nil unless the plan has backups
	hostile   *hostile   // nil unless the plan has one
	hosts     byte       // how many they have
}

// newHost starts the machine of a client.
func (w *world) newHost(name string) *host {
	w.hosts++
	return w.network.start(name, netip.AddrFrom4([4]byte{127, 0, 1, w.hosts}))
}

// newSession returns a session on a machine of its own, with the operator's token if there is one yet.
func (w *world) newSession(name string) *session {
	h := w.newHost(name)
	s := &session{world: w, host: h, http: &http.Client{Transport: h.web()}}
	if w.operator.session != nil {
		s.token = w.operator.token
	}
	return s
}

// newClient returns the Go client on a machine of its own.
func (w *world) newClient(name string) *client.Client {
	var urls []string
	for _, m := range w.machines {
		urls = append(urls, "http://"+m.httpAddress())
	}
	c, err := client.New(client.Config{URLs: urls, Token: w.operator.token, Transport: w.newHost(name).web()})
	w.must(err)
	return c
}

// makeClients makes the clients of the plan, and what they need in the catalogue.
func (w *world) makeClients() {
	for i := range userCount + len(w.machines) {
		name := fmt.Sprint("u", i+1)
		u := &user{session: w.newSession(name), number: i, name: name, rand: w.random(uint64(100 + i))}
		if i < userCount {
			w.users = append(w.users, u)
		} else {
			w.witnesses = append(w.witnesses, u)
		}
	}
	for i := range moverCount {
		w.movers = append(w.movers, &mover{Client: w.newClient(fmt.Sprint("mover", i)), world: w, rand: w.random(uint64(10 + i))})
	}
	w.keeper = &keeper{Client: w.newClient("keeper"), world: w, rand: w.random(2)}
	w.follower = &follower{session: w.newSession("follower"), rand: w.random(20)}
	if w.plan.backups {
		w.archivist = &archivist{session: w.newSession("archivist"), rand: w.random(21)}
	}
	if w.plan.hostile {
		source, err := mutation.NewSource(w.seed)
		w.must(err)
		w.hostile = &hostile{session: w.newSession("hostile"), rand: w.random(22), source: source}
		w.hostile.token = ""
		w.setUp(hostileSetup())
	}
	w.setUp(usersSetup(w.users))
	if w.plan.field != nil {
		return
	}
	ctx, cancel := deadline(time.Minute)
	defer cancel()
	if err := w.keeper.prepare(ctx); err != nil {
		w.abort("forming", "%v", err)
	}
}

// setUp sends requests as root, before the faults begin.
func (w *world) setUp(requests []request) {
	for _, r := range requests {
		if a, err := w.operator.send(w.members[0], r); outcomeOf(a, err) != done {
			w.abort("forming", "%s %s: %v %v", r.method, r.path, a, err)
		}
	}
}

// startClients starts all clients but the movers.
func (w *world) startClients() (stop func()) {
	work := []func(<-chan struct{}){w.follower.run}
	if w.plan.field == nil {
		work = append(work, w.keeper.run)
	}
	for _, u := range w.users {
		work = append(work, u.run)
	}
	for i, u := range w.witnesses {
		work = append(work, func(stop <-chan struct{}) { u.witness(w.machines[i], stop) })
	}
	if w.archivist != nil {
		work = append(work, w.archivist.run)
	}
	if w.hostile != nil {
		work = append(work, w.hostile.run)
	}
	return startAll(work)
}

func (w *world) startMovers() (stop func()) {
	var work []func(<-chan struct{})
	for _, m := range w.movers {
		work = append(work, m.run)
	}
	return startAll(work)
}

// startAll runs each function in a goroutine. stop closes their channel and waits for them.
func startAll(work []func(stop <-chan struct{})) (stop func()) {
	stopping := make(chan struct{})
	var working sync.WaitGroup
	for _, run := range work {
		working.Go(func() { run(stopping) })
	}
	return func() {
		close(stopping)
		working.Wait()
	}
}

// pass lets some time pass. It returns false as soon as stop is closed.
func pass(stop <-chan struct{}, d time.Duration) bool {
	select {
	case <-stop:
		return false
	case <-time.After(d):
		return true
	}
}

// upTo returns a random time below most.
func upTo(r *rand.Rand, most time.Duration) time.Duration {
	return time.Duration(r.Int64N(int64(most)))
}
