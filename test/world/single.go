package world

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"
)

// A single run has one server and one user. One event follows the other, and the user writes and checks after each.
//
// The time of synctest stands for the monotonic clock, which stops while a host sleeps or is off. The true time is
// ahead of it by all sleeps and stops.

const (
	day = 24 * time.Hour
	// singleExpiryInterval is short, so that a dataset that expires too early is gone by the next check.
	singleExpiryInterval = time.Second
)

// single is the state of a single run.
type single struct {
	*world
	server *member
	absent time.Duration // the sum of all sleeps and stops
	// unseen is the length of the absences that the server may not have followed yet.
	unseen   time.Duration
	datasets map[string]dataset // the acknowledged ones, by name
	written  int
}

// dataset is an acknowledged write.
type dataset struct {
	index   uint64
	expires time.Time // by the true time
}

// singleEvents are all kinds of events. A run has each of them eventRounds times.
var singleEvents = []struct {
	name string
	run  func(*single)
}{
	{"sleep", func(s *single) { s.skip(upTo(s.rand, time.Hour)) }},
	{"long sleep", func(s *single) { s.skip(s.anyAbsence()) }},
	{"stop", func(s *single) { s.server.stop(); s.skip(s.anyAbsence()) }},
	{"power cut", func(s *single) { s.server.crash(unplugged, 0); s.skip(s.anyAbsence()) }},
	{"wrong clock", (*single).mislead},
	{"full disk", (*single).fillLogDisk},
	{"failed sync of the log", (*single).failLog},
	{"failed sync of the state", (*single).failStateSync},
	{"flipped bit", (*single).flipUsedBit},
	{"flipped bit", (*single).flipUsedBit},
	{"flipped unused bit", (*single).flipUnusedBit},
}

const eventRounds = 2

func (w *world) liveAlone() {
	m := w.newMachine(0)
	w.machines = []*member{m} // and no members, because the server has no cluster to rejoin
	w.place()
	w.operator = operator{w.newSession("operator")}
	s := &single{world: w, server: m, datasets: map[string]dataset{}}
	s.serve()
	if a, err := s.operator.send(m, post("/accounts/root/scopes/"+scope, nil)); outcomeOf(a, err) != done {
		w.abort("forming", "no scope: %v %v", a, err)
	}
	m.stop() // so that the state has a beginning without the log
	s.work("the first start")
	for range eventRounds {
		for _, i := range w.rand.Perm(len(singleEvents)) {
			w.log.Info("FAULT", "what", singleEvents[i].name)
			singleEvents[i].run(s)
			s.work(singleEvents[i].name)
		}
	}
	s.skip(2 * year)
	s.work("the last sleep")
	for name, d := range s.datasets {
		if d.expires.Before(s.now()) && !w.within(time.Minute, func() bool { return s.read(name).status == http.StatusNotFound }) {
			w.abort("progress", "%s does not expire", name)
		}
	}
}

// now returns the true time.
func (s *single) now() time.Time { return time.Now().Add(s.absent) }

// anyAbsence returns the length of a sleep or a stop: more than 7 days in every other case.
func (s *single) anyAbsence() time.Duration {
	return []time.Duration{upTo(s.rand, 6*day), 6*day + 23*time.Hour, 8*day + upTo(s.rand, 30*day), 400 * day}[s.rand.IntN(4)]
}

// skip lets true time pass, which only the wall clock of the server notices.
func (s *single) skip(d time.Duration) {
	s.absent, s.unseen = s.absent+d, s.unseen+d
	s.server.setClock(s.absent)
}

// mislead gives the server a clock that it can know to be wrong, and tries to write meanwhile.
func (s *single) mislead() {
	s.server.setClock(s.absent + []time.Duration{8 * day, year, -time.Hour, -year}[s.rand.IntN(4)])
	if s.rand.IntN(2) == 0 {
		s.server.stop()
	}
	s.serve()
	for range 3 {
		s.write()
		time.Sleep(2 * singleExpiryInterval)
	}
	s.server.setClock(s.absent)
}

