package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/HdrHistogram/hdrhistogram-go"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/process/timing"
)

const (
	// eventsPerFile is how many changes the registration of a new file makes: did.added and replica.added.
	eventsPerFile = 2
	// crowdWriters is how many registrations may be in flight.
	crowdWriters = 128
	// followerBuffer is how much of its feed a follower reads at once.
	followerBuffer = 32 << 10
)

// followersReport is the result of many followers of the change feed.
type followersReport struct {
	Followers int  `json:"followers"`
	Gzip      bool `json:"gzip"`
	// Changes is how many were made, and Rate how many per second.
	Changes int     `json:"changes"`
	Rate    float64 `json:"changes_per_second"`
	// Writes are the latencies of the registrations, from the moment at which each was due.
	Writes latencies `json:"writes"`
	// Delivery is the time from the leader's timestamp of a change until a follower has read it.
	Delivery latencies `json:"delivery"`
	// Missed is how many changes did not arrive, summed over the followers.
	Missed int64     `json:"missed"`
	Cost   crowdCost `json:"cost"`
}

// deliveries checks that all followers get the same events in the same order, and notes how late. It is safe for concurrent use.
type deliveries struct {
	mu sync.Mutex
	// events are as the first follower got them. Only that follower decodes an event; the others compare the bytes.
	events []deliveredEvent
	late   *hdrhistogram.Histogram
}

type deliveredEvent struct {
	Revision uint64    `json:"revision"`
	Time     time.Time `json:"time"`
	line     []byte
}

func (c *crowdCmd) measureFollowers(ctx context.Context, p *process, r *followersReport) error {
	token, err := p.fleet.token(ctx)
	if err != nil {
		return err
	}
	if r.Cost.IdleRSS, _, err = residentMemory(p.Running.Process.Pid); err != nil {
		return err
	}
	following, hangUp := context.WithCancel(ctx)
	defer hangUp()
	feeds, err := c.openFeeds(following, p.URL(), token)
	if err != nil {
		return err
	}
	files := int(c.Duration.Seconds() * float64(c.Changes) / eventsPerFile)
	r.Changes = files * eventsPerFile
	d := &deliveries{late: newHistogram()}
	var followers errgroup.Group
	for _, feed := range feeds {
		followers.Go(func() error { return d.follow(feed, r.Changes) })
	}
	var broken error
	err = r.Cost.measure(ctx, p, func() error {
		if err := c.register(ctx, p.URL(), token, files, r); err != nil {
			return err
		}
		defer time.AfterFunc(crowdTimeout, hangUp).Stop()
		broken = followers.Wait()
		return nil
	})
	if err != nil {
		return err
	}
	r.Delivery = latenciesOf(d.late)
	r.Missed = int64(r.Followers)*int64(r.Changes) - r.Delivery.Count
	fmt.Printf("%d followers, %.0f changes/s: delivery %s; %d of %d missed; writes %s; %s\n",
		r.Followers, r.Rate, r.Delivery, r.Missed, r.Missed+r.Delivery.Count, r.Writes, r.Cost)
	return broken
}

// openFeeds returns the feeds once the node has answered each of them. The end of ctx closes them.
func (c *crowdCmd) openFeeds(ctx context.Context, url, token string) ([]io.Reader, error) {
	web := &http.Transport{DisableCompression: !c.Gzip, ResponseHeaderTimeout: crowdTimeout}
	feeds := make([]io.Reader, c.Followers)
	var group errgroup.Group
	group.SetLimit(dialers)
	for i := range feeds {
		group.Go(func() error {
			q, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/changes", nil)
			if err != nil {
				return err
			}
			q.Header.Set("X-Rucio-Auth-Token", token)
			answer, err := web.RoundTrip(q)
			if err != nil {
				return fmt.Errorf("open feed %d: %w", i+1, err)
			}
			if answer.StatusCode != http.StatusOK {
				return errors.Join(fmt.Errorf("open feed %d: %s", i+1, answer.Status), answer.Body.Close())
			}
			feeds[i] = answer.Body
			return nil
		})
	}
	return feeds, group.Wait()
}

// register registers files one by one at a fixed rate.
func (c *crowdCmd) register(ctx context.Context, url, token string, files int, r *followersReport) error {
	web := &http.Transport{MaxIdleConnsPerHost: crowdWriters}
	defer web.CloseIdleConnections()
	root, err := client.New(client.Config{URLs: []string{url}, Token: token, Transport: web})
	if err != nil {
		return err
	}
	var mu sync.Mutex
	all, start := newHistogram(), time.Now()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(crowdWriters)
	for i := range files {
		at := c.Duration / time.Duration(files) * time.Duration(i+1)
		if err := timing.Sleep(ctx, at-time.Since(start)); err != nil {
			return errors.Join(group.Wait(), err)
		}
		group.Go(func() error {
			file := client.NewFile{Scope: scope, Name: fileName(i/datasetFiles, i%datasetFiles), Bytes: 1 << 30, Adler32: "0cc737eb"}
			if err := root.AddReplicas(ctx, rseName(i%rseCount), []client.NewFile{file}); err != nil {
				return fmt.Errorf("register %s: %w", file.Name, err)
			}
			mu.Lock()
			defer mu.Unlock()
			observe(all, time.Since(start)-at)
			return nil
		})
	}
	err = group.Wait()
	r.Writes, r.Rate = latenciesOf(all), float64(files*eventsPerFile)/time.Since(start).Seconds()
	return err
}

// follow reads a feed until it has had a number of events.
func (d *deliveries) follow(feed io.Reader, want int) error {
	lines := bufio.NewScanner(feed)
	lines.Buffer(make([]byte, followerBuffer), followerBuffer)
	lines.Split(func(data []byte, _ bool) (int, []byte, error) { // all whole lines at once
		if end := bytes.LastIndexByte(data, '\n') + 1; end > 0 {
			return end, data[:end], nil
		}
		return 0, nil, nil
	})
	for got := 0; got < want; {
		if !lines.Scan() {
			return errors.Join(fmt.Errorf("a feed ended after %d of %d changes", got, want), lines.Err())
		}
		var err error
		if got, err = d.take(lines.Bytes(), got, time.Now()); err != nil {
			return err
		}
	}
	return nil
}

// take notes the lines that a follower has read after got events, and returns how many events it has now.
func (d *deliveries) take(lines []byte, got int, now time.Time) (int, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for len(lines) > 0 {
		if got < len(d.events) && bytes.HasPrefix(lines, d.events[got].line) {
			observe(d.late, now.Sub(d.events[got].Time))
			lines = lines[len(d.events[got].line):]
			got++
			continue
		}
		line := lines[:bytes.IndexByte(lines, '\n')+1]
		if bytes.HasPrefix(line, []byte(`{"kind":"heartbeat"`)) {
			lines = lines[len(line):]
			continue
		}
		if got < len(d.events) {
			return got, fmt.Errorf("change %d differs between followers: %q and %q", got+1, d.events[got].line, line)
		}
		e := deliveredEvent{line: bytes.Clone(line)}
		if err := json.Unmarshal(line, &e); err != nil {
			return got, fmt.Errorf("change %d: %w", got+1, err)
		}
		if got > 0 && e.Revision <= d.events[got-1].Revision {
			return got, fmt.Errorf("revision %d came after %d", e.Revision, d.events[got-1].Revision)
		}
		d.events = append(d.events, e)
	}
	return got, nil
}
