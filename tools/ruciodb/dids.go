package ruciodb

import (
	"encoding/json"
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"
)

// did names a DID.
type did struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
}

type dids []did

// asColumns returns the DIDs' scopes and names as two parallel slices, to pass as array arguments of an SQL
// statement.
func (d dids) asColumns() (scopes, names []string) {
	for _, one := range d {
		scopes, names = append(scopes, one.Scope), append(names, one.Name)
	}
	return scopes, names
}

// decodeBody reads the body of a request.
func decodeBody(r *http.Request, into any) error {
	if err := json.NewDecoder(r.Body).Decode(into); err != nil {
		return &apiError{http.StatusBadRequest, "ValueError", "cannot decode the body: " + err.Error()}
	}
	return nil
}

// didType returns an SQL expression that converts a column with a DID's type letter to the type's name.
func didType(column string) string {
	return `CASE ` + column + `::text WHEN 'F' THEN 'FILE' WHEN 'D' THEN 'DATASET' WHEN 'C' THEN 'CONTAINER' ELSE ` + column + `::text END`
}

// timeText returns an SQL expression that formats a time column as the API does.
func timeText(column string) string {
	return `to_char(` + column + `, 'Dy, DD Mon YYYY HH24:MI:SS "UTC"')`
}

// didsOf is an SQL FROM clause that selects the DIDs whose scopes and names are in the array parameters $1 and $2.
const didsOf = `unnest($1::text[], $2::text[]) f(scope, name) JOIN dids d ON d.scope = f.scope AND d.name = f.name`

var fixedMetadataQuery = `
	SELECT row_to_json(t)::text FROM (
		SELECT d.scope, d.name, d.account, ` + didType("d.did_type") + ` AS did_type, d.is_open, d.monotonic, d.hidden, d.bytes, d.adler32, d.md5,
			` + timeText("d.expired_at") + ` AS expired_at, ` + timeText("d.eol_at") + ` AS eol_at, replace(d.guid::text, '-', '') AS guid,
			d.events, d.purge_replicas, d.project, d.datatype, d.run_number, d.stream_name, d.prod_step, d.version, d.campaign, d.task_id,
			d.panda_id, d.lumiblocknr, d.provenance, d.phys_group, d.transient, d.constituent, d.access_cnt, d.obsolete, d.suppressed,
			CASE d.availability::text WHEN 'L' THEN 'LOST' WHEN 'D' THEN 'DELETED' WHEN 'A' THEN 'AVAILABLE' END AS availability, ` + timeText("d.accessed_at") + ` AS accessed_at,
			` + timeText("d.created_at") + ` AS created_at, ` + timeText("d.updated_at") + ` AS updated_at, ` + timeText("d.closed_at") + ` AS closed_at
		FROM ` + didsOf + `) t`

// ownMetadataQuery returns the user-defined metadata, as one object per DID.
const ownMetadataQuery = `
	SELECT (CASE jsonb_typeof(m.meta) WHEN 'object' THEN m.meta ELSE '{}' END || jsonb_build_object('scope', d.scope, 'name', d.name))::text
	FROM ` + didsOf + ` LEFT JOIN did_meta m ON m.scope = d.scope AND m.name = d.name`

// listMetadata lists the metadata of DIDs from the Rucio metadata plugin that the request names: DID_COLUMN for
// the built-in fields, or JSON for user-defined keys.
func (d *Database) listMetadata(r *http.Request, out io.Writer) error {
	var body struct {
		DIDs    dids
		Plugin  string
		Inherit bool
	}
	if err := decodeBody(r, &body); err != nil {
		return err
	}
	statement := fixedMetadataQuery
	switch {
	case body.Inherit:
		return newUnsupportedError("inherited metadata are not read from a database")
	case body.Plugin == "JSON":
		statement = ownMetadataQuery
	case body.Plugin != "DID_COLUMN":
		return newUnsupportedError("metadata of the plugin %s are not read from a database", body.Plugin)
	}
	scopes, names := body.DIDs.asColumns()
	found, err := queryRows(r.Context(), d, pgx.RowTo[string], statement, scopes, names)
	if err != nil {
		return err
	}
	return writeLines(out, found...)
}
