package main

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

const (
	// matrixAccounts is the largest number of accounts in a crowd. One more account looks up files beside it.
	matrixAccounts = 5
	// matrixFiles is the number of files in the catalogue, which are in the scope of the first account.
	matrixFiles = 12_000
	// sizeAndChecksum are the fields that a new file needs beside its name.
	sizeAndChecksum = `,"bytes":1000000,"adler32":"0cc737eb"`
)

// responseSizes are the least lengths of the generated reads' responses. None is twice as long.
var responseSizes = []struct {
	name  string
	bytes int64
	waves int
}{{"1k", 1 << 10, 4}, {"64k", 64<<10 + 1, 4}, {"1m", 1 << 20, 1}}

// matrixSite is the node of all rows, and the reads that its catalogue answers.
type matrixSite struct {
	node *process
	// template is a copy of the node's data folder, from which each row starts.
	template    string
	certificate *loopbackCertificate
	tokens      []string

	// lookup names one file, bulkLookup 200 files, and shortList a dataset of 8 files.
	lookup, bulkLookup, shortList matrixRequest
	// generated has the reads of datasets by the name of their response's size.
	generated map[string][]matrixRequest
}

func matrixAccount(n int) string { return fmt.Sprint("user", n) }

// newMatrixSite fills the catalogue of a running node, measures the responses of the reads, and stops the node.
func newMatrixSite(ctx context.Context, node *process) (s *matrixSite, err error) {
	s = &matrixSite{node: node, template: node.Dir + ".template", generated: map[string][]matrixRequest{}}
	if s.certificate, err = newLoopbackCertificate(node.fleet.Dir); err != nil {
		return nil, err
	}
	if err := s.fillCatalogue(ctx); err != nil {
		return nil, err
	}

	alone := s.newConnection(plainHTTP1, 0)
	defer alone.close()
	if err := s.prepareLookups(ctx, alone); err != nil {
		return nil, err
	}
	if err := s.generateReads(ctx, alone); err != nil {
		return nil, err
	}

	if err := node.end(syscall.SIGTERM); err != nil {
		return nil, err
	}
	return s, replaceFolder(ctx, s.template, node.Dir)
}

// datasetSizes returns the numbers of files in the datasets, which are also their names.
func datasetSizes() (sizes []int) {
	for files := 1; files <= matrixFiles; files += 1 + files/4 {
		sizes = append(sizes, files)
	}
	return sizes
}

// filesAsJSON returns an array of numbered files, each with some more fields.
func filesAsJSON(scope string, first, count int, fields string) string {
	files := make([]string, count)
	for i := range files {
		files[i] = fmt.Sprintf(`{"scope":%q,"name":"events.%09d.root"%s}`, scope, first+i, fields)
	}
	return "[" + strings.Join(files, ",") + "]"
}

func (s *matrixSite) fillCatalogue(ctx context.Context) error {
	f := s.node.fleet
	names := make([]string, matrixAccounts+1)
	for i := range names {
		names[i] = matrixAccount(i)
	}
	callers, err := f.addAccounts(ctx, names...)
	if err != nil {
		return err
	}
	for _, name := range names {
		s.tokens = append(s.tokens, callers[name].token)
	}

	root, err := f.connect(0)
	if err != nil {
		return err
	}
	defer root.Close()
	if err := addPlaces(ctx, root); err != nil {
		return err
	}

	var postings []posting
	owner := names[0]
	for first := 0; first < matrixFiles; first += datasetFiles {
		files := json.RawMessage(filesAsJSON(owner, first, datasetFiles, sizeAndChecksum))
		postings = append(postings, posting{"/replicas", object{"rse": rseName(0), "files": files}})
	}
	for _, size := range datasetSizes() {
		dataset := fmt.Sprint("/dids/", owner, "/", size)
		postings = append(postings, posting{dataset, object{"type": "DATASET"}})
		for first := 0; first < size; first += datasetFiles {
			files := json.RawMessage(filesAsJSON(owner, first, min(datasetFiles, size-first), ""))
			postings = append(postings, posting{dataset + "/dids", object{"dids": files}})
		}
	}
	return callers["root"].postAll(ctx, postings)
}

