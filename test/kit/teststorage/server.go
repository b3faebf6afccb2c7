// Package teststorage has small servers that answer like the storage systems of grids, as far as their sources say
// it: what is known of each is in its function in kinds.go. Only tests import it.
package teststorage

import (
	"bytes"
	"encoding/json"
	"encoding/xml"
	"fmt"
	"hash/adler32"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"
)

// Kind describes the behaviour of a server.
type Kind struct {
	// PlainNames writes names into listings as they are, not escaped as in a URL.
	PlainNames bool
	// Digest selects when the server reports a file's checksum; "" means never.
	Digest Digest
	// ShortDigest leaves out leading zeros.
	ShortDigest bool
	// Packed says of files that end in .gz that they were packed on the way.
	Packed bool
	// Deleted is the status after a DELETE.
	Deleted int
	// LateDeletes closes the connection instead of answering a DELETE, and deletes late: see Server.Finish.
	LateDeletes bool
	// Token is the one that requests need, "" for none.
	Token string
	// Unreadable are folders that the server lists as empty.
	Unreadable []string
	// Redirect is the server to which all requests except GET are redirected.
	Redirect *Server
	// Copies configures the server's third-party copies. The zero value knows no COPY.
	Copies Copies
	// Macaroon is the token that the server issues for any file and accepts instead of Token; "" for none.
	Macaroon string
	// Answer, if it is set, may answer a request instead of the server. It returns whether it did.
	Answer func(http.ResponseWriter, *http.Request) bool
}

// Digest is the condition under which a server reports a checksum.
type Digest string

// The values of Digest.
const (
	Always  Digest = "always"
	Wanted  Digest = "wanted"
	Refused Digest = "refused" // and refuses requests that ask for it
)

// Server has files in memory, below any folder.
type Server struct {
	URL  string
	kind Kind

	mu       sync.Mutex
	files    map[string][]byte // by path
	requests []string
	late     []func()
}

// Start starts a server that ends with the test.
func Start(t testing.TB, kind Kind) *Server {
	s := &Server{kind: kind, files: map[string][]byte{}}
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.URL = server.URL
	return s
}

// Put stores a file.
func (s *Server) Put(name, content string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.files[name] = []byte(content)
}

// Get returns a file, and whether it exists.
func (s *Server) Get(name string) (string, bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	content, found := s.files[name]
	return string(content), found
}

// Files returns the paths of all files.
func (s *Server) Files() []string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.Sorted(maps.Keys(s.files))
}

// remove deletes a file, or a folder with all that is in it, as dCache and EOS do.
func (s *Server) remove(name string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.files, func(file string, _ []byte) bool {
		return file == name || strings.HasPrefix(file, strings.TrimSuffix(name, "/")+"/")
	})
}

// later remembers what the server does late.
func (s *Server) later(do func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.late = append(s.late, do)
}

// Finish does what the server has left for later.
func (s *Server) Finish() {
	s.mu.Lock()
	late := s.late
	s.late = nil
	s.mu.Unlock()
	for _, do := range late {
		do()
	}
}

// Requests returns the methods and paths of all requests with a method.
func (s *Server) Requests(method string) (all []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, r := range s.requests {
		if strings.HasPrefix(r, method+" ") {
			all = append(all, r)
		}
	}
	return all
}

// ServeHTTP implements http.Handler.
func (s *Server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	s.mu.Lock()
	s.requests = append(s.requests, r.Method+" "+r.URL.Path)
	s.mu.Unlock()
	switch {
	case s.kind.Answer != nil && s.kind.Answer(w, r):
	case !s.allows(r.Header.Get("Authorization")):
		w.WriteHeader(http.StatusForbidden)
	case s.kind.Redirect != nil && r.Method != http.MethodGet:
		http.Redirect(w, r, s.kind.Redirect.URL+r.URL.EscapedPath(), http.StatusTemporaryRedirect)
	default:
		s.serve(w, r)
	}
}

