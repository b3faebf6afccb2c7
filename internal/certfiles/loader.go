// Package certfiles loads the certificates of nodes and commands from PEM files, and follows their renewals.
//
// A Loader reads its files whenever it is asked for the certificate, and compares their contents, because sizes and
// times do not show every change. While the files are unusable, the last usable contents stay in effect. A file that
// is not regular at the start, such as a pipe, is read only once. A file that hangs delays callers only for a moment.
package certfiles

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/internal/textfile"
)

// readTimeout is the maximum time that a caller waits for the files. It is far below the timeouts of handshakes and of
// calls between nodes.
const readTimeout = 500 * time.Millisecond

// Files names the PEM files of a certificate chain, its key, and the authorities of its holder's peers. One file may
// have several of these roles. CA may be "".
type Files struct{ Cert, Key, CA string }

// Credentials are the parsed contents of Files. They never change: a renewal yields new Credentials.
type Credentials struct {
	Pair tls.Certificate
	// Authorities is nil without Files.CA.
	Authorities *x509.CertPool
}

// Loader holds the last usable contents of Files. It is safe for concurrent use.
type Loader struct {
	files Files
	log   *slog.Logger
	inUse atomic.Pointer[Credentials]

	problem atomic.Pointer[error] // the result of the last reading; nil while the files are usable
	overdue atomic.Int32          // the number of readings that have exceeded readTimeout, and still run

	mu      sync.Mutex        // held while the files are read
	texts   map[string][]byte // the contents from which inUse was parsed, by file name
	regular []string          // the files to read again
}

// Open loads the files, and fails if they are unusable. log is told of renewals and of unusable files. If it is nil,
// the default logger at that time is used.
func Open(files Files, log *slog.Logger) (*Loader, error) {
	l := &Loader{files: files, log: log, texts: map[string][]byte{}}
	names := []string{files.Cert, files.Key}
	if files.CA != "" {
		names = append(names, files.CA)
	}

	for _, name := range names {
		if _, isRead := l.texts[name]; isRead {
			continue
		}
		if checkRegular(name) == nil {
			l.regular = append(l.regular, name)
		}
		text, err := textfile.Read(name)
		if err != nil {
			return nil, err
		}
		l.texts[name] = text
	}

	first, err := files.parse(l.texts)
	if err != nil {
		return nil, err
	}
	l.inUse.Store(first)
	return l, nil
}

// Current reads the files, and returns their credentials, or the last usable ones. The pointer stays the same until
// the files' contents change.
func (l *Loader) Current() *Credentials {
	_ = l.Reload() // it has logged the error
	return l.InUse()
}

// InUse returns the last usable credentials, without reading a file.
func (l *Loader) InUse() *Credentials { return l.inUse.Load() }

// Problem returns why the files were unusable when they were last read, or nil. It reads no file.
func (l *Loader) Problem() error {
	if problem := l.problem.Load(); problem != nil {
		return *problem
	}
	return nil
}

// Reload reads the files, puts their contents into use, and returns Problem. It logs a problem unless that has not
// changed. If the files hang, it leaves the reading behind, and later calls return at once until that has ended.
func (l *Loader) Reload() error {
	if l.overdue.Load() > 0 {
		return l.Problem()
	}

	done := make(chan struct{})
	go func() {
		defer close(done)
		l.readFiles()
	}()

	select {
	case <-done:
	case <-time.After(readTimeout):
		l.leaveBehind(done)
	}
	return l.Problem()
}

// leaveBehind counts a reading as overdue until done is closed.
func (l *Loader) leaveBehind(done <-chan struct{}) {
	if l.overdue.Add(1) == 1 {
		l.logger().Warn("the certificate files do not respond; the old ones stay until they do", "certificate", l.files.Cert)
	}

	go func() {
		<-done
		l.overdue.Add(-1)
	}()
}

func (l *Loader) logger() *slog.Logger { return cmp.Or(l.log, slog.Default()) }

func (l *Loader) readFiles() {
	l.mu.Lock()
	defer l.mu.Unlock()
	before, known := l.InUse(), l.Problem()

	if err := l.loadChanges(); err != nil {
		l.problem.Store(&err)
		if fmt.Sprint(known) != err.Error() {
			l.logger().Error("the changed certificate files cannot be used; the old ones stay", "certificate", l.files.Cert, "error", err)
		}
		return
	}

	l.problem.Store(nil)
	hadProblem := known != nil
	if l.InUse() != before || hadProblem {
		l.logger().Info("certificate files have been read again", "certificate", l.files.Cert)
	}
}

func (l *Loader) loadChanges() error {
	texts := maps.Clone(l.texts)
	for _, name := range l.regular {
		if err := checkRegular(name); err != nil {
			return err
		}
		text, err := textfile.Read(name)
		if err != nil {
			return err
		}
		if !bytes.Equal(text, texts[name]) && isTruncatedPEM(text) {
			return fmt.Errorf("%s is incomplete", name)
		}
		texts[name] = text
	}
	if maps.EqualFunc(texts, l.texts, bytes.Equal) {
		return nil
	}

	renewed, err := l.files.parse(texts)
	if err != nil {
		return err
	}
	if err := l.files.checkRenewal(l.InUse().Pair.Leaf, renewed.Pair.Leaf); err != nil {
		return err
	}

	l.texts = texts
	l.inUse.Store(renewed)
	return nil
}

// checkRegular returns an error unless a name leads to a regular file. Reading any other file may block.
func checkRegular(name string) error {
	info, err := os.Stat(name)
	if err != nil {
		return err
	}
	if !info.Mode().IsRegular() {
		return fmt.Errorf("%s is not a regular file", name)
	}
	return nil
}

// isTruncatedPEM reports whether the last block of a PEM file has no END line. Loading a file that is only half
// written would silently omit some authorities, or the rest of a chain.
func isTruncatedPEM(text []byte) bool {
	for block := (&pem.Block{}); block != nil; {
		block, text = pem.Decode(text)
	}
	return bytes.Contains(text, []byte("-----BEGIN"))
}

func (f Files) parse(texts map[string][]byte) (*Credentials, error) {
	pair, err := tls.X509KeyPair(texts[f.Cert], texts[f.Key])
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.Cert, err)
	}
	if f.CA == "" {
		return &Credentials{Pair: pair}, nil
	}

	authorities, err := parseAuthorities(f.CA, texts[f.CA])
	if err != nil {
		return nil, err
	}
	return &Credentials{Pair: pair, Authorities: authorities}, nil
}

func parseAuthorities(name string, text []byte) (*x509.CertPool, error) {
	pool := x509.NewCertPool()
	if !pool.AppendCertsFromPEM(text) {
		return nil, fmt.Errorf("%s has no certificate in PEM", name)
	}
	return pool, nil
}
