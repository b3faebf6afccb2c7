package teststorage

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"path"
	"strings"
)

// Copies configures a server's response to COPY. All servers truncate a file before they look at its source,
// leave what they have after a failure, and go on when the client has gone.
type Copies struct {
	// Pull and Push are the ways that the server knows.
	Pull, Push bool
	// Result is the last line, "success: Created" for "". A server that says only "-" ends without a result.
	Result string
	// Store, if it is set, changes the content on the way.
	Store func(string) string
	// Wait, if it is set, holds copies back until it is closed. Their markers show no progress.
	Wait chan struct{}
	// Breaks is the point at which the connection breaks, or "" for never.
	Breaks Break
	// Cleans deletes the copy after a failure, but late: see Server.Finish.
	Cleans bool
}

// Break is a point at which the connection of a COPY breaks.
type Break string

// The values of Break.
const (
	// Early breaks the connection after the first marker. The server makes the copy late: see Server.Finish.
	Early Break = "early"
	// AtEnd breaks it when the copy is there, before the result.
	AtEnd Break = "at the end"
)

func (s *Server) allows(authorization string) bool {
	return s.kind.Token == "" || authorization == "Bearer "+s.kind.Token || s.kind.Macaroon != "" && authorization == "Bearer "+s.kind.Macaroon
}

// copy copies from the Source that the client names, or to the Destination.
func (s *Server) copy(w http.ResponseWriter, r *http.Request, name string) {
	c := s.kind.Copies
	source, destination := r.Header.Get("Source"), r.Header.Get("Destination")
	if !c.Pull && source != "" || !c.Push && destination != "" || (source == "") == (destination == "") || r.Header.Get("Credential") != "none" {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	w.WriteHeader(http.StatusAccepted)
	const marker = "    Perf Marker\n    Stripe Bytes Transferred: 1\n    End\n"
	_, _ = io.WriteString(w, marker)
	if c.Wait != nil {
		_, _ = io.WriteString(w, marker)
		_ = http.NewResponseController(w).Flush()
		<-c.Wait
	}
	header := r.Header.Clone()
	if c.Breaks == Early {
		s.later(func() { _ = s.copyNow(name, header) })
		breakOff(w)
	}
	err := s.copyNow(name, header)
	if c.Breaks == AtEnd {
		breakOff(w)
	}
	if c.Cleans {
		s.later(func() { s.clean(name, header) })
	}
	switch {
	case err != nil:
		fmt.Fprintf(w, "failure: %s", err)
	case c.Result == "":
		_, _ = io.WriteString(w, "success: Created")
	case c.Result != "-":
		_, _ = io.WriteString(w, c.Result)
	}
}

// breakOff closes the connection after what was written.
func breakOff(w http.ResponseWriter) {
	_ = http.NewResponseController(w).Flush()
	panic(http.ErrAbortHandler)
}

// copyNow pulls or pushes a file.
func (s *Server) copyNow(name string, header http.Header) error {
	if source := header.Get("Source"); source != "" {
		return s.pull(name, source, header)
	}
	content, found := s.Get(name)
	if !found {
		return errors.New("no such file")
	}
	_, err := ask(http.MethodPut, header.Get("Destination"), s.kind.Copies.change(content), header)
	return err
}

// clean deletes what a copy has left.
func (s *Server) clean(name string, header http.Header) {
	if destination := header.Get("Destination"); destination != "" {
		_, _ = ask(http.MethodDelete, destination, "", header)
		return
	}
	s.remove(name)
}

func (c *Copies) change(content string) string {
	if c.Store == nil {
		return content
	}
	return c.Store(content)
}

func (s *Server) pull(name, source string, header http.Header) error {
	s.Put(name, "")
	content, err := ask(http.MethodGet, source, "", header)
	if err == nil {
		s.Put(name, s.kind.Copies.change(content))
	}
	return err
}

// ask sends a request to the other server, with the headers that the client wants there.
func ask(method, address, content string, header http.Header) (string, error) {
	request, err := http.NewRequestWithContext(context.Background(), method, address, strings.NewReader(content))
	if err != nil {
		return "", err
	}
	for key, values := range header {
		if name, passed := strings.CutPrefix(key, "Transferheader"); passed {
			request.Header[http.CanonicalHeaderKey(name)] = values
		}
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode > 299 {
		return "", fmt.Errorf("rejected %s: %s", method, response.Status)
	}
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

// move renames a file. It replaces what has the new name only if the client allows it, and then a folder with all that
// is in it, as RFC 4918 wants it.
func (s *Server) move(w http.ResponseWriter, r *http.Request, name string) {
	to, err := url.Parse(r.Header.Get("Destination"))
	overwrite := r.Header.Get("Overwrite")
	if err != nil || overwrite != "F" && overwrite != "T" {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	content, found := s.Get(name)
	target := path.Clean(to.Path)
	_, taken := s.Get(target)
	switch {
	case !found:
		w.WriteHeader(http.StatusNotFound)
	case overwrite == "F" && (taken || s.isFolder(target)):
		w.WriteHeader(http.StatusPreconditionFailed)
	default:
		s.remove(target)
		s.remove(name)
		s.Put(target, content)
		w.WriteHeader(http.StatusCreated)
	}
}
