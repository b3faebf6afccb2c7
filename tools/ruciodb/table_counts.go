package ruciodb

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// Branches of an SQL CASE expression that give the reason why a migration skips a row of Rucio's table t. $1 lists
// the scopes to migrate, or is null for all.
const (
	hiddenScope = ` WHEN t.scope NOT IN (SELECT scope FROM scopes WHERE status <> 'D') THEN 'in a deleted scope'
		WHEN t.scope <> ALL($1::text[]) THEN 'in a scope that was not asked for'`
	hiddenRSE     = ` WHEN t.rse_id IN (SELECT id FROM rses WHERE deleted) THEN 'at a deleted RSE'`
	hiddenAccount = ` WHEN t.account IN (SELECT account FROM accounts WHERE status = 'DELETED') THEN 'of a deleted account'`
	hiddenNone    = ` WHEN false THEN ''`
)

// copiedTables maps each Rucio table that a migration reads to branches of an SQL CASE expression. Each branch
// matches rows that the migration skips, and gives the reason.
var copiedTables = map[string]string{
	"accounts":         ` WHEN status = 'DELETED' THEN 'deleted; it is added as suspended if it owns scopes or rules'`,
	"account_attr_map": hiddenAccount, "account_map": hiddenAccount, "account_limits": hiddenAccount, "account_glob_limits": hiddenAccount,
	"scopes":       ` WHEN status = 'D' THEN 'deleted'`,
	"rses":         ` WHEN deleted THEN 'deleted'`,
	"rse_attr_map": hiddenRSE, "rse_limits": hiddenRSE, "rse_protocols": hiddenRSE, "quarantined_replicas": hiddenRSE, "bad_replicas": hiddenRSE,
	"distances": ` WHEN EXISTS (SELECT FROM rses WHERE deleted AND id IN (src_rse_id, dest_rse_id)) THEN 'at a deleted RSE'
		WHEN src_rse_id = dest_rse_id THEN 'from an RSE to itself'`,
	"dids":     hiddenScope + ` WHEN did_type::text NOT IN ('F', 'D', 'C') THEN 'neither file, dataset nor container'`,
	"did_meta": hiddenScope + ` WHEN jsonb_typeof(meta) IS DISTINCT FROM 'object' OR meta = '{}' THEN 'it has no keys'`,
	"contents": hiddenScope, "rules": hiddenScope, "replicas": hiddenScope + hiddenRSE,
	"subscriptions": hiddenNone, "configs": hiddenNone, "transfer_limits": hiddenNone,
}

// whyNotCopied returns the reason why a migration does not read a table of Rucio's database.
func whyNotCopied(table string) string {
	switch table {
	case "identities":
		return "identities are copied with their accounts, and counted in account_map"
	case "locks", "dataset_locks":
		return "locks are copied and compared with their rules, and not counted"
	case "requests", "sources", "transfer_hops", "collection_replicas", "account_usage", "rse_transfer_limits":
		return "the target derives this from rules, replicas and limits"
	case "rse_usage":
		return "the target counts its replicas; the space that storage reports must be reported again"
	case "archive_contents":
		return "the content of archives is not copied"
	case "bad_pfns":
		return "declarations that rucio-minos has not processed: run it before the last copy"
	case "tokens", "oauth_requests", "heartbeats", "messages", "alembic_version", "vos":
		return "the state of Rucio's own servers and daemons"
	}
	switch {
	case strings.HasPrefix(table, "updated_"):
		return "the work of Rucio's own daemons"
	case strings.Contains(table, "_hist") || strings.HasPrefix(table, "deleted_"):
		return "history is not copied"
	}
	return "this table is not copied"
}

// tablesQuery lists all tables in Rucio's database schema, with PostgreSQL's estimate of their rows and whether the
// database user may read them.
const tablesQuery = `
	SELECT relname::text, greatest(reltuples, 0)::bigint, has_any_column_privilege(oid, 'SELECT') FROM pg_class
	WHERE relkind IN ('r', 'p') AND NOT relispartition AND relnamespace = (SELECT relnamespace FROM pg_class WHERE oid = 'replicas'::regclass)
	ORDER BY 1`

type tableRow struct {
	Name     string
	Estimate int64
	Readable bool
}

// exactRows is the estimated number of rows up to which a Rucio table that is not migrated is counted exactly. For
// a larger table the estimate is reported, because history tables may have billions of rows.
const exactRows = 1_000_000

// tableCount is the number of rows of a table in Rucio's database. Hidden counts the rows that a migration skips,
// by the reason for skipping them.
type tableCount struct {
	Table     string           `json:"table"`
	Records   int64            `json:"records"`
	Estimated bool             `json:"estimated"`
	Hidden    map[string]int64 `json:"hidden"`
	Error     string           `json:"error,omitempty"`
}

// countTables counts the rows of all Rucio tables, so that a migration can report for each table how many rows it
// has copied or skipped.
func (d *Database) countTables(r *http.Request, out io.Writer) error {
	all, err := queryRows(r.Context(), d, pgx.RowToStructByPos[tableRow], tablesQuery)
	if err != nil {
		return err
	}
	var denied []string
	for _, table := range all {
		c := tableCount{Table: table.Name, Hidden: map[string]int64{}}
		_, copied := copiedTables[table.Name]
		if !table.Readable {
			denied = append(denied, table.Name)
		}
		if !table.Readable || !copied && table.Estimate > exactRows {
			c.Records, c.Estimated, c.Hidden[whyNotCopied(table.Name)] = table.Estimate, true, table.Estimate
		} else if err := d.countTable(r.Context(), &c, r.URL.Query()["scope"]); err != nil {
			return err
		}
		if err := json.NewEncoder(out).Encode(c); err != nil {
			return err
		}
	}
	if len(denied) == 0 {
		return nil
	}
	return json.NewEncoder(out).Encode(tableCount{Table: strings.Join(denied, ", "), Error: "the role may not read them, so their sizes are estimates"})
}

func (d *Database) countTable(ctx context.Context, c *tableCount, scopes []string) error {
	type group struct {
		Reason string
		Rows   int64
	}
	hidden, copied := copiedTables[c.Table]
	if !copied {
		hidden = hiddenNone
	}
	var args []any
	if strings.Contains(hidden, "$1") {
		args = append(args, scopes)
	}
	sql := `SELECT CASE` + hidden + ` ELSE '' END, count(*) FROM ` + pgx.Identifier{c.Table}.Sanitize() + ` t GROUP BY 1`
	groups, err := queryRows(ctx, d, pgx.RowToStructByPos[group], sql, args...)
	if failure, ok := errors.AsType[*pgconn.PgError](err); ok { // record PostgreSQL's error, such as a timeout, and continue
		c.Error = failure.Message
		return nil
	}
	for _, g := range groups {
		c.Records += g.Rows
		if !copied {
			g.Reason = whyNotCopied(c.Table)
		}
		if g.Reason != "" {
			c.Hidden[g.Reason] += g.Rows
		}
	}
	return err
}
