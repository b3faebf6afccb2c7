package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// postgresCatalogue serves the core routes with prepared statements. It has no JSON, PFNs, permissions or change feed to deal with.
type postgresCatalogue struct {
	schema schema
	conn   *pgx.Conn
}

// namedFiles is the condition for the files of a request.
const namedFiles = "scope = 'bench' AND name = ANY($1)"

// openCatalogue adds an index by RSE and a table of bad replicas, which Dapple has too. The server takes no checkpoint, and
// vacuums only when asked. The index is on an expression, so that the planner never prefers it to the primary key.
func (s schema) openCatalogue(ctx context.Context, n *nodes) (catalogue, error) {
	err := runStatements(ctx, n.urls[0], s.tables, "CREATE INDEX ON "+s.states+" ((rse || ''))",
		"CREATE TABLE bad (LIKE "+s.states+" INCLUDING INDEXES, reason text); DROP INDEX bad_expr_idx",
		"ALTER SYSTEM SET autovacuum = off", "ALTER SYSTEM SET checkpoint_timeout = '1d'", "SELECT pg_reload_conf()",
		"ALTER DATABASE postgres SET enable_seqscan = off", genericPlans)
	if err != nil {
		return nil, err
	}

	conn, err := pgx.Connect(ctx, n.urls[0])
	return postgresCatalogue{s, conn}, err
}

func (p postgresCatalogue) registerAt(ctx context.Context, rse string, names []string) error {
	var files fileColumns
	for _, name := range names {
		size, adler32 := contentOf(name)
		files.add(name, size, adler32)
	}
	return p.schema.registerFiles(ctx, p.conn, rse, files)
}

func (p postgresCatalogue) register(ctx context.Context, names []string) error {
	return p.registerAt(ctx, "1", names)
}

func (p postgresCatalogue) addCopies(ctx context.Context, names []string) error {
	return p.registerAt(ctx, "2", names)
}

func (p postgresCatalogue) lookUp(ctx context.Context, names []string) error {
	tag, err := p.conn.Exec(ctx, "SELECT * FROM replicas WHERE "+namedFiles, names)
	if err != nil {
		return err
	}

	rows := int(tag.RowsAffected())
	if rows != len(names) && rows != 2*len(names) {
		return fmt.Errorf("%d rows for %d files", rows, len(names))
	}
	return nil
}

func (p postgresCatalogue) lookUpOne(ctx context.Context, names []string) error {
	return expectRows(ctx, p.conn, 1, "SELECT * FROM replicas WHERE scope = 'bench' AND name = $1", names[0])
}

func (p postgresCatalogue) findByPFN(ctx context.Context, names []string) error {
	return expectRows(ctx, p.conn, len(names), "SELECT scope, name FROM replicas WHERE rse = '1' AND "+namedFiles, names)
}

// where selects the replicas of a request's files at an RSE, in the table of states.
func (p postgresCatalogue) where(rse string) string {
	return " WHERE rse = '" + rse + "' AND " + fmt.Sprintf(p.schema.ofFiles, namedFiles)
}

func (p postgresCatalogue) setState(ctx context.Context, names []string) error {
	return expectRows(ctx, p.conn, len(names), "UPDATE "+p.schema.states+" SET state = 'U'"+p.where("2"), names)
}

func (p postgresCatalogue) deleteCopies(ctx context.Context, names []string) error {
	return expectRows(ctx, p.conn, len(names), "DELETE FROM "+p.schema.states+p.where("2"), names)
}

func (p postgresCatalogue) declareBad(ctx context.Context, names []string) error {
	update := "UPDATE " + p.schema.states + " SET state = 'B'" + p.where("1") + " RETURNING *"
	return expectRows(ctx, p.conn, len(names), "WITH declared AS ("+update+") INSERT INTO bad SELECT *, 'test' FROM declared", names)
}

func (p postgresCatalogue) tidyUp(ctx context.Context) error {
	_, err := p.conn.Exec(ctx, "VACUUM ANALYZE")
	return err
}

func (postgresCatalogue) deferUpkeep(context.Context) error { return nil }

func (p postgresCatalogue) close(ctx context.Context) { _ = p.conn.Close(ctx) }