func (s *Server) serve(w http.ResponseWriter, r *http.Request) {
	name := path.Clean(r.URL.Path)
	content, found := s.Get(name)
	switch r.Method {
	case http.MethodPut:
		body, err := io.ReadAll(r.Body)
		if err == nil {
			s.Put(name, string(body))
			w.WriteHeader(http.StatusCreated)
		}
		return
	case "MKCOL":
		w.WriteHeader(http.StatusCreated)
		return
	case "PROPFIND":
		s.list(w, r, name, found)
		return
	case http.MethodPost:
		if s.kind.Macaroon == "" {
			w.WriteHeader(http.StatusMethodNotAllowed)
		}
		_ = json.NewEncoder(w).Encode(map[string]string{"macaroon": s.kind.Macaroon})
		return
	case "COPY":
		s.copy(w, r, name)
		return
	case "MOVE":
		s.move(w, r, name)
		return
	}
	if !found && !s.isFolder(name) {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	switch r.Method {
	case http.MethodDelete:
		if s.kind.LateDeletes {
			s.later(func() { s.remove(name) })
			panic(http.ErrAbortHandler)
		}
		s.remove(name)
		w.WriteHeader(max(s.kind.Deleted, http.StatusOK))
	case http.MethodGet, http.MethodHead:
		s.send(w, r, name, content)
	default:
		w.WriteHeader(http.StatusMethodNotAllowed)
	}
}

// send sends a file or what is known of it.
func (s *Server) send(w http.ResponseWriter, r *http.Request, name, content string) {
	wanted := r.Header.Get("Want-Digest") != ""
	if wanted && s.kind.Digest == Refused {
		w.WriteHeader(http.StatusMethodNotAllowed)
		return
	}
	if s.kind.Digest == Always || wanted && s.kind.Digest == Wanted {
		sum := fmt.Sprintf("%08x", adler32.Checksum([]byte(content)))
		if s.kind.ShortDigest {
			sum = strings.TrimLeft(sum, "0")
		}
		w.Header().Set("Digest", "adler32="+sum)
	}
	if s.kind.Packed && strings.HasSuffix(name, ".gz") {
		w.Header().Set("Content-Encoding", "gzip")
	}
	http.ServeContent(w, r, "", time.Time{}, strings.NewReader(content))
}

func (s *Server) isFolder(name string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	for file := range s.files {
		if strings.HasPrefix(file, strings.TrimSuffix(name, "/")+"/") {
			return true
		}
	}
	return false
}

// list answers PROPFIND.
func (s *Server) list(w http.ResponseWriter, r *http.Request, name string, found bool) {
	folder := s.isFolder(name)
	if !found && !folder {
		w.WriteHeader(http.StatusNotFound)
		return
	}
	names := map[string]bool{name: folder}
	if r.Header.Get("Depth") != "0" && !slices.Contains(s.kind.Unreadable, name) {
		s.mu.Lock()
		for file := range s.files {
			if below, in := strings.CutPrefix(file, strings.TrimSuffix(name, "/")+"/"); in {
				child, _, deeper := strings.Cut(below, "/")
				names[path.Join(name, child)] = deeper
			}
		}
		s.mu.Unlock()
	}
	var body bytes.Buffer
	body.WriteString(`<?xml version="1.0"?><D:multistatus xmlns:D="DAV:">`)
	for name, folder := range names {
		kind := ""
		if folder {
			kind = "<D:collection/>"
		}
		if !s.kind.PlainNames {
			name = (&url.URL{Path: name}).EscapedPath()
		}
		body.WriteString("<D:response><D:href>")
		_ = xml.EscapeText(&body, []byte(name))
		fmt.Fprintf(&body, "</D:href><D:propstat><D:prop><D:getlastmodified>Thu, 01 Jan 2026 00:00:00 GMT</D:getlastmodified>"+
			"<D:resourcetype>%s</D:resourcetype></D:prop><D:status>HTTP/1.1 200 OK</D:status></D:propstat></D:response>", kind)
	}
	body.WriteString("</D:multistatus>")
	w.WriteHeader(http.StatusMultiStatus)
	_, _ = w.Write(body.Bytes())
}
