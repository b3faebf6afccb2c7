package main

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"github.com/valyala/fasthttp"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/internal/process/timing"
	"github.com/dapple-catalogue/dapple/internal/security/authority"
)

const (
	// crowdDatasets is how many datasets the lookups choose their files from.
	crowdDatasets = 10
	// crowdTimeout bounds the wait for an answer, and for the last events after the last write.
	crowdTimeout = time.Minute
)

// connectionsReport is the result of many connections with one lookup per second each.
type connectionsReport struct {
	Connections int `json:"connections"`
	// Connect is how long it took to open all of them, each with a full handshake and a first lookup.
	Connect float64 `json:"connect_seconds"`
	Rate    float64 `json:"lookups_per_second"`
	// Lookups are the latencies, from the moment at which each lookup was due.
	Lookups latencies `json:"lookups"`
	// Failed is how many connections had an error, which ends them. Example is one of the errors.
	Failed  int       `json:"failed_connections"`
	Example string    `json:"example,omitempty"`
	Cost    crowdCost `json:"cost"`
}

// lookupConn is one client. Those of package httpload have large buffers, and reconnect after a second of silence.
type lookupConn struct {
	net.Conn
	reader *bufio.Reader
	header string // what follows the path in each request
}

func (c *crowdCmd) measureConnections(ctx context.Context, p *process, r *connectionsReport) error {
	loaders, err := p.fleet.connectAll(1)
	if err != nil {
		return err
	}
	defer loaders[0].Close()
	if _, err := loadDatasets(ctx, loaders, 0, crowdDatasets); err != nil {
		return err
	}
	token, err := p.fleet.token(ctx)
	if err != nil {
		return err
	}
	dialer, err := p.restartWithTLS(ctx)
	if err != nil {
		return err
	}
	if r.Cost.IdleRSS, _, err = residentMemory(p.Running.Process.Pid); err != nil {
		return err
	}
	ctx, hangUp := context.WithCancel(ctx)
	defer hangUp()
	start := time.Now()
	conns, err := openConnections(ctx, dialer, p.HTTP, token, c.Connections)
	if err != nil {
		return err
	}
	r.Connect = time.Since(start).Seconds()
	if err := r.Cost.measure(ctx, p, func() error { return r.lookUp(ctx, conns, c.Duration) }); err != nil {
		return err
	}
	r.Rate = float64(r.Lookups.Count) / r.Cost.Seconds
	fmt.Printf("%d TLS connections, opened in %.1f s: %.0f lookups/s, %s; %d connections failed; %s\n",
		r.Connections, r.Connect, r.Rate, r.Lookups, r.Failed, r.Cost)
	if r.Failed > 0 {
		return fmt.Errorf("%d connections failed, one of them with: %s", r.Failed, r.Example)
	}
	return nil
}

// restartWithTLS restarts the only node of a fleet with a certificate, and returns a dialer that trusts it.
func (p *process) restartWithTLS(ctx context.Context) (*tls.Dialer, error) {
	const lifetime = 30 * 24 * time.Hour
	dir := filepath.Join(p.fleet.Dir, "certificates")
	if err := authority.Create(dir, lifetime); err != nil {
		return nil, err
	}
	cert, key, err := authority.Issue(dir, p.Name, []string{"127.0.0.1"}, lifetime)
	if err != nil {
		return nil, err
	}
	ca, err := os.ReadFile(filepath.Join(dir, authority.CertFile))
	if err != nil {
		return nil, err
	}
	dialer := &tls.Dialer{NetDialer: &net.Dialer{Timeout: crowdTimeout}, Config: &tls.Config{RootCAs: x509.NewCertPool()}}
	dialer.Config.RootCAs.AppendCertsFromPEM(ca)
	if err := p.end(syscall.SIGTERM); err != nil {
		return nil, err
	}
	p.fleet.Serve = append(p.fleet.Serve, "--http-tls-cert", cert, "--http-tls-key", key)
	p.fleet.web.Transport = &http.Transport{DialContext: dialer.DialContext} // the fleet's URLs stay http://
	if err := p.start(); err != nil {
		return nil, err
	}
	_, err = p.awaitReady(ctx)
	return dialer, err
}

// openConnections connects, and sends a first lookup on each connection. The end of ctx closes them.
func openConnections(ctx context.Context, dialer *tls.Dialer, address, token string, count int) ([]*lookupConn, error) {
	conns := make([]*lookupConn, count)
	header := " HTTP/1.1\r\nHost: " + address + "\r\nX-Rucio-Auth-Token: " + token + "\r\n\r\n"
	group, opening := errgroup.WithContext(ctx)
	group.SetLimit(dialers)
	for i := range conns {
		group.Go(func() error {
			conn, err := dialer.DialContext(opening, "tcp", address)
			if err == nil {
				context.AfterFunc(ctx, func() { _ = conn.Close() })
				conns[i] = &lookupConn{conn, bufio.NewReaderSize(conn, 2<<10), header}
				err = conns[i].lookUp()
			}
			if err != nil {
				return fmt.Errorf("open connection %d: %w", i+1, err)
			}
			return nil
		})
	}
	return conns, group.Wait()
}

// lookUp sends one lookup per second on each connection. The connections' turns are spread evenly over the second.
func (r *connectionsReport) lookUp(ctx context.Context, conns []*lookupConn, d time.Duration) error {
	var mu sync.Mutex
	var group sync.WaitGroup
	all, start := newHistogram(), time.Now()
	for i, conn := range conns {
		group.Go(func() {
			for at := time.Second * time.Duration(i) / time.Duration(len(conns)); at < d; at += time.Second {
				if timing.Sleep(ctx, at-time.Since(start)) != nil {
					return
				}
				err := conn.lookUp()
				took := time.Since(start) - at
				mu.Lock()
				if err != nil {
					r.Failed, r.Example = r.Failed+1, err.Error()
					mu.Unlock()
					return
				}
				observe(all, took)
				mu.Unlock()
			}
		})
	}
	group.Wait()
	r.Lookups = latenciesOf(all)
	return timing.Sleep(ctx, d-time.Since(start))
}

// lookUp asks for the replicas of a random file.
func (c *lookupConn) lookUp() error {
	name := fileName(rand.IntN(crowdDatasets), rand.IntN(datasetFiles))
	if err := c.SetDeadline(time.Now().Add(crowdTimeout)); err != nil {
		return err
	}
	if _, err := c.Write([]byte("GET /replicas/" + scope + "/" + name + c.header)); err != nil {
		return err
	}
	answer := fasthttp.AcquireResponse()
	defer fasthttp.ReleaseResponse(answer)
	if err := answer.Read(c.reader); err != nil {
		return err
	}
	if answer.StatusCode() != http.StatusOK || !bytes.Contains(answer.Body(), []byte(name)) {
		return fmt.Errorf("look up %s: %d: %.200s", name, answer.StatusCode(), answer.Body())
	}
	return nil
}
