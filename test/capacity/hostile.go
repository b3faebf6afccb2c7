package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// hostileCmd lets one ordinary account send its costliest requests while another one writes.
type hostileCmd struct {
	common
	Duration time.Duration `default:"10m" help:"How long the account sends. Each sequence gets an equal part, and all run together in the last part."`
	Clients  int           `default:"16" help:"Sequences that the account has in progress."`
	Data     uint64        `default:"2048" help:"Limit on the data segment of each node in MiB, as ulimit -d sets it; 0 is none." placeholder:"MIB"`
	Wait     time.Duration `default:"1s" help:"Fail if a write of the other account takes longer."`
	Only     []string      `sep:"none" help:"Run only the part with this name, for the whole duration. Repeat it for several parts." placeholder:"NAME"`
}

// hostilePart is what happened while one sequence ran.
type hostilePart struct {
	Sequence string `json:"sequence"`
	// Statuses counts the responses to the hostile account. 0 is a request without a response.
	Statuses map[int]int `json:"statuses"`
	// Writes and Failed count the writes of the other account.
	Writes       int     `json:"writes"`
	Failed       int     `json:"failed_writes"`
	LongestWrite float64 `json:"longest_write_seconds"`
	PeakRSS      int64   `json:"peak_rss_bytes"`
	// LongestAt is when the longest write began, since the start of the part. Nodes says what the nodes did meanwhile.
	LongestAt float64    `json:"longest_write_at_seconds"`
	Nodes     []nodeWork `json:"nodes_during_longest_write"`
	// Pause is the longest time for which the machine did not run this program.
	Pause float64 `json:"longest_own_pause_seconds"`
}

// allTogether names the part in which all sequences run.
const allTogether = "all together"

// parts returns the names of the parts to run.
func (c *hostileCmd) parts() (names []string, err error) {
	for _, s := range sequences {
		names = append(names, s.name)
	}
	names = append(names, allTogether)
	for _, name := range c.Only {
		if !slices.Contains(names, name) {
			return nil, fmt.Errorf("--only: there is no part %q; the parts are %q", name, names)
		}
	}
	if len(c.Only) > 0 {
		return c.Only, nil
	}
	return names, nil
}

// show prints a part. It says what the nodes did if a write took more than half of the limit.
func (p hostilePart) show(limit time.Duration) {
	fmt.Printf("%-32s longest write %6.3f s, %d of %d failed, peak memory %s, responses", p.Sequence, p.LongestWrite, p.Failed, p.Writes, size(p.PeakRSS))
	for _, status := range slices.Sorted(maps.Keys(p.Statuses)) {
		fmt.Printf(" %d×%d", p.Statuses[status], status)
	}
	fmt.Println()
	if p.LongestWrite > limit.Seconds()/2 {
		fmt.Printf("  that write began after %.1f s; this program paused for at most %.2f s\n", p.LongestAt, p.Pause)
		for _, node := range p.Nodes {
			fmt.Println(" ", node)
		}
	}
}

// Run fails if a node stops, or if a write of the other account fails or waits too long.
func (c *hostileCmd) Run(ctx context.Context) (err error) {
	if c.Clients < 1 || c.Duration < time.Second {
		return errors.New("--clients must be at least 1, and --duration at least 1s")
	}
	names, err := c.parts()
	if err != nil {
		return err
	}
	if c.Data > 0 { // the nodes inherit it
		if err := syscall.Setrlimit(syscall.RLIMIT_DATA, &syscall.Rlimit{Cur: c.Data << 20, Max: c.Data << 20}); err != nil {
			return fmt.Errorf("limit the data segment: %w", err)
		}
	}
	f, err := startFleet(ctx, c.common, 3)
	if err != nil {
		return err
	}
	var parts []hostilePart
	defer func() { err = errors.Join(err, f.stop(), writeReport(c.JSON, parts)) }()
	ann, eve, err := prepareHostile(ctx, f)
	if err != nil {
		return err
	}
	longest, failed := 0.0, 0
	for i := 0; i < len(names) && ctx.Err() == nil; i++ {
		part, err := c.runPart(ctx, ann, eve, i, names[i], c.Duration/time.Duration(len(names)))
		if parts = append(parts, part); err != nil {
			return err
		}
		part.show(c.Wait)
		longest, failed = max(longest, part.LongestWrite), failed+part.Failed
	}
	fmt.Printf("longest write of the other account: %.3f s\nreport: %s\n", longest, c.JSON)
	if failed > 0 || longest > c.Wait.Seconds() {
		return fmt.Errorf("%d writes failed, and the longest took %.3f s; the limit is %s", failed, longest, c.Wait)
	}
	return ctx.Err()
}

