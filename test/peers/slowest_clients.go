package main

import (
	"bytes"
	"context"
	"fmt"
	"net/http"

	"github.com/jackc/pgx/v5"
)

// webClient is a client of Dapple or etcd. It writes at one of the nodes, and reads and scans at a follower.
type webClient struct {
	web                   *http.Client
	token, writer, reader string
}

func newWebClient(ctx context.Context, n *nodes, number int, token string) webClient {
	transport := &http.Transport{DisableCompression: true}
	context.AfterFunc(ctx, transport.CloseIdleConnections)
	return webClient{web: &http.Client{Transport: transport}, token: token, writer: n.urls[number%len(n.urls)], reader: n.urls[0]}
}

// expect sends a request whose response must contain a text.
func (c webClient) expect(ctx context.Context, part, method, url string, body []byte) error {
	text, err := askWith(ctx, c.web, c.token, method, url, body)
	if err != nil {
		return err
	}
	return containing(part)(text)
}

// metricMarks returns a steadyTarget.marks that reads metrics without labels from the first node. metrics has their
// names by the name of the work.
func metricMarks(n *nodes, metrics map[string]string) func(context.Context) (map[string]string, error) {
	return func(ctx context.Context) (map[string]string, error) {
		text, err := ask(ctx, http.MethodGet, n.urls[0]+"/metrics", nil)
		if err != nil {
			return nil, err
		}
		marks := map[string]string{}
		for work, metric := range metrics {
			_, rest, found := bytes.Cut(text, []byte("\n"+metric+" "))
			if !found {
				return nil, fmt.Errorf("%s has no metric %s", n.urls[0], metric)
			}
			value, _, _ := bytes.Cut(rest, []byte("\n"))
			marks[work] = string(value)
		}
		return marks, nil
	}
}

type dappleClient struct{ webClient }

func openDapple(ctx context.Context, n *nodes) (steadyTarget, error) {
	c, err := connect(n)
	if err != nil {
		return steadyTarget{}, err
	}
	defer c.Close()
	err = loadLarge(ctx, c, 0)
	token := c.Token()
	return steadyTarget{
		connect: func(ctx context.Context, number int) (steadyClient, error) {
			return dappleClient{newWebClient(ctx, n, number, token)}, nil
		},
		marks: metricMarks(n, map[string]string{
			"snapshots": "dapple_fsm_snapshot_seconds_count", "truncations": "dapple_raft_first_index", "compactions": "dapple_pebble_compactions_total",
		}),
	}, err
}

func (c dappleClient) write(ctx context.Context, series, first, count int) error {
	body := fmt.Appendf(nil, `{"rse":%q,"files":[`, largeRSE(0))
	for i := range count {
		body = append(appendName(append(body, `{"scope":"bench","name":"`...), series, first+i), `","bytes":1048576,"adler32":"0cc737eb"},`...)
	}
	return c.expect(ctx, "Created", http.MethodPost, c.writer+"/replicas", append(body[:len(body)-1], "]}"...))
}

func (c dappleClient) read(ctx context.Context, i int) error {
	return c.expect(ctx, largeRSE(0), http.MethodGet, c.reader+"/replicas/bench/"+string(appendName(nil, seeded, i)), nil)
}

func (c dappleClient) scan(ctx context.Context) error {
	text, err := askWith(ctx, c.web, c.token, http.MethodGet, c.reader+"/files/bench?fewer_copies_than=1", nil)
	if err != nil {
		return err
	}
	if len(text) > 0 {
		return fmt.Errorf("the scan found files without a copy: %.200s", text)
	}
	return nil
}

type etcdClient struct{ webClient }

func openEtcd(_ context.Context, n *nodes) (steadyTarget, error) {
	return steadyTarget{
		connect: func(ctx context.Context, number int) (steadyClient, error) {
			return etcdClient{newWebClient(ctx, n, number, "")}, nil
		},
		marks: metricMarks(n, map[string]string{"snapshots": "etcd_snap_fsync_duration_seconds_count"}),
	}, nil
}

