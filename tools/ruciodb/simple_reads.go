package ruciodb

import (
	"cmp"
	"context"
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"
)

// simpleRead is a route that one SQL statement serves.
type simpleRead struct {
	// pattern is the route's pattern for http.ServeMux.
	pattern string
	// owner is the kind of entity, such as a rule or an RSE, whose data the route lists, or nil if the route lists
	// all data. The entity's name or id is the argument of the SQL statement.
	owner *owner
	form  *responseForm
	// rows is the SQL statement that selects the route's data. form wraps it to produce the text of the response.
	rows string
}

func (r *simpleRead) buildStatement() string { return r.form.before + r.rows + r.form.after }

// owner is a kind of entity (account, rule or RSE) whose data an HTTP route lists. If the entity does not exist,
// the response is an error.
type owner struct{ key, class, sql string }

var (
	anAccount = &owner{"account", "AccountNotFound", `SELECT 1 FROM accounts WHERE account = $1 AND status <> 'DELETED'`}
	aRule     = &owner{"rule", "RuleNotFound", `SELECT 1 FROM rules WHERE id = $1::text::uuid`}
	anRSE     = &owner{"rse", "RSENotFound", `SELECT 1 FROM rses WHERE rse = $1 AND NOT deleted`}
)

// responseForm holds the SQL text that is put before and after a SELECT statement to turn its rows into JSON. empty
// is the response if there are no rows.
type responseForm struct{ before, after, empty string }

var (
	// lines formats each SQL row as a JSON object on its own line, with the columns as keys.
	lines = &responseForm{`SELECT row_to_json(t)::text FROM (`, `) t`, ""}
	// list is a JSON array of the values in the column named value.
	list = &responseForm{`SELECT json_agg(value)::text FROM (`, `) t HAVING count(*) > 0`, "[]"}
	// object is a JSON object built from the columns named key and value.
	object = &responseForm{`SELECT json_object_agg(key, value)::text FROM (`, `) t HAVING count(*) > 0`, "{}"}
)

const (
	// attributeValue is the SQL expression that converts an attribute's value to JSON. Rucio stores all values as
	// text, so it turns "true" and "false" into booleans.
	attributeValue = `CASE lower(value) WHEN 'true' THEN to_json(true) WHEN 'false' THEN to_json(false) ELSE to_json(value) END`
	// limitValue is the SQL expression that formats an account's quota in bytes as JSON. The API writes an
	// unlimited one as 1e999.
	limitValue = `CASE bytes WHEN -1 THEN '1e999'::json ELSE to_json(bytes) END`
	ofRSE      = `rse_id = (SELECT id FROM rses WHERE rse = $1 AND NOT deleted)`
)

// reads lists all HTTP routes that a single SQL statement serves. To add one, add its row here, and add it to the
// comparison with Rucio's own responses in test/migration.
var reads = [...]simpleRead{
	// The database does not store Rucio's version. A migration needs the version only to know what a protocol
	// priority of 0 means, and the schema shows that. So report 38.6.0 if priority 0 disables a protocol, and
	// 39.0.0 if it marks the preferred one.
	{"GET /ping", nil, lines, `
		SELECT CASE WHEN atthasdef THEN '38.6.0' ELSE '39.0.0' END || ' in PostgreSQL ' || current_setting('server_version') AS version,
			true AS database ` + priorityColumn},
	{"GET /accounts/{account}", anAccount, lines, `SELECT account, account_type, status, email FROM accounts WHERE account = $1`},
	{"GET /accounts/{account}/attr", anAccount, list, `
		SELECT json_build_object('key', key, 'value', ` + attributeValue + `) AS value FROM account_attr_map WHERE account = $1`},
	{"GET /accounts/{account}/identities", anAccount, lines, `
		SELECT m.identity_type AS type, m.identity, i.email, coalesce(m.is_default, false) AS "default" FROM account_map m
		JOIN identities i ON i.identity = m.identity AND i.identity_type::text = m.identity_type::text WHERE m.account = $1`},
	{"GET /accounts/{account}/limits/local", anAccount, object, `
		SELECT r.rse AS key, ` + limitValue + ` AS value FROM account_limits l JOIN rses r ON r.id = l.rse_id WHERE l.account = $1`},
	{"GET /accounts/{account}/limits/global", anAccount, object, `
		SELECT rse_expression AS key, json_build_object('limit', ` + limitValue + `) AS value FROM account_glob_limits WHERE account = $1`},
	{"GET /scopes", nil, list, `SELECT scope AS value FROM scopes WHERE status <> 'D'`},
	{"GET /scopes/owner", nil, list, `SELECT json_build_object('scope', scope, 'account', account) AS value FROM scopes WHERE status <> 'D'`},
	{"GET /rses", nil, lines, `
		SELECT replace(id::text, '-', '') AS id, rse, rse_type, deterministic, volatile, staging_area, availability_read, availability_write,
			availability_delete, city, region_code, country_name, continent, time_zone, longitude, latitude, "ISP", "ASN", qos_class
		FROM rses WHERE NOT deleted ORDER BY rse`},
	{"GET /rses/{rse}/attr", anRSE, object, `SELECT key, ` + attributeValue + ` AS value FROM rse_attr_map WHERE ` + ofRSE},
	{"GET /rses/{rse}/limits", anRSE, object, `SELECT name AS key, value FROM rse_limits WHERE ` + ofRSE},
	{"GET /export", nil, lines, `
		SELECT coalesce(json_object_agg(source, destinations), '{}') AS distances FROM (
			SELECT s.rse AS source, json_object_agg(t.rse, json_build_object('distance', d.distance)) AS destinations
			FROM distances d JOIN rses s ON s.id = d.src_rse_id JOIN rses t ON t.id = d.dest_rse_id GROUP BY s.rse) t`},
	{"GET /rules/{rule}/locks", aRule, lines, locksIn("locks")},
	// This route lists the dataset locks of one rule. Rucio's API has no such route: it lists them only by dataset
	// or RSE.
	{"GET /rules/{rule}/dataset_locks", aRule, lines, locksIn("dataset_locks")},
	{"GET /subscriptions", nil, lines, `
		SELECT account, name, CASE state::text WHEN 'A' THEN 'ACTIVE' WHEN 'I' THEN 'INACTIVE' WHEN 'N' THEN 'NEW' WHEN 'U' THEN 'UPDATED'
			WHEN 'B' THEN 'BROKEN' END AS state, filter, replication_rules, comments, policyid, retroactive, ` + timeText("lifetime") + ` AS lifetime
		FROM subscriptions`},
	// This route counts the bad-replica declarations in each state (such as BAD or SUSPICIOUS), per RSE, day and
	// reason. Rucio omits a state whose count is 0.
	{"GET /replicas/bad/summary", nil, lines, `
		SELECT r.rse, ` + timeText("b.day") + ` AS created_at, b.reason, b.bad AS "BAD", b.suspicious AS "SUSPICIOUS",
			b.recovered AS "RECOVERED", b.deleted AS "DELETED" FROM (
			SELECT rse_id, date_trunc('day', created_at) AS day, reason, count(*) FILTER (WHERE state = 'B') AS bad,
				count(*) FILTER (WHERE state = 'S') AS suspicious, count(*) FILTER (WHERE state = 'R') AS recovered,
				count(*) FILTER (WHERE state = 'D') AS deleted
			FROM bad_replicas WHERE state IN ('B', 'S', 'R', 'D') GROUP BY 1, 2, 3) b JOIN rses r ON r.id = b.rse_id AND NOT r.deleted`},
}

