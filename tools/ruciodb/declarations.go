package ruciodb

import (
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"
)

// declarationsQuery is the SQL that selects the declarations of replicas in one state, such as bad or suspicious,
// at one RSE or at all.
var declarationsQuery = `
	SELECT row_to_json(t)::text FROM (
		SELECT b.scope, b.name, r.rse, ` + timeText("b.created_at") + ` AS created_at, b.reason, ` + timeText("b.expires_at") + ` AS expires_at,
			CASE b.state::text WHEN 'B' THEN 'BAD' WHEN 'S' THEN 'SUSPICIOUS' WHEN 'T' THEN 'TEMPORARY_UNAVAILABLE' WHEN 'L' THEN 'LOST' END AS state
		FROM rses r JOIN bad_replicas b ON b.rse_id = r.id
		WHERE NOT r.deleted AND $1 IN ('', r.rse) AND b.state = $2 AND b.created_at >= coalesce($3::text::timestamp, '-infinity')) t`

// listDeclarations writes the current declarations of replicas as bad, suspicious, temporarily unavailable or lost,
// one per line. The request's parameters select the state, the RSE and the age.
func (d *Database) listDeclarations(r *http.Request, out io.Writer) error {
	asked := r.URL.Query()
	rse, state, since := asked.Get("rse"), asked.Get("state"), asked.Get("younger_than")
	if state != "T" && state != "L" && state != "B" && state != "S" {
		return newUnsupportedError("only declarations as bad, suspicious, unavailable or lost are read from a database")
	}
	var after *string
	if since != "" {
		after = &since
	}
	found, err := queryRows(r.Context(), d, pgx.RowTo[string], declarationsQuery, rse, state, after)
	if err != nil {
		return err
	}
	return writeLines(out, found...)
}
