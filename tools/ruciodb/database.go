package ruciodb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/dapple-catalogue/dapple/client"
)

// Config says which database to read.
type Config struct {
	// URL is postgres://user@host/database with the parameters of libpq, such as search_path, which is the
	// schema with Rucio's tables.
	URL string
	// User and Password are used instead of those of the URL if they are not "".
	User, Password string
	// Connections is the maximum number of connections. The default is 4.
	Connections int
	// PathAlgorithm is lfn2pfn_algorithm_default in Rucio's configuration. The default is hash.
	PathAlgorithm string
}

// ErrConfig is returned, wrapped, by Open for a URL that cannot be parsed.
var ErrConfig = errors.New("wrong setting")

// Database serves reads of Rucio's API from its database. It is safe for concurrent use.
type Database struct {
	pool          *pgxpool.Pool
	mux           *http.ServeMux
	storage       storageCache
	pathAlgorithm string
	// zeroIsOff is set if the priority 0 switches a protocol off.
	zeroIsOff bool
}

// connectionParameters are the defaults for each connection. The URL can override them.
var connectionParameters = map[string]string{
	"application_name": "dapple migrate",
	// Most SQL queries take milliseconds. The slowest one counts all of Rucio's records of replicas declared bad.
	"statement_timeout": "300s",
}

// Open connects to a database. It fails if tables, columns or privileges that the reads need are missing. The
// caller closes the Database.
func Open(ctx context.Context, cfg Config) (*Database, error) {
	settings, err := pgxpool.ParseConfig(cfg.URL)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	connection := settings.ConnConfig
	connection.User, connection.Password = cmp.Or(cfg.User, connection.User), cmp.Or(cfg.Password, connection.Password)
	for name, value := range connectionParameters {
		connection.RuntimeParams[name] = cmp.Or(connection.RuntimeParams[name], value)
	}
	connection.RuntimeParams["default_transaction_read_only"] = "on"
	settings.MaxConns = int32(cmp.Or(cfg.Connections, 4))
	pool, err := pgxpool.NewWithConfig(ctx, settings)
	if err != nil {
		return nil, err
	}
	d := &Database{pool: pool, mux: http.NewServeMux(), pathAlgorithm: cmp.Or(cfg.PathAlgorithm, algorithmHash)}
	d.registerRoutes()
	if err := d.checkSchema(ctx); err != nil {
		pool.Close()
		return nil, err
	}
	return d, nil
}

// Close closes the connections. The caller must first close all response bodies that it has not read to the end.
func (d *Database) Close() { d.pool.Close() }

// ClientConfig returns the settings of a client that reads from the database.
func (d *Database) ClientConfig() client.Config {
	// The token is a dummy: the database connection is already authenticated, but package client requires a token.
	return client.Config{URLs: []string{"http://rucio"}, Transport: d, Token: "none", Attempts: 1}
}

// checkSchema runs EXPLAIN on every SQL statement of this package, which reveals missing tables, columns and
// privileges without reading data. It also refuses a Rucio database with several virtual organisations (VOs).
func (d *Database) checkSchema(ctx context.Context) error {
	conn, err := d.pool.Acquire(ctx)
	if err != nil {
		return err
	}
	defer conn.Release()
	for _, statement := range append(allStatements(), otherVOsQuery) {
		statement = "EXPLAIN " + statement
		described, err := conn.Conn().Prepare(ctx, "", statement)
		if err == nil {
			_, err = conn.Exec(ctx, statement, make([]any, len(described.ParamOIDs))...)
		}
		if err != nil {
			return addAdvice(ctx, conn.Conn(), err)
		}
	}
	var others []string
	if err := conn.QueryRow(ctx, otherVOsQuery).Scan(&others); err != nil {
		return err
	}
	if len(others) > 0 {
		return fmt.Errorf("the database has several VOs (%s): copy it over Rucio's REST API", strings.Join(others, ", "))
	}
	return conn.QueryRow(ctx, `SELECT atthasdef `+priorityColumn).Scan(&d.zeroIsOff)
}

// priorityColumn is an SQL fragment that selects a protocol priority column, whose default reveals the Rucio version.
// Up to Rucio 38 the default is 0, for disabled. Version 39 made 0 the first choice, and removed the default.
const priorityColumn = `FROM pg_attribute WHERE attrelid = 'rse_protocols'::regclass AND attname = 'read_wan'`

// otherVOsQuery returns the names of all VOs except the default one. With several VOs, account and scope names
// include their VO.
const otherVOsQuery = `SELECT coalesce(array_agg(vo::text), '{}') FROM vos WHERE vo <> 'def'`

// addAdvice wraps the PostgreSQL error of an SQL statement with advice on how to fix it.
func addAdvice(ctx context.Context, conn *pgx.Conn, err error) error {
	failure, ok := errors.AsType[*pgconn.PgError](err)
	if !ok {
		return err
	}
	switch failure.Code {
	case "42P01": // undefined_table
		var schemas []string
		const find = `SELECT coalesce(array_agg(schemaname::text), '{}') FROM pg_tables WHERE tablename = 'replicas'`
		if conn.QueryRow(ctx, find).Scan(&schemas) == nil && len(schemas) > 0 {
			return fmt.Errorf("%w; Rucio's tables are in the schema %s: name it in the URL, as in ?search_path=%s",
				err, strings.Join(schemas, " or "), schemas[0])
		}
		return fmt.Errorf("%w; this is not Rucio's database", err)
	case "42703": // undefined_column
		version := "of unknown revision"
		var revision string
		if conn.QueryRow(ctx, `SELECT version_num FROM alembic_version`).Scan(&revision) == nil {
			version = "at revision " + revision
		}
		return fmt.Errorf("%w; the schema of this database (%s) is older or newer than what is supported: upgrade Rucio, or use its REST API", err, version)
	case "42501": // insufficient_privilege
		return fmt.Errorf("%w; let the role read it, see docs/tools/moving-from-rucio.md", err)
	}
	return err
}
