package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/timing"
)

// queries names the measurement of five questions about the metadata of files. It prints its own table.
const queries = "queries"

const (
	minQueryFiles, maxQueryFiles = 3000, 1_000_000
	// queryKinds is the number of values of the key kind.
	queryKinds = 10
	// queryRound is the time for which a round repeats a question, because the CPU time has steps of 10 ms.
	queryRound = 300 * time.Millisecond
	// queryIdle is the time for which the servers must have been idle before the first question. A node
	// compacts its store after 10 s without writes.
	queryIdle = 15 * time.Second
)

// queryFile returns a file with five keys, whose values are independent of each other and of the name.
func queryFile(i int) client.NewFile {
	file, random := largeFile(i), rand.New(rand.NewPCG(uint64(i), 0))
	file.Name = fmt.Sprintf("data/run%04d/part-%07d.parquet", i/largeDataset, i)
	file.Meta = map[string]any{
		"sample": fmt.Sprint("S", random.IntN(2000)), "kind": fmt.Sprint("K", random.IntN(queryKinds)), "score": random.IntN(10_000),
		"release": fmt.Sprint("1.", random.IntN(20)), "checked": random.IntN(2) == 0,
	}
	return file
}

// metadataQuestion is a question with the number of lines of its answer.
type metadataQuestion struct {
	name, query string
	// statements are equivalent, and PostgreSQL's row shows the one that takes the least CPU time.
	statements []string
	lines      int
}

func metadataQuestions(files int) []metadataQuestion {
	var ofSample, inRange int
	for i := range files {
		meta := queryFile(i).Meta
		if meta["sample"] == "S7" {
			ofSample++
		}
		if score := meta["score"].(int); score >= 5000 && score < 5045 {
			inRange++
		}
	}
	where := func(conditions string) string { return "where=" + url.QueryEscape(conditions) }
	forms := func(statement string, parts ...string) (all []string) {
		for _, part := range parts {
			all = append(all, strings.ReplaceAll(statement, "?", part))
		}
		return all
	}
	const list, totals = "SELECT name, bytes, adler32 FROM files WHERE ? ORDER BY ", "count(*), sum(bytes) FROM files"
	ofKind := []string{`meta @> '{"kind": "K3"}'`, `meta->>'kind' = 'K3'`}
	return []metadataQuestion{
		{"equality", where(`{"sample": "S7"}`), forms(list+"name", `meta @> '{"sample": "S7"}'`, `meta->>'sample' = 'S7'`), ofSample},
		{
			"range", where(`{"score.gte": 5000, "score.lt": 5045}`),
			forms(list+"name", "(meta->'score')::numeric BETWEEN 5000 AND 5044", "meta @@ '$.score >= 5000 && $.score < 5045'"), inRange,
		},
		{"top 50", where(`{"kind": "K3"}`) + "&sort=-bytes&page_size=50", forms(list+"bytes DESC, name LIMIT 50", ofKind...), 50},
		{"count", where(`{"kind": "K3"}`) + "&count=true", forms("SELECT "+totals+" WHERE ?", ofKind...), 1},
		{"facet", "count=true&group_by=kind", forms("SELECT ?, "+totals+" GROUP BY 1 ORDER BY 2 DESC", "meta->>'kind'"), queryKinds},
	}
}

// queryTimer loads a system with files, and times the questions without an index and with one.
type queryTimer struct {
	files, rounds int
	questions     []metadataQuestion
	// build names the rows of Dapple. It is empty for PostgreSQL.
	build string
}

// measureQueries prints a row for each size, system and question.
func (c *options) measureQueries(ctx context.Context) error {
	if c.Files = min(c.Files, maxQueryFiles); c.Files < minQueryFiles || c.Rounds < 1 {
		return fmt.Errorf("%s needs at least %d files and one round", queries, minQueryFiles)
	}
	const heading = "| files | system | question | lines | median CPU time, ms |"
	return c.compareSizes(ctx, queries, heading, func(files int) measurements {
		t := queryTimer{files: files, rounds: c.Rounds, questions: metadataQuestions(files)}
		current, other := t, t
		current.build, other.build = own, "baseline"
		return measurements{"dapple": current.measureDapple, "baseline": other.measureDapple, "postgres": t.measurePostgres}
	})
}

func (t queryTimer) measureDapple(ctx context.Context, n *nodes) error {
	c, err := connect(n)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := errors.Join(loadLarge(ctx, c, 0), awaitBackfill(ctx, c), t.addFiles(ctx, c)); err != nil {
		return err
	}
	forms := func(q metadataQuestion) []string { return []string{q.query} }
	ask := func(query string) (int, error) { return countFileLines(ctx, n, c, query) }
	if err := t.timeQuestions(ctx, n, t.build, forms, ask); err != nil {
		return err
	}
	if err := indexMetadata(ctx, n, c, "sample", "kind"); err != nil {
		return err
	}
	return t.timeQuestions(ctx, n, t.build+", indexed", forms, ask)
}

