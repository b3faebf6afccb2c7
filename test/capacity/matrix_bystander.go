package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os/exec"
	"strings"
	"time"
)

// bystander is an account that looks up one file after the other, beside a crowd. curl sends its requests, because in this
// process they would wait for the processors behind the crowd's goroutines.
type bystander struct {
	curl   *exec.Cmd
	cancel context.CancelFunc
	// report has two JSON objects per request: curl's variables, and the header of the response.
	report *json.Decoder
	length int64
}

// startBystander starts the lookups.
func (s *matrixSite) startBystander(ctx context.Context, p protocol) (*bystander, error) {
	version := "--http1.1"
	if p == tlsHTTP2 {
		version = "--http2"
	}

	ctx, cancel := context.WithCancel(ctx)
	curl := exec.CommandContext(ctx, "curl", "--silent", version, "--noproxy", "*", "--cacert", s.certificate.file, "--rate", "50/s",
		"--header", "@-", "--output", "/dev/null", "--write-out", "%{stderr}%{json}%{header_json}", s.url(p)+s.lookup.target+"#[1-999999]")
	curl.Stdin = strings.NewReader("X-Rucio-Auth-Token: " + s.tokens[matrixAccounts])

	report, err := curl.StderrPipe()
	if err == nil {
		err = curl.Start()
	}
	if err != nil {
		cancel()
		return nil, fmt.Errorf("start curl: %w", err)
	}
	return &bystander{curl: curl, cancel: cancel, report: json.NewDecoder(report), length: s.lookup.length}, nil
}

// next waits for the outcome of the next lookup. It fails once curl has ended.
func (b *bystander) next() (matrixResponse, error) {
	var (
		transfer struct {
			Status  int     `json:"response_code"`
			Length  int64   `json:"size_download"`
			Seconds float64 `json:"time_total"`
			Failure string  `json:"errormsg"`
		}
		header map[string][]string
	)
	if err := errors.Join(b.report.Decode(&transfer), b.report.Decode(&header)); err != nil {
		return matrixResponse{}, err
	}

	response := &http.Response{StatusCode: transfer.Status, Header: http.Header{}}
	for name, values := range header {
		response.Header[http.CanonicalHeaderKey(name)] = values
	}

	var failure error
	if transfer.Failure != "" {
		failure = errors.New(transfer.Failure)
	} else if transfer.Status == http.StatusOK && transfer.Length != b.length {
		failure = fmt.Errorf("the lookup has returned %d bytes instead of %d", transfer.Length, b.length)
	}
	return matrixResponse{routeResponse: outcomeOf(response, failure), took: time.Duration(transfer.Seconds * float64(time.Second))}, nil
}

// watchBystander counts another account's lookups in tally until stop is called. It returns after the first lookup, so the
// connection is open before the crowd begins.
func (s *matrixSite) watchBystander(ctx context.Context, p protocol, tally *matrixTally) (stop func(), err error) {
	b, err := s.startBystander(ctx, p)
	if err != nil {
		return nil, err
	}

	first, err := b.next()
	if err != nil {
		b.cancel()
		return nil, fmt.Errorf("read curl's report: %w", errors.Join(err, b.curl.Wait()))
	}
	tally.add(first)

	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for got, err := b.next(); err == nil; got, err = b.next() {
			tally.add(got)
		}
	}()

	return func() {
		time.Sleep(lastLookup)
		b.cancel()
		<-ended
		_ = b.curl.Wait() // it was killed
	}, nil
}

// lastLookup is the time in which a lookup that has waited for the whole crowd can still end, and be counted.
const lastLookup = 300 * time.Millisecond
