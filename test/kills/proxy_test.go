//go:build !windows

package kills

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
)

// The ways in which a command stops at a write.
const (
	killBefore = "before"
	killAfter  = "after"
	interrupt  = "interrupt"
)

// readsByPost are the routes that only read, although their method is POST. Every other request that is not a GET or a
// HEAD counts as a write.
var readsByPost = []string{
	"/replicas/list", "/replicas/exists", "/replicas/datasets_bulk", "/dids/bulkmeta", "/dids/bulkfiles", "/deletions/paths",
	"/locks/bulk_locks_for_dids", "/dids/deletion_preview",
}

// proxy stands between the commands and the node. It records the writes of one command, and stops that command at one of them.
type proxy struct {
	node http.Handler

	mu      sync.Mutex
	watched *watch // nil between such commands
}

// watch follows one run of a command.
type watch struct {
	// stopAt is the name of the write at which the command stops, or "".
	stopAt string
	// started delivers the process, which may send its first write before the test has that handle.
	started chan *os.Process

	// writes has the names of the writes that the command has sent, and passed those that the node has received.
	writes, passed []string
	// emptyLeases has those writes that have asked for jobs and got none, and so have changed no file and no replica.
	emptyLeases []string
	counts      map[string]int
	isKilled    bool
}

// nameWrite returns a name that the same write has in every run, such as "POST.trash.add.2" for the second of its kind.
// A mere number would not do, because the workers of a command's own mover send their writes in any order.
func (w *watch) nameWrite(r *http.Request) string {
	parts := strings.Split(strings.Trim(r.URL.Path, "/"), "/")
	parts = slices.DeleteFunc(parts, func(part string) bool { return len(part) == ruleIDLength })
	route := r.Method + "." + strings.Join(parts, ".")

	w.counts[route]++
	return fmt.Sprint(route, ".", w.counts[route])
}

const ruleIDLength = 32

// mayHavePassed reports whether the node has received a write, or may have because it has raced with a signal.
func (w *watch) mayHavePassed(write string) bool {
	if *stopFlag == interrupt {
		return slices.Contains(w.writes, write)
	}
	return slices.Contains(w.passed, write)
}

func isWrite(r *http.Request) bool {
	return r.Method != http.MethodGet && r.Method != http.MethodHead && !slices.Contains(readsByPost, r.URL.Path)
}

func (p *proxy) ServeHTTP(response http.ResponseWriter, r *http.Request) {
	write, admitted := p.admit(r)
	if !admitted {
		panic(http.ErrAbortHandler)
	}

	recorded := httptest.NewRecorder()
	p.node.ServeHTTP(recorded, r)
	if write != "" && emptyJobs.Match(recorded.Body.Bytes()) {
		p.noteEmptyLease(write)
	}

	maps.Copy(response.Header(), recorded.Header())
	response.WriteHeader(recorded.Code)
	_, _ = recorded.Body.WriteTo(response) // the command may have been killed
}

var emptyJobs = regexp.MustCompile(`"jobs": ?\[\]`)

func (p *proxy) noteEmptyLease(write string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.watched != nil {
		p.watched.emptyLeases = append(p.watched.emptyLeases, write)
	}
}

// admit reports whether a request may go on to the node, and returns its name if it is a write of the watched command.
// It stops that command at the chosen write.
func (p *proxy) admit(r *http.Request) (write string, admitted bool) {
	p.mu.Lock()
	defer p.mu.Unlock()

	w := p.watched
	switch {
	case w == nil:
		return "", true
	case w.isKilled:
		return "", false
	case !isWrite(r):
		return "", true
	}

	name := w.nameWrite(r)
	w.writes = append(w.writes, name)
	if name != w.stopAt {
		w.passed = append(w.passed, name)
		return name, true
	}

	process := <-w.started
	if *stopFlag == interrupt {
		_ = process.Signal(os.Interrupt) // the write races with the signal, so it does not count as passed
		return name, true
	}
	if *stopFlag == killAfter {
		p.node.ServeHTTP(httptest.NewRecorder(), r)
		w.passed = append(w.passed, name)
	}
	_ = process.Kill()
	w.isKilled = true
	return name, false
}

func (p *proxy) setWatch(w *watch) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.watched = w
}
