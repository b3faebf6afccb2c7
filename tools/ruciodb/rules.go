package ruciodb

import (
	"cmp"
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"
)

// rulesSize is the maximum number of rules that one SQL query of Rucio's database returns.
const rulesSize = 10_000

// rulesQuery is the SQL query for the next page of the rules on a scope's DIDs. It pages by the columns of a unique
// index of Rucio's rules table.
var rulesQuery = rulesSelect + ` AND (r.name, r.account, r.rse_expression, r.copies) > ($2, $3, $4, $5)
	ORDER BY r.name, r.account, r.rse_expression, r.copies LIMIT $6`

// namedRulesQuery is the SQL query for the rules on one DID in Rucio's database.
var namedRulesQuery = rulesSelect + ` AND r.name = $2`

var rulesSelect = `
	SELECT r.name, r.account, r.rse_expression, r.copies, (SELECT row_to_json(t)::text FROM (
		SELECT replace(r.id::text, '-', '') AS id, r.account, r.scope, r.name, ` + didType("r.did_type") + ` AS did_type, ` + ruleState + ` AS state, r.error,
			r.rse_expression, r.copies, CASE r.grouping::text WHEN 'A' THEN 'ALL' WHEN 'D' THEN 'DATASET' WHEN 'N' THEN 'NONE' END AS grouping,
			r.activity, r.comments, r.locked, r.weight, r.source_replica_expression, r.purge_replicas, r.ignore_availability, r.ignore_account_limit,
			` + timeText("r.created_at") + ` AS created_at, ` + timeText("r.expires_at") + ` AS expires_at, replace(r.child_rule_id::text, '-', '') AS child_rule_id,
			CASE r.notification::text WHEN 'Y' THEN 'YES' WHEN 'N' THEN 'NO' WHEN 'C' THEN 'CLOSE' WHEN 'P' THEN 'PROGRESS' END AS notification,
			r.locks_ok_cnt, r.locks_replicating_cnt, r.locks_stuck_cnt, r.priority, r.meta, ` + timeText("r.eol_at") + ` AS eol_at,
			replace(r.subscription_id::text, '-', '') AS subscription_id) t)
	FROM rules r WHERE r.scope = $1`

const ruleState = `CASE r.state::text WHEN 'R' THEN 'REPLICATING' WHEN 'O' THEN 'OK' WHEN 'S' THEN 'STUCK' WHEN 'U' THEN 'SUSPENDED'
	WHEN 'W' THEN 'WAITING_APPROVAL' WHEN 'I' THEN 'INJECT' END`

// locksIn returns the SQL query for the locks of one rule in Rucio's table locks or dataset_locks.
func locksIn(table string) string {
	return `SELECT l.scope, l.name, r.rse, replace(l.rule_id::text, '-', '') AS rule_id,
		CASE l.state::text WHEN 'O' THEN 'OK' WHEN 'R' THEN 'REPLICATING' ELSE 'STUCK' END AS state
		FROM ` + table + ` l JOIN rses r ON r.id = l.rse_id AND NOT r.deleted WHERE l.rule_id = $1::text::uuid`
}

// ruleRow is one replication rule as read from Rucio's database: the columns by which the SQL query pages, and the
// whole rule as JSON (Line).
type ruleRow struct {
	Name, Account, RSEExpression string
	Copies                       int
	Line                         string
}

// listRules lists the rules of the DIDs of a scope.
func (d *Database) listRules(r *http.Request, out io.Writer) error {
	asked := r.URL.Query()
	if asked.Has("scope") && asked.Has("name") && len(asked) == 2 {
		found, err := queryRows(r.Context(), d, pgx.RowToStructByPos[ruleRow], namedRulesQuery, asked.Get("scope"), asked.Get("name"))
		for _, one := range found {
			err = cmp.Or(err, writeLines(out, one.Line))
		}
		return err
	}
	if asked.Get("scope") == "" || len(asked) != 1 {
		return newUnsupportedError("only the rules of a scope are read from a database")
	}
	var last ruleRow
	for {
		found, err := queryRows(r.Context(), d, pgx.RowToStructByPos[ruleRow], rulesQuery,
			asked.Get("scope"), last.Name, last.Account, last.RSEExpression, last.Copies, rulesSize)
		if err != nil {
			return err
		}
		for _, last = range found {
			if err := writeLines(out, last.Line); err != nil {
				return err
			}
		}
		if len(found) < rulesSize {
			return nil
		}
	}
}