// serve starts the server if it is down, recovers it if it reports damage, and logs in.
func (s *single) serve() {
	m := s.server
	if !s.within(time.Minute, func() bool {
		if m.boot != nil && m.node.Err() != nil {
			cause := m.node.Err()
			if m.crash(killed, 100); m.knowsDamage(cause) {
				s.recoverServer()
			}
		}
		if m.boot == nil {
			if m.start(); m.boot == nil {
				s.recoverServer()
			}
			return false
		}
		return s.operator.logIn(m) == nil && outcomeOf(s.operator.ask(m, request{method: http.MethodGet, path: "/readyz"})) == done
	}) {
		s.abort("progress", "the server is not ready, or lets no user in")
	}
}

// work writes some datasets after an event, and checks all that were acknowledged. The clock is right.
func (s *single) work(event string) {
	s.serve()
	for acknowledged, tries := 0, 0; acknowledged < 3; tries++ {
		switch a := s.write(); {
		case a != nil && a.status == http.StatusCreated:
			acknowledged, s.unseen = acknowledged+1, 0
		case tries > 10:
			s.abort("progress", "the server accepts no writes after the event '%s': %s", event, a)
		case a != nil && strings.Contains(string(a.body), "confirm-time"):
			if s.unseen <= 7*day {
				s.fail("clocks", "after the event '%s' and an absence of %s, the server answers %s", event, s.unseen, a)
			}
			_, _ = s.operator.send(s.server, request{method: http.MethodPut, path: "/cluster/time", body: map[string]any{"time": s.now()}})
		default:
			time.Sleep(time.Second)
			s.serve()
		}
	}
	time.Sleep(2 * singleExpiryInterval)
	for _, name := range slices.Sorted(maps.Keys(s.datasets)) {
		if s.now().Add(time.Minute).After(s.datasets[name].expires) {
			continue
		}
		// A recovery during the read may have reported the loss.
		if a := s.read(name); a.status != http.StatusOK && s.datasets[name] != (dataset{}) {
			s.abort("kept", "%s is lost or has expired early after the event '%s': %s", name, event, a)
		}
	}
}

// write adds a dataset with a lifetime. If the write is acknowledged, it checks the date. It returns nil without an answer.
func (s *single) write() *answer {
	s.written++
	name, sent := fmt.Sprint("set", s.written), s.now()
	lifetime := []time.Duration{time.Hour, 14 * day, 200 * day, 100 * year}[s.rand.IntN(4)]
	a, err := s.operator.send(s.server, post("/dids/"+scope+"/"+name, map[string]any{"type": "DATASET", "lifetime": int(lifetime.Seconds())}))
	if outcomeOf(a, err) != done {
		return a
	}
	answered := s.now()
	s.datasets[name] = dataset{a.index(), sent.Add(lifetime)}
	var meta struct {
		Created string `json:"created_at"`
	}
	if found := s.read(name); found.status == http.StatusOK {
		s.must(json.Unmarshal(found.body, &meta))
		dated, err := time.Parse(time.RFC1123, meta.Created)
		s.must(err)
		if dated.Before(sent.Add(-time.Second)) || dated.After(answered) {
			s.fail("log time", "%s was written at %s, and is dated %s", name, sent.UTC(), dated)
		}
	}
	return a
}

// read returns the metadata of a dataset, or the response that it does not exist.
func (s *single) read(name string) (a *answer) {
	for range 10 {
		a, _ = s.operator.send(s.server, request{method: http.MethodGet, path: "/dids/" + scope + "/" + name + "/meta"})
		if a != nil && (a.status == http.StatusOK || a.status == http.StatusNotFound) {
			return a
		}
		s.serve()
	}
	s.abort("progress", "the server does not answer a read: %s", a)
	return nil
}
