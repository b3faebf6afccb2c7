package main

import (
	"bytes"
	"context"
	"crypto/md5" //nolint:gosec // the paths of deterministic RSEs have this sum
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
)

// dappleCatalogue serves the core routes by Rucio's API, in JSON.
type dappleCatalogue struct {
	*nodes
	token string
}

func openDapple(ctx context.Context, n *nodes) (catalogue, error) {
	c, err := connect(n)
	if err != nil {
		return nil, err
	}
	defer c.Close()

	if err := loadLarge(ctx, c, 0); err != nil {
		return nil, err
	}
	return dappleCatalogue{n, c.Token()}, awaitBackfill(ctx, c)
}

// routeFile is a file in the body of a request.
type routeFile struct {
	Scope   string `json:"scope"`
	Name    string `json:"name"`
	Bytes   *int64 `json:"bytes,omitempty"`
	Adler32 string `json:"adler32,omitempty"`
	State   string `json:"state,omitempty"`
}

func routeFiles(names []string, state string) []routeFile {
	files := make([]routeFile, len(names))
	for i, name := range names {
		files[i] = routeFile{Scope: "bench", Name: name, State: state}
	}
	return files
}

// pfnsOf returns the PFNs of files at the first RSE.
func pfnsOf(names []string) []string {
	pfns := make([]string, len(names))
	for i, name := range names {
		sum := md5.Sum([]byte("bench:" + name)) //nolint:gosec // no secret
		pfns[i] = fmt.Sprintf("davs://se0.example.org:443/data/bench/%02x/%02x/%s", sum[0], sum[1], name)
	}
	return pfns
}

// call sends a request, whose response must name a number of files. A body of nil is left out.
func (d dappleCatalogue) call(ctx context.Context, method, path string, body map[string]any, files int) error {
	var encoded []byte
	if body != nil {
		var err error
		if encoded, err = json.Marshal(body); err != nil {
			return err
		}
	}

	response, err := askAs(ctx, d.token, method, d.urls[0]+path, encoded)
	if err != nil {
		return err
	}
	if found := bytes.Count(response, []byte(`"scope"`)); found != files {
		return fmt.Errorf("%s %s: %d files instead of %d", method, path, found, files)
	}
	return nil
}

func (d dappleCatalogue) registerAt(ctx context.Context, rse string, names []string) error {
	files := routeFiles(names, "")
	for i, name := range names {
		size, adler32 := contentOf(name)
		files[i].Bytes, files[i].Adler32 = &size, adler32
	}
	return d.call(ctx, http.MethodPost, "/replicas", map[string]any{"rse": rse, "files": files}, 0)
}

func (d dappleCatalogue) register(ctx context.Context, names []string) error {
	return d.registerAt(ctx, largeRSE(0), names)
}

func (d dappleCatalogue) addCopies(ctx context.Context, names []string) error {
	return d.registerAt(ctx, largeRSE(1), names)
}

func (d dappleCatalogue) lookUp(ctx context.Context, names []string) error {
	return d.call(ctx, http.MethodPost, "/replicas/list", map[string]any{"dids": routeFiles(names, "")}, len(names))
}

func (d dappleCatalogue) lookUpOne(ctx context.Context, names []string) error {
	return d.call(ctx, http.MethodGet, "/replicas/bench/"+names[0], nil, 1)
}

func (d dappleCatalogue) findByPFN(ctx context.Context, names []string) error {
	return d.call(ctx, http.MethodPost, "/replicas/dids", map[string]any{"rse": largeRSE(0), "pfns": pfnsOf(names)}, len(names))
}

func (d dappleCatalogue) setState(ctx context.Context, names []string) error {
	return d.call(ctx, http.MethodPut, "/replicas", map[string]any{"rse": largeRSE(1), "files": routeFiles(names, "U")}, 0)
}

func (d dappleCatalogue) deleteCopies(ctx context.Context, names []string) error {
	return d.call(ctx, http.MethodDelete, "/replicas", map[string]any{"rse": largeRSE(1), "files": routeFiles(names, "")}, 0)
}

func (d dappleCatalogue) declareBad(ctx context.Context, names []string) error {
	body, err := json.Marshal(map[string]any{"pfns": pfnsOf(names), "reason": "test"})
	if err != nil {
		return err
	}

	refused, err := askAs(ctx, d.token, http.MethodPost, d.urls[0]+"/replicas/bad", body)
	if err != nil {
		return err
	}
	if string(bytes.TrimSpace(refused)) != "{}" {
		return fmt.Errorf("not declared: %.300s", refused)
	}
	return nil
}

// tidyUp waits until the node has begun the compaction that follows a pause of the writes.
func (d dappleCatalogue) tidyUp(ctx context.Context) error { return timing.Sleep(ctx, compactionPause) }

// compactionPause is the time after which a node without writes has begun to compact its store. It does so after 10 s, and checks every 2 s.
const compactionPause = 15 * time.Second

// deferUpkeep ends a pause, which is fewer than 50 writes in 2 s.
func (d dappleCatalogue) deferUpkeep(ctx context.Context) error {
	for range 120 {
		if err := d.register(ctx, []string{"busy"}); err != nil {
			return err
		}
	}
	return nil
}

func (dappleCatalogue) close(context.Context) {}
