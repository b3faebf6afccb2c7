package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// guaranteedMemory is the limit in MiB from which no request may stop a node.
const guaranteedMemory = 768

// trial sends the largest request of each kind to a cluster under a memory limit.
type trial struct {
	*bodiesCmd
	fleet   *fleet
	callers map[string]*caller
	web     *http.Client
	// slow is the follower that gets little processor time, and healthy are the other nodes.
	slow    *process
	healthy []*process
	loaded  map[string]bool
	// jobs are those of the last lease, as JSON objects without their closing brace.
	jobs []string
	// ids are the items of the last list that a step has read.
	ids []string
}

// trialStep is one kind of request.
type trialStep struct {
	name string
	// route is the method and the path in the OpenAPI document. target returns the nth path with its query, and is nil
	// if that is the route's path.
	route  string
	target func(n int) string
	body   func(n int) string
	// needs names the parts of the catalogue that the step uses. prepare, if set, runs after they are loaded.
	needs   []string
	prepare func(context.Context) error
	// want is the status that root's requests must get one by one. If once is set, the first that gets it changes
	// the catalogue, and the others may be refused.
	want int
	once bool
	// waits is set if all of root's simultaneous requests must get that status too.
	waits bool
	// row is the least number of requests that are sent one by one, for writes whose effects add up.
	row int
}

func (c *bodiesCmd) runTrial(ctx context.Context) (err error) {
	c.Memory, c.Clients = cmp.Or(c.Memory, guaranteedMemory), cmp.Or(c.Clients, 32)
	c.Serve = append(c.Serve, "--query-timeout=3m") // on a busy machine too, a read must reach its full size
	t := &trial{bodiesCmd: c, web: &http.Client{Timeout: 2 * patience}, loaded: map[string]bool{}}
	steps := t.steps()
	if c.Only != nil {
		steps = slices.DeleteFunc(slices.Concat(t.importSteps(), steps, shapeSteps()), func(s trialStep) bool { return !slices.Contains(c.Only, s.name) })
	}
	if len(steps) < len(c.Only) {
		return errors.New(`--only must name shapes that scripts/check-memory names, or that a run without --only prints`)
	}
	if t.fleet, err = startFleet(ctx, c.common, 3); err != nil {
		return err
	}
	var report []bodiesPart
	defer func() { err = errors.Join(err, t.fleet.stop(), writeReport(c.JSON, report)) }()
	if err := t.setUp(ctx); err != nil {
		return err
	}
	stop := t.disturb(ctx)
	report, err = t.runSteps(ctx, steps)
	if err := errors.Join(err, stop()); err != nil {
		return err
	}
	phase, err := t.fleet.watchMemory(ctx, "digests", t.compareDigests)
	report = append(report, bodiesPart{memoryPhase: phase})
	fmt.Printf("%-28s %5.1f s, peak %d of %d MiB\n", phase.Name, phase.Seconds, phase.Peak, t.Memory)
	return err
}

// runSteps ends at the death of a node, and continues after other failures.
func (t *trial) runSteps(ctx context.Context, steps []trialStep) (report []bodiesPart, failures error) {
	for i, step := range steps {
		var failure error
		statuses := map[int]int{}
		phase, err := t.fleet.watchMemory(ctx, step.name, func(ctx context.Context) error {
			failure = t.runStep(ctx, step, t.healthy[i%len(t.healthy)], statuses)
			return ctx.Err()
		})
		if err != nil {
			return report, errors.Join(failures, err)
		}
		report = append(report, bodiesPart{phase, statuses})
		fmt.Printf("%-28s %5.1f s, peak %d of %d MiB, responses %v\n", step.name, phase.Seconds, phase.Peak, t.Memory, statuses)
		if failure != nil {
			fmt.Println("  FAILED", failure)
			failures = errors.Join(failures, fmt.Errorf("%s has failed", step.name))
		}
	}
	return report, failures
}