func (c etcdClient) write(ctx context.Context, series, first, count int) error {
	if count == 1 {
		return c.expect(ctx, `"revision"`, http.MethodPost, c.writer+etcdPut, appendPut(nil, series, first))
	}
	return c.expect(ctx, `"succeeded":true`, http.MethodPost, c.writer+etcdTxn, appendTxn(nil, appendName, series, first, count))
}

func (c etcdClient) read(ctx context.Context, i int) error {
	return c.expect(ctx, `"kvs":[`, http.MethodPost, c.reader+etcdRange, append(appendKey([]byte(`{"key":`), seeded, i), '}'))
}

// scan counts the keys. A filter on their records would make etcd hold all values in memory at once.
func (c etcdClient) scan(ctx context.Context) error {
	return c.expect(ctx, `"count":`, http.MethodPost, c.reader+etcdRange, []byte(`{"key":"AA==","range_end":"AA==","count_only":true}`))
}

type postgresClient struct{ copier }

// openPostgres makes the table. It also shortens the time between checkpoints from five minutes to one, so that a
// run sees some.
func openPostgres(ctx context.Context, n *nodes) (steadyTarget, error) {
	for _, statement := range []string{postgresSchema, "ALTER SYSTEM SET checkpoint_timeout = '1min'", "SELECT pg_reload_conf()"} {
		if _, err := countRows(ctx, n.urls[0], statement); err != nil {
			return steadyTarget{}, err
		}
	}
	return steadyTarget{
		connect: func(ctx context.Context, _ int) (steadyClient, error) {
			conn, err := pgx.Connect(ctx, n.urls[0])
			if err != nil {
				return nil, err
			}
			context.AfterFunc(ctx, func() { _ = conn.PgConn().Conn().Close() }) // unlike conn, the socket is safe for concurrent use
			return &postgresClient{copier{conn: conn, names: appendName}}, nil
		},
		marks: func(ctx context.Context) (map[string]string, error) { return postgresMarks(ctx, n.urls[0]) },
	}, nil
}

func postgresMarks(ctx context.Context, url string) (map[string]string, error) {
	conn, err := pgx.Connect(ctx, url)
	if err != nil {
		return nil, err
	}
	defer func() { _ = conn.Close(ctx) }()
	var checkpoint, vacuums string
	err = conn.QueryRow(ctx, "SELECT checkpoint_lsn::text, pg_stat_get_autovacuum_count('replicas'::regclass)::text FROM pg_control_checkpoint()").Scan(&checkpoint, &vacuums)
	return map[string]string{"checkpoints": checkpoint, "vacuums": vacuums}, err
}

// expect runs a prepared statement, which must return or change a number of rows.
func (c *postgresClient) expect(ctx context.Context, rows int64, statement, argument string) error {
	tag, err := c.conn.Exec(ctx, statement, argument)
	if err != nil {
		return err
	}
	if tag.RowsAffected() != rows {
		return fmt.Errorf("%s, with %s: %d rows instead of %d", statement, argument, tag.RowsAffected(), rows)
	}
	return nil
}

func (c *postgresClient) write(ctx context.Context, series, first, count int) error {
	if count > 1 {
		return c.copyRows(ctx, series, first, count)
	}
	return c.expect(ctx, 1, postgresInsert("$1", "'BENCH_0001'"), string(appendName(nil, series, first)))
}

func (c *postgresClient) read(ctx context.Context, i int) error {
	return c.expect(ctx, 1, "SELECT * FROM replicas WHERE scope = 'bench' AND name = $1", string(appendName(nil, seeded, i)))
}

func (c *postgresClient) scan(ctx context.Context) error {
	return c.expect(ctx, 0, "SELECT name FROM replicas WHERE state <> $1", "A")
}