func (c *hostileCmd) runPart(ctx context.Context, ann, eve *caller, number int, name string, length time.Duration) (hostilePart, error) {
	part := hostilePart{Sequence: name, Statuses: map[int]int{}}
	running := slices.DeleteFunc(slices.Clone(sequences), func(s sequence) bool { return name != allTogether && name != s.name })
	watch, start := startWatch(ctx, ann.fleet), time.Now()
	sending, cancel := context.WithTimeout(ctx, length)
	defer cancel()
	var (
		clients sync.WaitGroup
		mu      sync.Mutex
	)
	for i := range c.Clients {
		send := func(method, path string, body any) {
			building.Lock()
			text, err := encodeBody(sending, body)
			building.Unlock()
			if err != nil {
				panic(err) // the sequences have only maps, lists, texts and numbers
			}
			if status, _ := eve.send(sending, i, method, path, text); sending.Err() == nil {
				mu.Lock()
				defer mu.Unlock()
				part.Statuses[status]++
			}
		}
		clients.Go(func() {
			for round := 0; sending.Err() == nil; round++ {
				running[(i+round)%len(running)].run(send, fmt.Sprintf("p%dc%dr%d.", number, i, round))
			}
		})
	}
	var from, to time.Time // of the longest write
	for ; sending.Err() == nil; time.Sleep(20 * time.Millisecond) {
		begun := time.Now()
		if err := ann.write(ctx, number, part.Writes); err != nil {
			fmt.Println(err)
			part.Failed++
		}
		part.Writes++
		if time.Since(begun) > to.Sub(from) {
			from, to = begun, time.Now()
		}
	}
	clients.Wait()
	watch.stop()
	part.LongestWrite, part.LongestAt = to.Sub(from).Seconds(), from.Sub(start).Seconds()
	part.Nodes, part.Pause = watch.during(from, to), watch.pause.Seconds()
	for _, p := range ann.fleet.nodes {
		_, peak, err := residentMemory(p.Running.Process.Pid)
		if err != nil {
			return part, fmt.Errorf("%s has stopped: %w", p.Name, err)
		}
		part.PeakRSS = max(part.PeakRSS, peak)
	}
	return part, nil
}

// caller sends the requests of an account without retries, which would hide waits.
type caller struct {
	fleet *fleet
	web   *http.Client
	token string
}

func (f *fleet) logIn(ctx context.Context, account string) (*caller, error) {
	token, err := testnode.LogIn(ctx, f.web, f.nodes[0].URL(), account, user)
	if err != nil {
		return nil, err
	}
	web := &http.Client{Timeout: time.Minute, Transport: &http.Transport{MaxIdleConnsPerHost: 1024}}
	return &caller{f, web, token}, nil
}

// post returns an error for any response but a success.
func (c *caller) post(ctx context.Context, node int, path string, body any) error {
	text, err := encodeBody(ctx, body)
	if err == nil {
		_, err = c.send(ctx, node, http.MethodPost, path, text)
	}
	return err
}

// encodeBody returns nothing for no body, and after the end of the context.
func encodeBody(ctx context.Context, body any) (text []byte, err error) {
	if body != nil && ctx.Err() == nil {
		text, err = json.Marshal(body)
	}
	return text, err
}

// send returns the status of the response from a node, and an error for any but a success.
func (c *caller) send(ctx context.Context, node int, method, path string, text []byte) (status int, err error) {
	r, err := http.NewRequestWithContext(ctx, method, c.fleet.nodes[node%len(c.fleet.nodes)].URL()+path, bytes.NewReader(text))
	if err != nil {
		return 0, err
	}
	r.Header = http.Header{"X-Rucio-Auth-Token": {c.token}, "Cookie": {"dapple-console=" + c.token}}
	response, err := c.web.Do(r)
	if err != nil {
		return 0, err
	}
	defer response.Body.Close()
	if response.StatusCode < http.StatusBadRequest {
		_, err = io.Copy(io.Discard, response.Body)
		return response.StatusCode, err
	}
	text, _ = io.ReadAll(io.LimitReader(response.Body, 300))
	return response.StatusCode, fmt.Errorf("%s %.80s: %s %s", method, path, response.Status, text)
}

// write is the nth write of the other account in a part. Most make an empty dataset. The others attach a file that the
// hostile account uses, or add a rule for such a file or for its dataset.
func (c *caller) write(ctx context.Context, part, n int) error {
	name := func(n int) string { return fmt.Sprint("p", part, "d", n) }
	file := []object{{"scope": "ann", "name": fmt.Sprint("f", n/10%victimFiles)}}
	switch n % 10 {
	case 3:
		return c.post(ctx, n, "/dids/ann/"+name(n-1)+"/dids", object{"dids": file})
	case 6:
		return c.post(ctx, n, "/rules", rulesOf("ann", []object{{"scope": "ann", "name": name(n - 4)}}, name(n), false))
	case 9:
		return c.post(ctx, n, "/rules", rulesOf("ann", file, name(n), false))
	default:
		return c.post(ctx, n, "/dids/ann/"+name(n), object{"type": "DATASET"})
	}
}
