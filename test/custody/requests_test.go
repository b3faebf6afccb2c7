package custody

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"

	"golang.org/x/net/webdav"
)

var errCut = errors.New("the connection is cut")

// RoundTrip sends a request of the mover to the node or to a WebDAV server, when the scheduler lets it pass.
func (p *process) RoundTrip(request *http.Request) (*http.Response, error) {
	var body []byte
	if request.Body != nil {
		var err error
		body, err = io.ReadAll(request.Body)
		if err = errors.Join(err, request.Body.Close()); err != nil {
			return nil, err
		}
	}
	if request.URL.Path == "/transfers/report" {
		dateNewFiles(p.run.base)
	}
	ctx := request.Context()
	request = request.Clone(ctx)
	request.Body, request.ContentLength = io.NopCloser(bytes.NewReader(body)), int64(len(body))
	if len(body) == 0 {
		request.Body = http.NoBody
	}
	s := stop{mover: p, what: fmt.Sprintf("%s %s %s", request.Method, request.URL.RequestURI(), body)}
	send := p.run.server.RoundTrip
	if request.URL.Host != nodeAddress {
		s.disk, send = p.run.diskOf(strings.TrimSuffix(request.URL.Hostname(), ".test")), p.run.serveWebDAV
	}
	if !p.await(ctx, s) {
		return nil, cmp.Or(ctx.Err(), errCut)
	}
	response, err := send(request)
	if err != nil {
		return nil, err
	}
	answer, err := io.ReadAll(response.Body)
	if err = errors.Join(err, response.Body.Close()); err != nil {
		return nil, err
	}
	response.Body = io.NopCloser(bytes.NewReader(answer))
	if response.StatusCode < http.StatusMultipleChoices && slices.Contains(damageRoutes, request.URL.Path) {
		s.done = func() { p.run.tellOf(body) }
	}
	s.what = fmt.Sprintf("gets %d %s for %s %s", response.StatusCode, bytes.TrimSpace(answer), request.Method, request.URL.Path)
	if !p.await(ctx, s) {
		return nil, cmp.Or(ctx.Err(), errCut)
	}
	return response, nil
}

// damageRoutes are those by which a mover puts a replica in doubt.
var damageRoutes = []string{"/replicas/damaged", "/replicas/changed", "/replicas/suspicious"}

// tellOf records the replicas in the body of such a request.
func (r *run) tellOf(body []byte) {
	type replica struct{ RSE, Scope, Name string }
	var told struct {
		replica
		PFNs []replica
	}
	r.must(json.Unmarshal(body, &told))
	for _, one := range append(told.PFNs, told.replica) {
		r.tell(one.RSE, one.Scope, one.Name)
	}
}

// await waits for the scheduler, and reports whether the request may continue.
func (p *process) await(ctx context.Context, s stop) bool {
	if p.dead.Load() {
		return false
	}
	s.pass, s.gone = make(chan bool, 1), ctx.Done()
	p.run.waitingMu.Lock()
	p.run.waiting = append(p.run.waiting, &s)
	p.run.waitingMu.Unlock()
	select {
	case passes := <-s.pass:
		return passes && !p.dead.Load()
	case <-ctx.Done():
		return false
	}
}

func (r *run) serveWebDAV(request *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	request.Host = request.URL.Host
	d, files := r.diskOf(strings.TrimSuffix(request.URL.Hostname(), ".test")), webdav.FileSystem(webdav.Dir(r.base))
	if d.foldsCase {
		files = foldedCase{files}
	}
	if d.erring {
		recorder.WriteHeader(http.StatusInternalServerError)
	} else {
		(&webdav.Handler{FileSystem: files, LockSystem: webdav.NewMemLS()}).ServeHTTP(recorder, request)
	}
	if request.Method == http.MethodPut {
		dateNewFiles(r.onDisk(d.name))
	}
	response := recorder.Result()
	response.Request = request
	return response, nil
}

// foldedCase has the files of a WebDAV server that ignores case. It stores every name in lower case.
type foldedCase struct{ files webdav.FileSystem }

func (c foldedCase) Mkdir(ctx context.Context, name string, perm os.FileMode) error {
	return c.files.Mkdir(ctx, lowerCase.Replace(name), perm)
}

func (c foldedCase) OpenFile(ctx context.Context, name string, flag int, perm os.FileMode) (webdav.File, error) {
	return c.files.OpenFile(ctx, lowerCase.Replace(name), flag, perm)
}

func (c foldedCase) RemoveAll(ctx context.Context, name string) error {
	return c.files.RemoveAll(ctx, lowerCase.Replace(name))
}

func (c foldedCase) Rename(ctx context.Context, from, to string) error {
	return c.files.Rename(ctx, lowerCase.Replace(from), lowerCase.Replace(to))
}

func (c foldedCase) Stat(ctx context.Context, name string) (os.FileInfo, error) {
	return c.files.Stat(ctx, lowerCase.Replace(name))
}

// operator sends the requests of root's commands to the WebDAV servers, past the scheduler.
type operator struct{ run *run }

func (o operator) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	if request.Body == nil {
		request.Body = http.NoBody
	}
	return o.run.serveWebDAV(request)
}