// optionalReads are the HTTP routes that query tables of Rucio's database which the PostgreSQL role may not be
// allowed to read. If it is not, the route responds with an error.
var optionalReads = [...]simpleRead{
	{"GET /config", nil, object, `SELECT section AS key, json_object_agg(opt, value) AS value FROM configs GROUP BY section`},
	{"GET /requests/transfer_limits", nil, lines, `
		SELECT rse_expression, activity, CASE direction::text WHEN 'S' THEN 'SOURCE' ELSE 'DESTINATION' END AS direction, max_transfers, volume, strategy
		FROM transfer_limits`},
}

var (
	accountsQuery   = lines.before + `SELECT account, account_type AS type, email FROM accounts WHERE status::text = $1 ORDER BY account` + lines.after
	quarantineQuery = lines.before + `SELECT path, scope, name, bytes FROM quarantined_replicas WHERE ` + ofRSE + lines.after
)

// listByParameter returns a handler that runs an SQL statement and writes each row as a line. The statement's
// argument is the named URL query parameter, or byDefault if that is empty.
func (d *Database) listByParameter(sql, parameter, byDefault string) readHandler {
	return func(r *http.Request, out io.Writer) error {
		found, err := queryRows(r.Context(), d, pgx.RowTo[string], sql, cmp.Or(r.URL.Query().Get(parameter), byDefault))
		if err != nil {
			return err
		}
		return writeLines(out, found...)
	}
}

func (d *Database) serveSimpleRead(r *http.Request, out io.Writer, one *simpleRead) error {
	var name []any
	if one.owner != nil {
		name = append(name, r.PathValue(one.owner.key))
	}
	found, err := queryRows(r.Context(), d, pgx.RowTo[string], one.buildStatement(), name...)
	if err != nil {
		return err
	}
	if len(found) == 0 && one.owner != nil {
		if err := d.requireItem(r.Context(), one.owner.class, one.owner.sql, one.owner.key+" "+r.PathValue(one.owner.key), name...); err != nil {
			return err
		}
	}
	if len(found) == 0 {
		found = append(found, one.form.empty)
	}
	return writeLines(out, found...)
}

// requireItem returns a 404 error for item, with the given Rucio exception class, unless the SQL statement returns
// a row.
func (d *Database) requireItem(ctx context.Context, class, sql, item string, args ...any) error {
	found, err := queryRows(ctx, d, pgx.RowTo[int], sql, args...)
	if err == nil && len(found) == 0 {
		err = notFound(class, item)
	}
	return err
}

// writeLines writes each non-empty line with a newline.
func writeLines(out io.Writer, lines ...string) error {
	for _, line := range lines {
		if line == "" {
			continue
		}
		if _, err := io.WriteString(out, line+"\n"); err != nil {
			return err
		}
	}
	return nil
}
