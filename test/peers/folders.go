package main

import (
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
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
)

// folders names the measurement of a portal's questions. It prints its own table, because it compares sizes as well as systems.
const folders = "folders"

// The files of lookupLarge lie in subfolders of the folder data. Of each largeDataset files, the first has one copy.
const subfolders = 100

// folderQuestion is a question with its query in Dapple, and in PostgreSQL with one row per replica or per file.
type folderQuestion struct {
	name, query, ofReplicas, ofFiles string
	// repeats is the number of requests per round, so that the median of a short request is steady.
	repeats int
	lines   func(files int) int
}

// skipScan finds each subfolder by one search in the index. The character 0 follows the slash.
const skipScan = `WITH RECURSIVE found(name) AS (
	SELECT min(name) FROM $table WHERE scope = 'bench' AND name >= 'data/' AND name < 'data0'
	UNION ALL SELECT (SELECT min(name) FROM $table WHERE scope = 'bench' AND name >= 'data/' || split_part(found.name, '/', 2) || '0' AND name < 'data0')
	FROM found WHERE name IS NOT NULL) SELECT split_part(name, '/', 2) FROM found WHERE name IS NOT NULL LIMIT 1000`

func folderQuestions() []folderQuestion {
	const below = "WHERE scope = 'bench' AND name >= 'data/' AND name < 'data0'"
	const totals = "SELECT split_part(name, '/', 2), count(*), sum(bytes) FROM "
	eachFolder := func(int) int { return subfolders }
	return []folderQuestion{{
		name: "first page of a folder", query: "prefix=data/&delimiter=/&page_size=1000", repeats: 50, lines: eachFolder,
		ofReplicas: strings.ReplaceAll(skipScan, "$table", "replicas"), ofFiles: strings.ReplaceAll(skipScan, "$table", "files"),
	}, {
		name: "totals of its subfolders", query: "prefix=data/&delimiter=/&totals=true", repeats: 1, lines: eachFolder,
		ofReplicas: totals + "(SELECT DISTINCT ON (name) name, bytes FROM replicas " + below + " ORDER BY name) f GROUP BY 1 ORDER BY 1",
		ofFiles:    totals + "files " + below + " GROUP BY 1 ORDER BY 1",
	}, {
		name: "files with fewer than two copies", query: "fewer_copies_than=2", repeats: 1,
		lines:      func(files int) int { return (files + largeDataset - 1) / largeDataset },
		ofReplicas: "SELECT name FROM replicas WHERE scope = 'bench' GROUP BY name HAVING count(*) < 2 ORDER BY name",
		ofFiles:    "SELECT name, bytes, adler32, rses FROM files WHERE scope = 'bench' AND cardinality(rses) < 2 ORDER BY name",
	}, {
		name: "its 50 largest files", query: "prefix=data/&sort=-bytes&page_size=50", repeats: 1, lines: func(int) int { return 50 },
		ofReplicas: "SELECT DISTINCT name, bytes, adler32 FROM replicas " + below + " ORDER BY bytes DESC, name LIMIT 50",
		ofFiles:    "SELECT name, bytes, adler32, rses FROM files " + below + " ORDER BY bytes DESC, name LIMIT 50",
	}}
}

// folderTimer loads a system with files, and times the folderQuestions.
type folderTimer struct {
	files, rounds int
	idle          time.Duration
	out           io.Writer
	// baseline is set for the other build of Dapple.
	baseline bool
}

// measureFolders prints a row for each size, system and question.
func (c *options) measureFolders(ctx context.Context) error {
	if c.Files < subfolders || c.Rounds < 1 {
		return fmt.Errorf("%s needs at least %d files and one round", folders, subfolders)
	}
	const heading = "| files | system | question | lines | first time, ms | median of the next times, ms | their mean CPU time, ms |"
	return c.compareSizes(ctx, folders, heading, func(files int) measurements {
		t := folderTimer{files: files, rounds: c.Rounds, idle: 15 * time.Second, out: os.Stdout}
		other := t
		other.baseline = true
		return measurements{"dapple": t.measureDapple, "baseline": other.measureDapple, "postgres": t.measurePostgres}
	})
}

func (t folderTimer) measureDapple(ctx context.Context, n *nodes) error {
	c, err := connect(n)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := errors.Join(loadLarge(ctx, c, 0), t.addFiles(ctx, c), n.awaitIdle(ctx, t.idle)); err != nil {
		return err
	}
	system := own
	if t.baseline {
		system = "baseline"
	}
	return t.timeQuestions(n, system, func(q folderQuestion) (int, error) { return countFileLines(ctx, n, c, q.query) })
}