// runStep sends requests to one node, first all at once, and then one by one. It counts the statuses of the former.
func (t *trial) runStep(ctx context.Context, s trialStep, node *process, statuses map[int]int) error {
	if err := t.load(ctx, s.needs); err != nil {
		return err
	}
	if s.prepare != nil {
		if err := s.prepare(ctx); err != nil {
			return err
		}
	}
	if err := t.sendAtOnce(ctx, s, node, statuses); err != nil {
		return err
	}
	succeeded := statuses[s.want] > 0
	for n := range max(t.Alone, s.row) {
		status, text := t.sendPatiently(ctx, node, s.request(t.Clients+n))
		if isRepeat := s.once && succeeded && status/100 == 4; status != s.want && !isRepeat {
			return fmt.Errorf("one request alone got status %d instead of %d: %.400s", status, s.want, text)
		}
		succeeded = true
	}
	return nil
}

// sendAtOnce lets root send half of the requests, and the owner of the scope the others.
func (t *trial) sendAtOnce(ctx context.Context, s trialStep, node *process, statuses map[int]int) (failure error) {
	requests := make([]trialRequest, t.Clients)
	for n := range requests {
		requests[n] = s.request(n)
		if n >= (t.Clients+1)/2 {
			requests[n].account = "ann"
		}
	}
	var mu sync.Mutex
	together(t.Clients, func(n int) {
		status, text := t.send(ctx, node, requests[n])
		if status == http.StatusGatewayTimeout { // the key tells the outcome
			status, text = t.sendPatiently(ctx, node, requests[n])
		}
		mu.Lock()
		defer mu.Unlock()
		statuses[status]++
		if status == http.StatusInternalServerError || s.waits && requests[n].account == "root" && status != s.want {
			failure = fmt.Errorf("one of the simultaneous requests got status %d: %.400s", status, text)
		}
	})
	return failure
}

type trialRequest struct{ account, method, target, body, key string }

// newRequest returns a request of root. line has its method and its target.
func newRequest(line, body string) trialRequest {
	method, target, _ := strings.Cut(line, " ")
	return trialRequest{account: "root", method: method, target: target, body: body, key: rand.Text()}
}

func (s *trialStep) request(n int) trialRequest {
	r := newRequest(s.route, "")
	if s.target != nil {
		r.target = s.target(n)
	}
	if s.body != nil {
		r.body = s.body(n)
	}
	return r
}

// send returns the status and the first megabytes of a response. If there is none, it returns 0 and the error.
func (t *trial) send(ctx context.Context, node *process, r trialRequest) (status int, text string) {
	q, err := http.NewRequestWithContext(ctx, r.method, node.URL()+r.target, strings.NewReader(r.body))
	if err != nil {
		return 0, err.Error()
	}
	token := t.callers[r.account].token
	q.Header = http.Header{"X-Rucio-Auth-Token": {token}, "Cookie": {"dapple-console=" + token}, "Accept-Encoding": {"identity"}, "Idempotency-Key": {r.key}}
	response, err := t.web.Do(q)
	if err != nil {
		return 0, err.Error()
	}
	defer response.Body.Close()
	var start strings.Builder
	if _, err = io.Copy(&start, io.LimitReader(response.Body, 8<<20)); err == nil {
		_, err = io.Copy(io.Discard, response.Body)
	}
	if err != nil {
		return 0, err.Error()
	}
	return response.StatusCode, start.String()
}

// sendPatiently repeats a request while the node is busy, as a client does.
func (t *trial) sendPatiently(ctx context.Context, node *process, r trialRequest) (status int, text string) {
	for began := time.Now(); ; {
		status, text = t.send(ctx, node, r)
		isBusy := status == http.StatusServiceUnavailable || status == http.StatusGatewayTimeout
		if !isBusy || time.Since(began) > patience || timing.Sleep(ctx, time.Second) != nil {
			return status, text
		}
	}
}

// call returns the response to a request of root, which must succeed.
func (t *trial) call(ctx context.Context, line, body string) (string, error) {
	status, text := t.sendPatiently(ctx, t.healthy[0], newRequest(line, body))
	if status/100 != 2 {
		return "", fmt.Errorf("%.80s: status %d: %.400s", line, status, text)
	}
	return text, nil
}

// callAll sends requests in order. Each has a method, a target and an optional body, with a space between them.
func (t *trial) callAll(ctx context.Context, requests ...string) error {
	for _, r := range requests {
		method, rest, _ := strings.Cut(r, " ")
		target, body, _ := strings.Cut(rest, " ")
		if _, err := t.call(ctx, method+" "+target, body); err != nil {
			return err
		}
	}
	return nil
}
