package world

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/client"
)

// event is what checks compare of a change.
type event struct {
	revision, index   uint64
	time              int64 // in microseconds
	kind, scope, name string
}

// storedFeed returns the events that a state has.
func storedFeed(v kv.View) (feed []event, err error) {
	for e, err := range changes.After(v, 0) {
		if err != nil {
			return nil, err
		}
		feed = append(feed, event{e.Revision, e.Index, e.Time, e.Kind.String(), e.Scope, e.Name})
	}
	return feed, nil
}

// compareFeed checks that got is the beginning of a feed, and has all its events up to a log index.
func compareFeed(feed, got []event, through uint64) error {
	for i, e := range got {
		if i == len(feed) {
			return fmt.Errorf("it has %+v after the cluster's last event", e)
		}
		if e != feed[i] {
			return fmt.Errorf("its event %d is %+v, and the cluster's is %+v", i, e, feed[i])
		}
		if i > 0 && e.time < got[i-1].time {
			return fmt.Errorf("time goes back from %+v to %+v", got[i-1], e)
		}
	}
	if len(got) < len(feed) && feed[len(got)].index <= through {
		return fmt.Errorf("it lacks %+v", feed[len(got)])
	}
	return nil
}

// follower reads the change feed at one node after the other. It does not use the Go client, which
// would hide an event that a node sends twice.
type follower struct {
	*session
	rand    *rand.Rand
	since   uint64
	seen    []event
	through uint64 // the log index up to which it must have seen everything
}

// run follows the feed until stop is closed.
func (f *follower) run(stop <-chan struct{}) {
	for pass(stop, f.world.stretch(100*time.Millisecond)) {
		f.read(f.world.anyMachine(f.rand), upTo(f.rand, 4*time.Second), "heartbeat=1s")
	}
}

// catchUp reads what is left.
func (f *follower) catchUp() {
	f.through = f.world.newest.Load()
	if !f.world.supervise(time.Minute, func() bool {
		return f.read(f.world.anyMember(), requestTime, "follow=false")
	}) {
		f.world.fail("follower", "no node sends the feed to its end")
	}
}

// read reads from one connection for some time. It reports whether the feed has ended with a heartbeat.
func (f *follower) read(m *member, most time.Duration, query string) bool {
	ctx, cancel := deadline(most)
	defer cancel()
	response, err := f.open(ctx, m, request{method: http.MethodGet, path: fmt.Sprintf("/changes?since=%d&%s", f.since, query)})
	if err != nil {
		return false
	}
	defer response.Body.Close()
	heartbeat := false
	for decoder := json.NewDecoder(response.Body); response.StatusCode == http.StatusOK; {
		var c client.Change
		if err := decoder.Decode(&c); err != nil {
			return heartbeat && errors.Is(err, io.EOF)
		}
		f.since = c.Revision
		if heartbeat = c.Kind == client.KindHeartbeat; !heartbeat {
			f.world.checkLogTime(c.Time, c.Index)
			f.seen = append(f.seen, event{c.Revision, c.Index, c.Time.UnixMicro(), c.Kind, c.Scope, c.Name})
		}
	}
	return false
}