// countFileLines returns the number of lines with which the first node responds to a query for files.
func countFileLines(ctx context.Context, n *nodes, c *client.Client, query string) (int, error) {
	response, err := getFiles(ctx, n, c, query)
	if err != nil {
		return 0, err
	}
	var lines lineCounter
	_, err = io.Copy(&lines, response.Body)
	return int(lines), errors.Join(err, response.Body.Close())
}

func getFiles(ctx context.Context, n *nodes, c *client.Client, query string) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, n.urls[0]+"/files/bench?"+query, nil)
	if err != nil {
		return nil, err
	}
	request.Header.Set("X-Rucio-Auth-Token", c.Token())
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

func (t folderTimer) addFiles(ctx context.Context, c *client.Client) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(4)
	for first := 0; first < t.files && ctx.Err() == nil; first += largeDataset {
		group.Go(func() error {
			var batch []client.NewFile
			for i := first; i < min(first+largeDataset, t.files); i++ {
				file := largeFile(i)
				file.Name = fmt.Sprintf("data/%d/%s", i*subfolders/t.files, file.Name)
				batch = append(batch, file)
			}
			dataset := first / largeDataset
			if err := c.AddReplicas(ctx, largeRSE(dataset), batch); err != nil || len(batch) == 1 {
				return err
			}
			return c.AddReplicas(ctx, largeRSE(dataset+7), batch[1:])
		})
	}
	return group.Wait()
}

func (t folderTimer) measurePostgres(ctx context.Context, n *nodes) error {
	conn, err := pgx.Connect(ctx, n.urls[0])
	if err != nil {
		return err
	}
	defer func() { _ = conn.Close(ctx) }()
	for _, statement := range []string{
		fmt.Sprintf(`CREATE TABLE files AS SELECT text 'bench' AS scope, 'data/' || i::bigint * %[1]d / %[2]d || '/' || %[3]s AS name,
			(ARRAY['SITE_' || i / 1000 %% %[4]d, 'SITE_' || (i / 1000 + 7) %% %[4]d])[1:least(1 + i %% 1000, 2)] AS rses,
			('x' || substr(md5('content' || i), 9, 8))::bit(32)::bigint AS bytes, left(md5('content' || i), 8) AS adler32, md5('file' || i)::uuid AS guid
			FROM generate_series(0, %[2]d - 1) i`, subfolders, t.files, largeNameSQL("i"), largeRSEs),
		"CREATE TABLE replicas AS SELECT scope, name, unnest(rses) AS rse, bytes, adler32, guid FROM files",
		"ALTER TABLE files ADD PRIMARY KEY (scope, name)", "ALTER TABLE replicas ADD PRIMARY KEY (scope, name, rse)",
		"VACUUM ANALYZE", "CHECKPOINT",
		"SET work_mem = '256MB'", "SET random_page_cost = 1.1", "SET jit = off",
	} {
		if _, err := conn.Exec(ctx, statement); err != nil {
			return err
		}
	}
	return errors.Join(n.awaitIdle(ctx, t.idle),
		t.timeQuestions(n, "postgres, a row per replica", func(q folderQuestion) (int, error) { return countResultRows(ctx, conn, q.ofReplicas) }),
		t.timeQuestions(n, "postgres, a row per file", func(q folderQuestion) (int, error) { return countResultRows(ctx, conn, q.ofFiles) }))
}

func countResultRows(ctx context.Context, conn *pgx.Conn, statement string) (lines int, err error) {
	rows, err := conn.Query(ctx, statement)
	if err != nil {
		return 0, err
	}
	for rows.Next() {
		lines++
	}
	return lines, rows.Err()
}

// timeQuestions prints the rows of one system. A response with the wrong number of lines is an error.
func (t folderTimer) timeQuestions(n *nodes, system string, ask func(folderQuestion) (lines int, err error)) error {
	for _, q := range folderQuestions() {
		if t.baseline && strings.Contains(q.query, "sort=") {
			continue // release 0.6.0 cannot sort
		}
		cpu := meter{used: n.processorTime}
		want := q.lines(t.files)
		var times []float64
		for range 1 + t.rounds*q.repeats {
			began := time.Now()
			if lines, err := ask(q); err != nil || lines != want {
				return errors.Join(err, fmt.Errorf("%s: %s: %d lines instead of %d", system, q.name, lines, want))
			}
			times = append(times, time.Since(began).Seconds()*1000)
			if len(times) == 1 {
				cpu.start()
			}
		}
		if cpu.stop(); cpu.err != nil {
			return cpu.err
		}
		first, next := times[0], times[1:]
		slices.Sort(next)
		row := []string{strconv.Itoa(t.files), system, q.name, strconv.Itoa(want), number(first), number(next[len(next)/2])}
		row = append(row, number((cpu.last.used-cpu.first.used).Seconds()*1000/float64(len(next))))
		fmt.Fprintf(t.out, "| %s |\n", strings.Join(row, " | "))
	}
	return nil
}
