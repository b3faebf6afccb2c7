package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// dappleSearch answers with GET /files.
type dappleSearch struct {
	*nodes
	client *client.Client
}

func openDappleSearch(_ context.Context, n *nodes) (search, error) {
	c, err := connect(n)
	return dappleSearch{n, c}, err
}

func (d dappleSearch) addFiles(ctx context.Context, files int) error {
	if err := errors.Join(loadLarge(ctx, d.client, 0), awaitBackfill(ctx, d.client)); err != nil {
		return err
	}

	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for first := 0; first < files && ctx.Err() == nil; first += largeDataset {
		group.Go(func() error {
			var batch []client.NewFile
			for i := first; i < min(first+largeDataset, files); i++ {
				batch = append(batch, queryFile(i))
			}
			return d.client.AddReplicas(ctx, largeRSE(0), batch)
		})
	}
	return group.Wait()
}

// addIndex returns when queries use the index of each key. Only then can a page without time rule out all files.
func (d dappleSearch) addIndex(ctx context.Context) error {
	keys := []string{"sample", "kind"}
	setting := map[string]string{"value": strings.Join(keys, ",")}
	if err := d.client.Call(ctx, http.MethodPut, []string{"cluster", "settings", "indexed-metadata"}, setting, nil); err != nil {
		return err
	}
	for len(keys) > 0 {
		if err := timing.Sleep(ctx, time.Second); err != nil {
			return err
		}
		response, err := d.getFiles(ctx, "page_size=1&page_time=1ns&where="+url.QueryEscape(`{"`+keys[0]+`": "absent"}`))
		if err != nil {
			return err
		}
		response.Body.Close()
		if response.Header.Get("X-Dapple-Next") == "" {
			keys = keys[1:]
		}
	}
	return nil
}

func (dappleSearch) forms(q metadataQuestion) []string { return []string{q.query} }

func (d dappleSearch) ask(ctx context.Context, query string) (int, error) {
	response, err := d.getFiles(ctx, query)
	if err != nil {
		return 0, err
	}
	var lines lineCounter
	_, err = io.Copy(&lines, response.Body)
	return int(lines), errors.Join(err, response.Body.Close())
}

func (d dappleSearch) getFiles(ctx context.Context, query string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, d.urls[0]+"/files/bench?"+query, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-Rucio-Auth-Token", d.client.Token())
	request.Header.Set("Accept-Encoding", "identity")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return nil, err
	}
	if response.StatusCode != http.StatusOK {
		return nil, errors.Join(errors.New(response.Status), response.Body.Close())
	}
	return response, nil
}

func (d dappleSearch) compactions(ctx context.Context) (finished string, running bool, err error) {
	metrics, err := ask(ctx, http.MethodGet, d.urls[0]+"/metrics", nil)
	if err != nil {
		return "", false, err
	}

	finished, errFinished := metricValue(string(metrics), "dapple_pebble_compactions_total")
	current, errCurrent := metricValue(string(metrics), "dapple_pebble_compactions_running")
	return finished, current != "0", errors.Join(errFinished, errCurrent)
}

func (d dappleSearch) close(context.Context) { d.client.Close() }

// metricValue returns the value of a metric without labels from a node's metrics.
func metricValue(metrics, name string) (string, error) {
	_, rest, found := strings.Cut(metrics, "\n"+name+" ")
	if !found {
		return "", fmt.Errorf("no metric %s", name)
	}

	value, _, _ := strings.Cut(rest, "\n")
	return value, nil
}

// lineCounter counts the lines that are written to it.
type lineCounter int

func (c *lineCounter) Write(b []byte) (int, error) {
	*c += lineCounter(bytes.Count(b, []byte{'\n'}))
	return len(b), nil
}
