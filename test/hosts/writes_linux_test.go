package hosts

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testnode"
)

// writer registers one file after the other, at each node in turn, and remembers the acknowledged ones.
type writer struct {
	*site
	token    string
	attempts int
	stop     func()

	mu           sync.Mutex
	acknowledged []string
}

// startWriter starts a writer, and waits for its first writes. It keeps trying while the nodes are down.
func (s *site) startWriter() *writer {
	w := &writer{site: s}
	await(s.t, "a login", func() (err error) {
		w.token, err = testnode.LogIn(s.t.Context(), s.web, s.hosts[0].url(), "root", rootUser)
		return err
	})
	for _, path := range []string{"/rses/DISK", "/accounts/root/scopes/load"} {
		_, err := w.request(s.t.Context(), s.hosts[0], http.MethodPost, path, "{}")
		require.NoError(s.t, err)
	}

	w.resume()
	w.awaitWrites()
	return w
}

// resume starts the writes of a new or stopped writer.
func (w *writer) resume() {
	ctx, cancel := context.WithCancel(w.t.Context())
	var running sync.WaitGroup
	running.Go(func() { w.writeUntil(ctx) })
	w.stop = func() {
		cancel()
		running.Wait()
	}
	w.t.Cleanup(w.stop)
}

func (h *host) url() string { return "http://" + h.address + ":8080" }

func (w *writer) writeUntil(ctx context.Context) {
	for ctx.Err() == nil {
		time.Sleep(50 * time.Millisecond)
		w.attempts++
		name := fmt.Sprintf("file-%d", w.attempts)
		body := fmt.Sprintf(`{"rse": "DISK", "files": [{"scope": "load", "name": %q, "bytes": 1, "adler32": "0cc737eb"}]}`, name)
		if _, err := w.request(ctx, w.hosts[w.attempts%len(w.hosts)], http.MethodPost, "/replicas", body); err != nil {
			continue
		}

		w.mu.Lock()
		w.acknowledged = append(w.acknowledged, name)
		w.mu.Unlock()
	}
}

func (w *writer) written() []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.acknowledged)
}

// awaitWrites waits until ten more writes are acknowledged.
func (w *writer) awaitWrites() {
	w.t.Helper()
	want := len(w.written()) + 10
	await(w.t, "writes", func() error {
		if have := len(w.written()); have < want {
			return fmt.Errorf("%d of %d are acknowledged", have, want)
		}
		return nil
	})
}

// requireNoLoss checks that the cluster accepts writes, stops the writer, and looks for each acknowledged file at each node.
func (w *writer) requireNoLoss() {
	w.t.Helper()
	w.awaitWrites()
	w.stop()

	for _, h := range w.hosts {
		var list string
		await(w.t, "the list of files at "+h.name, func() (err error) {
			list, err = w.request(w.t.Context(), h, http.MethodGet, "/dids/load/dids/search?type=file", "")
			return err
		})
		for _, name := range w.written() {
			require.True(w.t, strings.Contains(list, `"`+name+`"`), "%s has lost %s", h.name, name)
		}
	}
	w.t.Logf("every node has all %d acknowledged files", len(w.written()))
}

// request returns the body of a successful response.
func (w *writer) request(ctx context.Context, h *host, method, path, body string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, method, h.url()+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("X-Rucio-Auth-Token", w.token)

	response, err := w.web.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()

	text, err := io.ReadAll(response.Body)
	if response.StatusCode >= http.StatusMultipleChoices {
		return "", fmt.Errorf("%s %s: %s: %s", method, path, response.Status, text)
	}
	return string(text), err
}