// indexMetadata returns when queries use the index of each key. Only then can a page without time rule out all files.
func indexMetadata(ctx context.Context, n *nodes, c *client.Client, keys ...string) error {
	setting := map[string]string{"value": strings.Join(keys, ",")}
	if err := c.Call(ctx, http.MethodPut, []string{"cluster", "settings", "indexed-metadata"}, setting, nil); err != nil {
		return err
	}
	for len(keys) > 0 {
		if err := timing.Sleep(ctx, time.Second); err != nil {
			return err
		}
		response, err := getFiles(ctx, n, c, "page_size=1&page_time=1ns&where="+url.QueryEscape(`{"`+keys[0]+`": "absent"}`))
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

func (t queryTimer) addFiles(ctx context.Context, c *client.Client) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for first := 0; first < t.files && ctx.Err() == nil; first += largeDataset {
		group.Go(func() error {
			var batch []client.NewFile
			for i := first; i < min(first+largeDataset, t.files); i++ {
				batch = append(batch, queryFile(i))
			}
			return c.AddReplicas(ctx, largeRSE(0), batch)
		})
	}
	return group.Wait()
}

func (t queryTimer) measurePostgres(ctx context.Context, n *nodes) error {
	conn, err := pgx.Connect(ctx, n.urls[0])
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }()
	if _, err := conn.Exec(ctx, `CREATE TABLE files (name text PRIMARY KEY, bytes bigint, adler32 text, meta jsonb);
		SET work_mem = '256MB'; SET jit = off; SET max_parallel_workers_per_gather = 0`); err != nil {
		return err
	}
	rows := pgx.CopyFromSlice(t.files, func(i int) ([]any, error) {
		file := queryFile(i)
		return []any{file.Name, file.Bytes, file.Adler32, file.Meta}, nil
	})
	if _, err := conn.CopyFrom(ctx, pgx.Identifier{"files"}, []string{"name", "bytes", "adler32", "meta"}, rows); err != nil {
		return err
	}
	forms := func(q metadataQuestion) []string { return q.statements }
	ask := func(statement string) (int, error) { return countResultRows(ctx, conn, statement) }
	for _, stage := range []struct{ system, preparation string }{
		{"postgres", "VACUUM ANALYZE"}, {"postgres, GIN", "CREATE INDEX ON files USING gin (meta jsonb_path_ops)"},
	} {
		if _, err := conn.Exec(ctx, stage.preparation); err != nil {
			return err
		}
		if err := t.timeQuestions(ctx, n, stage.system, forms, ask); err != nil {
			return err
		}
	}
	return nil
}

// timeQuestions prints the rows of one system. Reads cause compactions too, which change the cost of later reads. So it
// repeats all questions until they have met the same store.
func (t queryTimer) timeQuestions(ctx context.Context, n *nodes, system string, forms func(metadataQuestion) []string, ask func(string) (int, error)) error {
	for {
		if err := n.awaitIdle(ctx, queryIdle); err != nil {
			return err
		}
		before, _, err := t.readCompactions(ctx, n)
		if err != nil {
			return err
		}
		var rows strings.Builder
		for _, q := range t.questions {
			took, err := t.timeQuestion(n, q, forms(q), ask)
			if err != nil {
				return fmt.Errorf("%s: %s: %w", system, q.name, err)
			}
			fmt.Fprintf(&rows, "| %d | %s | %s | %d | %s |\n", t.files, system, q.name, q.lines, number(took))
		}
		after, running, err := t.readCompactions(ctx, n)
		if err != nil {
			return err
		}
		if !running && slices.Equal(before, after) {
			fmt.Print(rows.String())
			return nil
		}
	}
}

// timeQuestion returns the CPU time of the cheapest form of a question. A response with the wrong number of lines is an error.
func (t queryTimer) timeQuestion(n *nodes, q metadataQuestion, forms []string, ask func(string) (int, error)) (float64, error) {
	var medians []float64
	for _, form := range forms {
		took, err := t.medianCPUTime(n, func() error {
			lines, err := ask(form)
			if err == nil && lines != q.lines {
				return fmt.Errorf("%d lines instead of %d", lines, q.lines)
			}
			return err
		})
		if err != nil {
			return 0, err
		}
		medians = append(medians, took)
	}
	return slices.Min(medians), nil
}

// medianCPUTime returns the servers' milliseconds per request, after one request has warmed their caches.
func (t queryTimer) medianCPUTime(n *nodes, ask func() error) (float64, error) {
	if err := ask(); err != nil {
		return 0, err
	}
	var times []float64
	for range t.rounds {
		cpu, requests := meter{used: n.processorTime}, 0
		for cpu.start(); requests == 0 || time.Since(cpu.first.at) < queryRound; requests++ {
			if err := ask(); err != nil {
				return 0, err
			}
		}
		if cpu.stop(); cpu.err != nil {
			return 0, cpu.err
		}
		times = append(times, (cpu.last.used-cpu.first.used).Seconds()*1000/float64(requests))
	}
	slices.Sort(times)
	return times[len(times)/2], nil
}

// readCompactions returns the number of finished compactions of each Dapple node, and whether one is running.
func (t queryTimer) readCompactions(ctx context.Context, n *nodes) (finished []string, running bool, err error) {
	if t.build == "" {
		return nil, false, nil
	}

	for _, address := range n.urls {
		metrics, err := ask(ctx, http.MethodGet, address+"/metrics", nil)
		if err != nil {
			return nil, false, err
		}

		total, errTotal := metricValue(string(metrics), "dapple_pebble_compactions_total")
		current, errCurrent := metricValue(string(metrics), "dapple_pebble_compactions_running")
		if err := errors.Join(errTotal, errCurrent); err != nil {
			return nil, false, fmt.Errorf("%s: %w", address, err)
		}

		finished = append(finished, total)
		running = running || current != "0"
	}
	return finished, running, nil
}

// metricValue returns the value of a metric without labels from a node's metrics.
func metricValue(metrics, name string) (string, error) {
	_, rest, found := strings.Cut(metrics, "\n"+name+" ")
	if !found {
		return "", fmt.Errorf("no metric %s", name)
	}

	value, _, _ := strings.Cut(rest, "\n")
	return value, nil
}
