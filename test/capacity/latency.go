package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

const readClients = 4

// reader asks for replicas as a client does, and reads the answers without decoding them.
type reader struct {
	web   *http.Client
	urls  []string
	token string
	// A measurement lasts for time, and until each client has read least times. With the same seed, it reads the same.
	time  time.Duration
	least int
	seed  uint64
}

func (f *fleet) newReader(ctx context.Context) (*reader, error) {
	transport := &http.Transport{MaxIdleConnsPerHost: readClients, DisableCompression: true}
	r := &reader{web: &http.Client{Transport: transport, Timeout: time.Minute}, urls: f.urls(), least: 1}
	var err error
	r.token, err = testnode.LogIn(ctx, r.web, r.urls[0], "root", user)
	return r, err
}

func (r *reader) close() { r.web.CloseIdleConnections() }

// ask sends a request with the token. The caller closes the body of the answer.
func (r *reader) ask(ctx context.Context, method, url, body string) (*http.Response, error) {
	q, err := http.NewRequestWithContext(ctx, method, url, strings.NewReader(body))
	if err != nil {
		return nil, err
	}
	q.Header.Set("X-Rucio-Auth-Token", r.token)
	answer, err := r.web.Do(q)
	if err == nil && answer.StatusCode != http.StatusOK {
		err = errors.Join(fmt.Errorf("%s %s: %s", method, url, answer.Status), answer.Body.Close())
	}
	return answer, err
}

// get reads an answer and counts its lines.
func (r *reader) get(ctx context.Context, url string, visit func(io.Reader) error) error {
	answer, err := r.ask(ctx, http.MethodGet, url, "")
	if err != nil {
		return err
	}
	defer answer.Body.Close()
	return visit(answer.Body)
}

// readReport is what reading came to.
type readReport struct {
	latencies
	Clients int     `json:"clients"`
	Rate    float64 `json:"requests_per_second"`
}

// measure reads for the reader's time, each client from the next node, what path says with a number by chance; each answer has to have so
// many lines.
func (r *reader) measure(ctx context.Context, path func(random *rand.Rand) string, lines int) (readReport, error) {
	var mu sync.Mutex
	total := newHistogram()
	start := time.Now()
	group, ctx := errgroup.WithContext(ctx)
	for i := range readClients {
		group.Go(func() error {
			random, h := rand.New(rand.NewPCG(uint64(i), r.seed)), newHistogram()
			for n := 0; n < r.least || time.Since(start) < r.time; n++ {
				begun := time.Now()
				count := lineCounter(0)
				err := r.get(ctx, r.urls[i%len(r.urls)]+path(random), func(body io.Reader) error {
					_, err := io.Copy(&count, body)
					return err
				})
				if err == nil && int(count) != lines {
					err = fmt.Errorf("an answer has %d lines, not %d", int(count), lines)
				}
				if err != nil {
					return err
				}
				observe(h, time.Since(begun))
			}
			mu.Lock()
			defer mu.Unlock()
			total.Merge(h)
			return nil
		})
	}
	err := group.Wait()
	report := readReport{latencies: latenciesOf(total), Clients: readClients, Rate: float64(total.TotalCount()) / time.Since(start).Seconds()}
	return report, err
}

// lineCounter counts lines.
type lineCounter int

func (c *lineCounter) Write(b []byte) (int, error) {
	for _, ch := range b {
		if ch == '\n' {
			*c++
		}
	}
	return len(b), nil
}

// lookups measures lookups of files among those loaded.
func (r *reader) lookups(ctx context.Context, datasets int) (readReport, error) {
	return r.measure(ctx, func(random *rand.Rand) string {
		return "/replicas/" + scope + "/" + fileName(random.IntN(datasets), random.IntN(datasetFiles))
	}, 1)
}

// lists measures lists of datasets among those loaded.
func (r *reader) lists(ctx context.Context, datasets int) (readReport, error) {
	return r.measure(ctx, func(random *rand.Rand) string {
		return "/replicas/" + scope + "/" + datasetName(random.IntN(datasets))
	}, datasetFiles)
}
