package ruciodb

import (
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"
)

// scanSize is the number of DIDs of a scope that one SQL query examines. A larger value does not make a listing
// faster.
const scanSize = 20_000

// namesQuery reads the next $4 DIDs of the scope $1 after the name $2, and returns those whose type is in $3. It
// also returns the last DID that it read, whatever its type, so that the next query can continue from there.
var namesQuery = `
	WITH next AS (
		SELECT scope, name, did_type::text AS letter, bytes, length FROM dids WHERE scope = $1 AND name > $2 ORDER BY name LIMIT $4
	)
	SELECT name, CASE WHEN letter = ANY($3::text[]) THEN
		json_build_object('scope', scope, 'name', name, 'did_type', ` + didType("letter") + `, 'bytes', bytes, 'length', length)::text ELSE '' END
	FROM next WHERE letter = ANY($3::text[]) OR name = (SELECT max(name) FROM next) ORDER BY name`

// searchTypes maps each DID type that a search can ask for to its letters in Rucio's database: F for file, D for
// dataset, C for container.
var searchTypes = map[string][]string{
	"all": {"F", "D", "C"}, "collection": {"D", "C"}, "container": {"C"}, "dataset": {"D"}, "file": {"F"},
}

// listNames lists the DIDs of a scope, also the suppressed ones that Rucio's searches hide.
func (d *Database) listNames(r *http.Request, out io.Writer) error {
	asked := r.URL.Query()
	types := searchTypes[asked.Get("type")]
	if types == nil || asked.Get("long") != "true" || len(asked) != 2 {
		return newUnsupportedError("a search with conditions is not read from a database")
	}
	last := ""
	for {
		found, err := queryRows(r.Context(), d, pgx.RowToStructByPos[namedLine], namesQuery, r.PathValue("scope"), last, types, scanSize)
		if err != nil || len(found) == 0 {
			return err
		}
		for _, one := range found {
			last = one.Name
			if err := writeLines(out, one.Line); err != nil {
				return err
			}
		}
	}
}

// namedLine is one DID from the database: its name, and its line of JSON for the response. Line is "" if the DID
// does not match the search, and was returned only so that the next query can continue after it.
type namedLine struct{ Name, Line string }
