package main

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// queries names the measurement of five questions about the metadata of files. It prints its own table.
const queries = "queries"

const (
	minQueryFiles, maxQueryFiles = 3000, 1_000_000
	// queryKinds is the number of values of the key kind.
	queryKinds = 10
	// queryRound is the time for which a round repeats a question, because the CPU time has steps of 10 ms.
	queryRound = 300 * time.Millisecond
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

// search is a system's way to answer questions about metadata.
type search interface {
	addFiles(ctx context.Context, files int) error
	// addIndex returns when the keys sample and kind have an index.
	addIndex(ctx context.Context) error
	// forms returns the equivalent ways to ask a question. ask sends one of them, and returns the number of lines of the response.
	forms(q metadataQuestion) []string
	ask(ctx context.Context, form string) (lines int, err error)
	// compactions returns the number of finished compactions, and whether one is running.
	compactions(ctx context.Context) (finished string, running bool, err error)
	close(ctx context.Context)
}

// searcher is a server with its search.
type searcher struct {
	server
	search search
}

// queryTimer loads the systems with files, and times the questions without an index and with one.
type queryTimer struct {
	files     int
	questions []metadataQuestion
}

func (q metadataQuestion) row(indexed bool) workload {
	row := workload{name: q.name, title: fmt.Sprintf("%d lines", q.lines), metric: metric{unit: "ms of CPU time", less: true}}
	if indexed {
		row.name += ", indexed"
	}
	return row
}

// measureQueries prints a row for each question, without an index and with one.
func (c *options) measureQueries(ctx context.Context) error {
	c.Files = min(c.Files, maxQueryFiles)
	if c.Files < minQueryFiles {
		return fmt.Errorf("%s needs at least %d files", queries, minQueryFiles)
	}

	t := queryTimer{files: c.Files, questions: metadataQuestions(c.Files)}
	var rows []workload
	for _, indexed := range []bool{false, true} {
		for _, q := range t.questions {
			rows = append(rows, q.row(indexed))
		}
	}
	return c.sideBySide(ctx, queries, rows, func(results *comparison, servers []server) error { return t.measure(ctx, results, servers) })
}

func (t queryTimer) measure(ctx context.Context, results *comparison, servers []server) error {
	var searchers []searcher
	for _, s := range servers {
		opened, err := s.openSearch(ctx, s.nodes)
		if err != nil {
			return fmt.Errorf("%s: %w", s.name, err)
		}
		defer opened.close(ctx)
		searchers = append(searchers, searcher{s, opened})
	}

	for _, indexed := range []bool{false, true} {
		if err := t.prepare(ctx, searchers, indexed); err != nil {
			return err
		}
		for range results.rounds {
			for _, s := range searchers {
				if err := t.timeQuestions(ctx, results, s, indexed); err != nil {
					return fmt.Errorf("%s: %w", s.name, err)
				}
			}
		}
	}
	return nil
}

// prepare adds the files or their index, and waits until the servers are idle. That is not measured, so all servers work at once.
func (t queryTimer) prepare(ctx context.Context, searchers []searcher, indexed bool) error {
	group, ctx := errgroup.WithContext(ctx)
	for _, s := range searchers {
		group.Go(func() (err error) {
			if indexed {
				err = s.search.addIndex(ctx)
			} else {
				err = s.search.addFiles(ctx, t.files)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			return s.awaitIdle(ctx, compactionPause)
		})
	}
	return group.Wait()
}

// timeQuestions runs one round at one server. Reads cause compactions too, whose CPU time is not that of a question. So it
// repeats the round until no compaction has fallen into it.
func (t queryTimer) timeQuestions(ctx context.Context, results *comparison, s searcher, indexed bool) error {
	for {
		before, _, err := s.search.compactions(ctx)
		if err != nil {
			return err
		}

		times := make([]float64, len(t.questions))
		for i, q := range t.questions {
			if times[i], err = s.timeQuestion(ctx, q); err != nil {
				return fmt.Errorf("%s: %w", q.name, err)
			}
		}

		after, running, err := s.search.compactions(ctx)
		if err != nil {
			return err
		}
		if !running && before == after {
			for i, q := range t.questions {
				results.keep(q.row(indexed), s.server, times[i])
			}
			return nil
		}

		if err := s.awaitIdle(ctx, time.Second); err != nil {
			return err
		}
	}
}

// timeQuestion returns the CPU time of the cheapest form of a question. A response with the wrong number of lines is an error.
func (s searcher) timeQuestion(ctx context.Context, q metadataQuestion) (float64, error) {
	var times []float64
	for _, form := range s.search.forms(q) {
		took, err := s.millisPerRequest(func() error {
			lines, err := s.search.ask(ctx, form)
			if err == nil && lines != q.lines {
				return fmt.Errorf("%d lines instead of %d", lines, q.lines)
			}
			return err
		})
		if err != nil {
			return 0, err
		}
		times = append(times, took)
	}
	return slices.Min(times), nil
}

// millisPerRequest returns the server's CPU time per request, after one request has warmed its caches.
func (s searcher) millisPerRequest(ask func() error) (float64, error) {
	if err := ask(); err != nil {
		return 0, err
	}

	requests := 0
	took, err := s.cost(func() error {
		for began := time.Now(); time.Since(began) < queryRound; requests++ {
			if err := ask(); err != nil {
				return err
			}
		}
		return nil
	})
	return took.Seconds() * 1000 / float64(requests), err
}