func (s *matrixSite) prepareLookups(ctx context.Context, alone *matrixConnection) error {
	owner := matrixAccount(0)
	s.lookup = matrixRequest{method: http.MethodGet, target: "/replicas/" + owner + "/events.000000000.root"}
	s.shortList = matrixRequest{method: http.MethodGet, target: "/replicas/" + owner + "/8"}
	s.bulkLookup = matrixRequest{method: http.MethodPost, target: "/replicas/list", body: `{"dids":` + filesAsJSON(owner, 0, 200, "") + "}"}

	for _, r := range []*matrixRequest{&s.lookup, &s.shortList, &s.bulkLookup} {
		if err := s.measure(ctx, alone, r); err != nil {
			return err
		}
		if r.length == 0 {
			return fmt.Errorf("%s finds nothing", r.target)
		}
	}
	return nil
}

// measure sends a read alone, and notes the length of its response.
func (s *matrixSite) measure(ctx context.Context, alone *matrixConnection, r *matrixRequest) error {
	r.length = anyLength
	got := alone.send(ctx, *r, s.tokens[0], false)
	if got.err != nil {
		return fmt.Errorf("%s fails even alone: %w", r.target, got.err)
	}
	if got.status != http.StatusOK {
		return fmt.Errorf("%s fails even alone, with %s", r.target, got)
	}

	r.length = got.length
	return nil
}

// generateReads finds, for each size of responses, the routes whose response reaches that size with some dataset.
func (s *matrixSite) generateReads(ctx context.Context, alone *matrixConnection) error {
	operations, err := requests.ReadOperations()
	if err != nil {
		return err
	}

	for _, o := range operations {
		if !isRead(o) || isExcused(o) {
			continue
		}
		reads, err := s.readsOfDatasets(ctx, alone, o)
		if err != nil {
			return err
		}

		for _, size := range responseSizes {
			i := slices.IndexFunc(reads, func(r matrixRequest) bool { return r.length >= size.bytes })
			if i >= 0 && reads[i].length < 2*size.bytes {
				s.generated[size.name] = append(s.generated[size.name], reads[i])
			}
		}
	}

	for _, size := range responseSizes {
		if len(s.generated[size.name]) == 0 {
			return fmt.Errorf("no route has a response of %d bytes", size.bytes)
		}
		fmt.Printf("generated-%s has %d routes\n", size.name, len(s.generated[size.name]))
	}
	return nil
}

// readsOfDatasets returns a route's measured request for each dataset, or nothing if the route does not read datasets.
func (s *matrixSite) readsOfDatasets(ctx context.Context, alone *matrixConnection, o *requests.Operation) (reads []matrixRequest, err error) {
	for _, size := range datasetSizes() {
		built, err := ordinaryRequest(o, routeUser{name: matrixAccount(0), subject: strconv.Itoa(size)})
		if err != nil {
			return nil, err
		}
		reads = append(reads, matrixRequest{method: built.method, target: built.target, body: string(built.body)})
	}
	if reads[0] == reads[1] {
		return nil, nil
	}

	if s.measure(ctx, alone, &reads[0]) != nil {
		return nil, nil //nolint:nilerr // the route reads only files, or needs an administrator
	}
	for i := range reads {
		if err := s.measure(ctx, alone, &reads[i]); err != nil {
			return nil, err
		}
	}
	return reads, nil
}

func (s *matrixSite) url(p protocol) string { return p.scheme() + "://" + s.node.HTTP }

// startNode starts the node with a new copy of the catalogue, and does not wait for it.
func (s *matrixSite) startNode(ctx context.Context, flags []string, p protocol) error {
	if err := replaceFolder(ctx, s.node.Dir, s.template); err != nil {
		return err
	}

	if p != plainHTTP1 {
		flags = slices.Concat(flags, s.certificate.serveFlags(), []string{fmt.Sprint("--http2=", p == tlsHTTP2)})
	}
	s.node.fleet.Serve = flags
	if err := s.node.start(); err != nil {
		return err
	}

	s.node.Running.Client = &http.Client{Timeout: time.Minute, Transport: &http.Transport{
		DisableKeepAlives: true, TLSClientConfig: &tls.Config{RootCAs: s.certificate.pool},
	}}
	return nil
}

// replaceFolder makes a folder a copy of another. Unlike os.CopyFS, it keeps the permissions.
func replaceFolder(ctx context.Context, folder, original string) error {
	if err := os.RemoveAll(folder); err != nil {
		return err
	}
	if output, err := exec.CommandContext(ctx, "cp", "-a", original, folder).CombinedOutput(); err != nil {
		return fmt.Errorf("copy %s: %w: %s", original, err, output)
	}
	return nil
}
