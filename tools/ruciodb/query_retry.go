package ruciodb

import (
	"context"
	"errors"
	"io"
	"net"
	"time"

	"github.com/cenkalti/backoff/v7"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// retryTimeout is the time for which an SQL query is retried while the database is unreachable or cancels it.
const retryTimeout = 4 * time.Minute

// queryRows runs an SQL query on Rucio's database and returns its rows. It retries after transient errors.
func queryRows[T any](ctx context.Context, d *Database, row pgx.RowToFunc[T], sql string, args ...any) ([]T, error) {
	found, err := backoff.Retry(ctx, func() ([]T, error) {
		rows, err := d.pool.Query(ctx, sql, args...)
		if err != nil {
			return nil, markPermanent(err)
		}
		all, err := pgx.CollectRows(rows, row)
		return all, markPermanent(err)
	}, backoff.WithMaxElapsedTime(retryTimeout))
	return found, backoff.LastError(err)
}

// markPermanent wraps an error that is not transient, so that it is not retried.
func markPermanent(err error) error {
	if err == nil || isTransient(err) {
		return err
	}
	return backoff.Permanent(err)
}

// isTransient reports whether an error comes from a broken connection, or from a server that is restarting, has
// too many connections, or is a standby with a replication conflict.
func isTransient(err error) bool {
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok {
		switch failure.Code[:2] {
		// These are PostgreSQL's error classes for connection exceptions, transaction rollbacks, insufficient
		// resources and operator intervention.
		case "08", "40", "53", "57":
			return failure.Code != "57014" // query_canceled: it took longer than statement_timeout
		}
		return false
	}
	var network net.Error
	return errors.As(err, &network) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, io.EOF) || pgconn.SafeToRetry(err)
}
