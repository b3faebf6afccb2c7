package main

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/internal/timing"
	"github.com/dapple-catalogue/dapple/tools/bench/httpload"
)

// The server puts names together, because pgbench has only numbers. Series have 5 digits and rows 10, as with appendName.
const (
	firstSeries = 10_000
	firstRow    = 1_000_000_000
)

// postgresName returns the SQL for a name, given the SQL for its series and its row.
func postgresName(series, row string) string {
	return "'mc26_14TeV.0badcafe.AOD.merge.' || " + series + " || '._' || " + row + " || '.pool.root.1'"
}

// insert returns a statement that registers files, given the SQL for their name, their RSE and the rest of the query.
// Like the files of dapple bench, they have no MD5.
func (s schema) insert(name, rse, from string) string {
	return fmt.Sprintf(s.register, "SELECT "+name+", "+rse+", 1048576::bigint, '0cc737eb'::text, NULL::jsonb "+from)
}

// pgbenchScript returns the script of a workload, and how many files one run of it writes or reads.
func (s schema) pgbenchScript(workload string) (script string, items int) {
	switch workload {
	case "register":
		return fmt.Sprintf("\\set series %d + :client_id\n\\set row :row + 1\n", firstSeries+1) +
			s.insert(postgresName(":series", ":row"), "'BENCH_0001'::text", ""), 1
	case "lookup", "lookup-single":
		return fmt.Sprintf("\\set row %d + random(1, %d)\n", firstRow, known) +
			"SELECT * FROM replicas WHERE scope = 'bench' AND name = " + postgresName(strconv.Itoa(firstSeries), ":row"), 1
	default:
		return "SELECT * FROM replicas WHERE scope = 'bench' ORDER BY name, rse", known
	}
}

// prepare makes the tables and, with seed, the files that reads find. Each has two replicas, as in dapple bench.
func (s schema) prepare(ctx context.Context, url string, seed bool) error {
	statements := []string{s.tables}
	if seed {
		rows := fmt.Sprintf("FROM generate_series(%d, %d) i, unnest('{BENCH_0001,BENCH_0002}'::text[]) rse ORDER BY i, rse", firstRow+1, firstRow+known)
		statements = append(statements, s.insert(postgresName(strconv.Itoa(firstSeries), "i"), "rse", rows), "VACUUM ANALYZE")
	}
	return runStatements(ctx, url, statements...)
}

// measure runs a workload against the primary. pgbench sends all but bulk writes, because it cannot send a COPY.
func (p postgresPrograms) measure(ctx context.Context, n *nodes, s schema, w workload, d time.Duration) (httpload.Result, error) {
	if w.name == "register-bulk" || w.name == bulkUnordered || hasMetadata(w) {
		return measureBulk(ctx, n, s, w, d)
	}
	var err error
	script, items := s.pgbenchScript(w.name)
	if w.name == lookupLarge {
		script, err = prepareLargePostgres(ctx, n, w)
		items = 1
	} else {
		err = s.prepare(ctx, n.urls[0], w.name != "register")
	}
	if err != nil {
		return httpload.Result{}, err
	}
	if err := p.pgbench(ctx, n, w, script, d); err != nil {
		return httpload.Result{}, err
	}
	logs, err := filepath.Glob(filepath.Join(n.folder, "pgbench_log.*")) // one per thread
	if err != nil {
		return httpload.Result{}, err
	}
	from, to := w.meter.first.at, w.meter.last.at
	var latencies []time.Duration
	for _, name := range logs {
		log, err := os.Open(name)
		if err != nil {
			return httpload.Result{}, err
		}
		latencies, err = appendLatencies(latencies, log, from, to)
		if err = errors.Join(err, log.Close()); err != nil {
			return httpload.Result{}, fmt.Errorf("read %s: %w", name, err)
		}
	}
	return summarize(latencies, items, to.Sub(from)), nil
}

// pgbench runs a script, and runs the workload's meter for d after the warm-up.
// The script runs a second longer, so that the end of the server's processes for the clients is not measured.
func (p postgresPrograms) pgbench(ctx context.Context, n *nodes, w workload, script string, d time.Duration) error {
	file := filepath.Join(n.folder, "script.sql")
	if err := os.WriteFile(file, []byte(script+"\n"), 0o600); err != nil {
		return err
	}
	cmd := exec.CommandContext(ctx, p.path("pgbench"), "--no-vacuum", "--protocol", "prepared", "--file", file, "--log",
		"--client", strconv.Itoa(w.clients), "--jobs", strconv.Itoa(min(w.clients, runtime.NumCPU())),
		"--time", strconv.Itoa(int((warmup+w.warming+d)/time.Second)+1), "--define", "row="+strconv.Itoa(firstRow), n.urls[0])
	var out bytes.Buffer
	cmd.Dir, cmd.Stdout, cmd.Stderr = n.folder, &out, &out
	if err := cmd.Start(); err != nil {
		return err
	}
	_ = timing.Sleep(ctx, warmup+w.warming) // if ctx ends, Wait reports it
	w.meter.start()
	_ = timing.Sleep(ctx, d)
	w.meter.stop()
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("pgbench: %w: %s", err, out.Bytes()[:min(out.Len(), 2000)])
	}
	return nil
}

// appendLatencies reads a log of pgbench, and appends the latencies of the transactions that ended between two times.
func appendLatencies(latencies []time.Duration, log io.Reader, from, to time.Time) ([]time.Duration, error) {
	lines := bufio.NewScanner(log)
	for lines.Scan() {
		var client, number, took, script, seconds, micros int64
		if _, err := fmt.Sscan(lines.Text(), &client, &number, &took, &script, &seconds, &micros); err != nil {
			return nil, fmt.Errorf("line %q: %w", lines.Text(), err)
		}
		if end := time.Unix(seconds, micros*1000); !end.Before(from) && end.Before(to) {
			latencies = append(latencies, time.Duration(took)*time.Microsecond)
		}
	}
	return latencies, lines.Err()
}

// summarize returns the rates and percentiles of the requests that succeeded in a span of time.
func summarize(latencies []time.Duration, items int, span time.Duration) httpload.Result {
	count := len(latencies)
	if count == 0 {
		return httpload.Result{Example: "no transaction ended in the measured time"}
	}
	slices.Sort(latencies)
	rate := float64(count) / span.Seconds()
	return httpload.Result{
		Seconds: span.Seconds(), Requests: int64(count), Items: int64(count * items),
		RequestsPerSecond: rate, ItemsPerSecond: rate * float64(items), P50: perMille(latencies, 500), P99: perMille(latencies, 990),
	}
}

// perMille returns the milliseconds that p of 1,000 sorted latencies do not exceed.
func perMille(sorted []time.Duration, p int) float64 {
	return sorted[(len(sorted)*p+999)/1000-1].Seconds() * 1000
}
