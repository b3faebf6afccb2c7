package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// schema is a way to keep replicas in PostgreSQL. Each schema has a table or a view "replicas" with the same columns, so
// all reads are the same.
type schema struct {
	// system names its column in the results.
	system string
	tables string
	// register adds the rows of the query %s, which has the columns name, rse, bytes, adler32 and meta.
	register string
	// states is the table with a row per replica. ofFiles selects its rows, given a condition %s on scope and name.
	states, ofFiles string
	// bare is set if the schema checks nothing, so that COPY can fill it.
	bare bool
}

// bareTable is the least that PostgreSQL can do. It accepts two replicas of a file with different checksums.
func bareTable() schema {
	return schema{
		system: "postgres", bare: true, states: "replicas", ofFiles: "%s",
		tables: `CREATE TABLE replicas (scope text, name text, rse text, bytes bigint, adler32 text, md5 text, state text,
			PRIMARY KEY (scope, name, rse))`,
		register: `INSERT INTO replicas SELECT 'bench', name, rse, bytes, adler32, NULL, 'A'
			FROM (%s) given (name, rse, bytes, adler32, meta)`,
	}
}

// realSchema has files, and replicas with a foreign key. Like Dapple, it refuses a whole request if a file exists with
// another size or checksum: no id is found for that file, and NOT NULL fails.
//
// The join is FULL, because PostgreSQL then cannot choose a nested loop, which would take quadratic time.
func realSchema() schema {
	return schema{
		system: "postgres-real", states: "copies", ofFiles: "file IN (SELECT id FROM files WHERE %s)",
		tables: `CREATE TABLE files (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, scope text NOT NULL, name text NOT NULL,
				bytes bigint NOT NULL CHECK (bytes >= 0), adler32 text CHECK (adler32 ~ '^[0-9a-f]{8}$'), md5 text, meta jsonb,
				UNIQUE (scope, name));
			CREATE TABLE copies (file bigint NOT NULL REFERENCES files, rse text, state text NOT NULL, PRIMARY KEY (file, rse));
			CREATE VIEW replicas AS SELECT scope, name, rse, bytes, adler32, md5, state FROM files JOIN copies ON file = id`,
		register: `WITH given (name, rse, bytes, adler32, meta) AS (%s),
			added AS (INSERT INTO files (scope, name, bytes, adler32, meta) SELECT 'bench', name, bytes, adler32, meta FROM given
				ON CONFLICT (scope, name) DO NOTHING RETURNING id, name, bytes, adler32)
			INSERT INTO copies SELECT coalesce(added.id, (SELECT id FROM files f
				WHERE f.scope = 'bench' AND (f.name, f.bytes, f.adler32) = (given.name, given.bytes, given.adler32))), rse, 'A'
			FROM given FULL JOIN added USING (name, bytes, adler32)`,
	}
}

// fileColumns are the files of one request, with an array per column. meta may be nil.
type fileColumns struct {
	names, adler32 []string
	bytes          []int64
	meta           [][]byte
}

func (f *fileColumns) add(name string, bytes int64, adler32 string) {
	f.names = append(f.names, name)
	f.bytes = append(f.bytes, bytes)
	f.adler32 = append(f.adler32, adler32)
}

// registerFiles adds a replica of each file, in one prepared statement.
func (s schema) registerFiles(ctx context.Context, conn *pgx.Conn, rse string, files fileColumns) error {
	const given = `SELECT name, $1::text, bytes, adler32, meta
		FROM unnest($2::text[], $3::bigint[], $4::text[], $5::jsonb[]) columns (name, bytes, adler32, meta)`
	return expectRows(ctx, conn, len(files.names), fmt.Sprintf(s.register, given), rse, files.names, files.bytes, files.adler32, files.meta)
}

// expectRows runs a statement, which must return or change a number of rows.
func expectRows(ctx context.Context, conn *pgx.Conn, rows int, statement string, arguments ...any) error {
	tag, err := conn.Exec(ctx, statement, arguments...)
	if err != nil {
		return err
	}
	if tag.RowsAffected() != int64(rows) {
		return fmt.Errorf("%d rows instead of %d: %s", tag.RowsAffected(), rows, statement)
	}
	return nil
}

// runStatements runs each statement on a connection of its own.
func runStatements(ctx context.Context, url string, statements ...string) error {
	for _, statement := range statements {
		if _, err := countRows(ctx, url, statement); err != nil {
			return fmt.Errorf("%s: %w", statement, err)
		}
	}
	return nil
}
