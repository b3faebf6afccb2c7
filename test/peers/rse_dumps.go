package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/dapple-catalogue/dapple/client"
)

// rseDumps names the measurement of dumps of one RSE. It prints its own table, because it compares sizes as well as systems.
const rseDumps = "rse-dumps"

// dumpedRSE has the first length of every period files of lookupLarge.
type dumpedRSE struct {
	name           string
	length, period int
	isRecent       bool // its replicas are registered after all others, so that the store keeps their records together
}

// dumpedRSEs returns RSEs with 1,000 replicas and with 1 % of all replicas. Each has numbered and hashed names.
func dumpedRSEs(files int) []dumpedRSE {
	return []dumpedRSE{
		{"FEW_SCATTERED", 1, files / 1000, false},
		{"FEW_IN_DATASETS", 200, files/5 + largeDataset, false},
		{"PERCENT_SCATTERED", 1, 50, false},
		{"PERCENT_RECENT", 1, 49, true},
		{"PERCENT_IN_DATASETS", largeDataset, 49 * largeDataset, false},
	}
}

func (r dumpedRSE) files(all int) (numbers []int) {
	for i := range all {
		if i%r.period < r.length {
			numbers = append(numbers, i)
		}
	}
	return numbers
}

// dumpTimer loads a system with files, and times the dumps of dumpedRSEs.
type dumpTimer struct {
	files, rounds int
	idle          time.Duration
	out           io.Writer
}

// measureRSEDumps prints a row for each size, system and RSE.
func (c *options) measureRSEDumps(ctx context.Context) error {
	if c.Files < smallFiles || c.Rounds < 1 {
		return fmt.Errorf("%s needs at least %d files and one round", rseDumps, smallFiles)
	}
	return c.compareSizes(ctx, rseDumps, "| replicas | system | RSE | lines | first dump, ms | median of the next dumps, ms |", func(files int) measurements {
		t := dumpTimer{files: files, rounds: c.Rounds, idle: 15 * time.Second, out: os.Stdout}
		return measurements{"dapple": t.measureDapple, "postgres": t.measurePostgres}
	})
}

func (t dumpTimer) measureDapple(ctx context.Context, n *nodes) error {
	c, err := connect(n)
	if err != nil {
		return err
	}
	defer c.Close()
	err = errors.Join(c.AddScope(ctx, "root", "bench"), t.fillRSEs(ctx, c, false), addLargeFiles(ctx, c, t.files), n.awaitIdle(ctx, t.idle))
	if err := errors.Join(err, t.fillRSEs(ctx, c, true), n.awaitIdle(ctx, t.idle)); err != nil {
		return err
	}
	return t.timeDumps("dapple", func(rse string, to io.Writer) error {
		request, err := newDumpRequest(ctx, n.urls[0], c.Token(), rse)
		if err != nil {
			return err
		}
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			return err
		}
		_, err = io.Copy(to, response.Body)
		return errors.Join(err, response.Body.Close())
	})
}

// fillRSEs adds either the recent dumpedRSEs or the others, with their replicas.
func (t dumpTimer) fillRSEs(ctx context.Context, c *client.Client, recent bool) (err error) {
	for _, r := range dumpedRSEs(t.files) {
		if r.isRecent != recent {
			continue
		}
		err = errors.Join(err, c.AddRSE(ctx, r.name, client.RSESettings{}))
		for numbers := range slices.Chunk(r.files(t.files), largeDataset) {
			var batch []client.NewFile
			for _, i := range numbers {
				batch = append(batch, largeFile(i))
			}
			if err == nil {
				err = c.AddReplicas(ctx, r.name, batch)
			}
		}
	}
	return err
}

// newDumpRequest asks for a dump without compression, which PostgreSQL does not use either.
func newDumpRequest(ctx context.Context, url, token, rse string) (*http.Request, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url+"/dumps/replicas?rse_expression="+rse, nil)
	if err == nil {
		request.Header.Set("X-Rucio-Auth-Token", token)
		request.Header.Set("Accept-Encoding", "identity")
	}
	return request, err
}

// postgresDumps are the query for the lines of Dapple's dump, and the cheapest query for the same replicas.
var postgresDumps = [][2]string{
	{"postgres", `SELECT rse, scope, name, adler32, bytes, created, scope || '/' || overlay(left(md5(scope || ':' || name), 4) placing '/' from 3 for 0) || '/' || name,
		created, 'A' FROM replicas WHERE rse = '$1' ORDER BY scope, name`},
	{"postgres, unsorted and without paths", "SELECT rse, scope, name, adler32, bytes, created, created, 'A' FROM replicas WHERE rse = '$1'"},
}

func (t dumpTimer) measurePostgres(ctx context.Context, n *nodes) error {
	if _, err := prepareLargePostgres(ctx, n, workload{files: t.files}); err != nil {
		return err
	}
	conn, err := pgx.Connect(ctx, n.urls[0])
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }()
	statements := []string{"ALTER TABLE replicas ADD created timestamp(0) DEFAULT now()"}
	for _, r := range dumpedRSEs(t.files) {
		statements = append(statements, fmt.Sprintf(`INSERT INTO replicas SELECT 'bench', %s, '%s', ('x' || substr(md5('content' || i), 9, 8))::bit(32)::bigint,
			left(md5('content' || i), 8), md5('file' || i)::uuid FROM generate_series(0, %d) i WHERE i %% %d < %d`, largeNameSQL("i"), r.name, t.files-1, r.period, r.length))
	}
	for _, statement := range append(statements, "CREATE INDEX ON replicas (rse)", "VACUUM ANALYZE replicas", "CHECKPOINT") {
		if _, err := conn.Exec(ctx, statement); err != nil {
			return err
		}
	}
	err = n.awaitIdle(ctx, t.idle)
	for _, query := range postgresDumps {
		err = errors.Join(err, t.timeDumps(query[0], func(rse string, to io.Writer) error {
			_, err := conn.PgConn().CopyTo(ctx, to, "COPY ("+strings.Replace(query[1], "$1", rse, 1)+") TO STDOUT")
			return err
		}))
	}
	return err
}

// timeDumps prints the rows of one system. A dump with the wrong number of lines is an error.
func (t dumpTimer) timeDumps(system string, dump func(rse string, to io.Writer) error) error {
	for _, r := range dumpedRSEs(t.files) {
		want := len(r.files(t.files))
		var times []float64
		for range 1 + t.rounds {
			var lines lineCounter
			began := time.Now()
			if err := dump(r.name, &lines); err != nil || int(lines) != want {
				return errors.Join(err, fmt.Errorf("%s: the dump of %s has %d lines of %d", system, r.name, lines, want))
			}
			times = append(times, time.Since(began).Seconds()*1000)
		}
		slices.Sort(times[1:])
		row := []string{strconv.Itoa(2 * t.files), system, r.name, strconv.Itoa(want), number(times[0]), number(times[1+t.rounds/2])}
		fmt.Fprintf(t.out, "| %s |\n", strings.Join(row, " | "))
	}
	return nil
}

// lineCounter counts the lines that are written to it.
type lineCounter int

func (c *lineCounter) Write(b []byte) (int, error) {
	*c += lineCounter(bytes.Count(b, []byte{'\n'}))
	return len(b), nil
}
