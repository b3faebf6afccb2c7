package main

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// postgresSearch has a table of files with a jsonb column. No question concerns replicas, so it stands for both schemas.
type postgresSearch struct{ conn *pgx.Conn }

func openPostgresSearch(ctx context.Context, n *nodes) (search, error) {
	conn, err := pgx.Connect(ctx, n.urls[0])
	return postgresSearch{conn}, err
}

func (p postgresSearch) addFiles(ctx context.Context, files int) error {
	if _, err := p.conn.Exec(ctx, `CREATE TABLE files (name text PRIMARY KEY, bytes bigint, adler32 text, meta jsonb);
		SET work_mem = '256MB'; SET max_parallel_workers_per_gather = 0`); err != nil {
		return err
	}

	rows := pgx.CopyFromSlice(files, func(i int) ([]any, error) {
		file := queryFile(i)
		return []any{file.Name, file.Bytes, file.Adler32, file.Meta}, nil
	})
	if _, err := p.conn.CopyFrom(ctx, pgx.Identifier{"files"}, []string{"name", "bytes", "adler32", "meta"}, rows); err != nil {
		return err
	}

	_, err := p.conn.Exec(ctx, "VACUUM ANALYZE")
	return err
}

func (p postgresSearch) addIndex(ctx context.Context) error {
	_, err := p.conn.Exec(ctx, "CREATE INDEX ON files USING gin (meta jsonb_path_ops)")
	return err
}

func (postgresSearch) forms(q metadataQuestion) []string { return q.statements }

func (p postgresSearch) ask(ctx context.Context, statement string) (lines int, err error) {
	rows, err := p.conn.Query(ctx, statement)
	if err != nil {
		return 0, err
	}
	for rows.Next() {
		lines++
	}
	return lines, rows.Err()
}

func (postgresSearch) compactions(context.Context) (finished string, running bool, err error) {
	return "", false, nil
}

func (p postgresSearch) close(ctx context.Context) { _ = p.conn.Close(ctx) }
