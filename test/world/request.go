package world

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"
)

// session sends requests to the nodes, as one program of a user does.
type session struct {
	world *world
	host  *host
	http  *http.Client
	token string
	index uint64 // the highest one that it has seen
}

// fork returns a session of the same program for another goroutine.
func (s *session) fork() *session {
	return &session{world: s.world, host: s.host, http: s.http, token: s.token}
}

// requestTime is how long a client waits for an answer.
const requestTime = 15 * time.Second

// request is one request to one node.
type request struct {
	method, path string
	body         any
	header       http.Header
}

func post(path string, body any) request {
	return request{method: http.MethodPost, path: path, body: body}
}

// answer is a complete answer.
type answer struct {
	status int
	header http.Header
	body   []byte
}

// String is for the log.
func (a *answer) String() string {
	if a == nil {
		return "none"
	}
	return fmt.Sprintf("%d at %d: %.1000s", a.status, a.index(), a.body)
}

// index returns the log index of the state that the answer shows.
func (a *answer) index() uint64 {
	index, _ := strconv.ParseUint(a.header.Get("X-Dapple-Index"), 10, 64)
	return index
}

// web returns what sends HTTP requests from a host.
func (h *host) web() *http.Transport {
	return &http.Transport{
		DialContext:         func(ctx context.Context, _, address string) (net.Conn, error) { return h.dial(ctx, address) },
		MaxIdleConnsPerHost: 4, DisableCompression: true, ResponseHeaderTimeout: requestTime,
	}
}

// send sends a request to a node and reads the whole answer. The error has errNotConnected in its chain if nothing
// was sent.
func (s *session) send(m *member, r request) (*answer, error) {
	ctx, cancel := context.WithTimeout(context.Background(), requestTime)
	defer cancel()
	return s.sendWithin(ctx, m, r)
}

// open sends a request, and returns the answer unread.
func (s *session) open(ctx context.Context, m *member, r request) (*http.Response, error) {
	var body io.Reader
	if r.body != nil {
		text, err := json.Marshal(r.body)
		if err != nil {
			return nil, err
		}
		body = bytes.NewReader(text)
	}
	q, err := http.NewRequestWithContext(ctx, r.method, "http://"+m.httpAddress()+r.path, body)
	if err != nil {
		return nil, err
	}
	for key, values := range r.header {
		q.Header[key] = values
	}
	q.Header.Set("X-Rucio-Auth-Token", s.token)
	return s.http.Do(q)
}

func (s *session) sendWithin(ctx context.Context, m *member, r request) (a *answer, err error) {
	sent, faulty := time.Now(), m.watchDisk()
	defer func() {
		s.world.log.Info("request", "method", r.method, "path", r.path, "body", r.body, "header", r.header, "to", m.name, "sent", sent, "answer", a, "error", err)
	}()
	response, err := s.open(ctx, m, r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if err != nil {
		return nil, err
	}
	if faulty() && response.StatusCode == http.StatusInternalServerError {
		return nil, fmt.Errorf("the request may have found the damage: %s", text)
	}
	a = &answer{response.StatusCode, response.Header, text}
	s.index = max(s.index, a.index())
	s.world.see(a.index())
	return a, nil
}

// outcome is what a client knows of a write.
type outcome int

const (
	done    outcome = iota
	undone          // the answer says that nothing was done, or nothing was sent
	refused         // by the catalogue
	unknown         // it may take effect yet, or have taken effect
)

func outcomeOf(a *answer, err error) outcome {
	switch {
	case errors.Is(err, errNotConnected):
		return undone
	case err != nil || a.status == http.StatusGatewayTimeout:
		return unknown
	case a.status < 300:
		return done
	case a.status == http.StatusServiceUnavailable || a.status == http.StatusTooManyRequests || a.status == http.StatusInsufficientStorage:
		return undone
	}
	return refused
}

// logIn gets a token for root from a node.
func (s *session) logIn(m *member) error { return s.logInAs(m, "root", rootUser, rootPassword) }

func (s *session) logInAs(m *member, account, user, password string) error {
	a, err := s.send(m, request{method: http.MethodGet, path: "/auth/userpass", header: http.Header{
		"X-Rucio-Account": {account}, "X-Rucio-Username": {user}, "X-Rucio-Password": {password},
	}})
	if err != nil {
		return err
	}
	if s.token = a.header.Get("X-Rucio-Auth-Token"); s.token == "" {
		return errors.New(string(a.body))
	}
	return nil
}
