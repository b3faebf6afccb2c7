package ruciodb

import (
	"context"
	"encoding/json"
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"
)

const didQuery = `SELECT 1 FROM dids WHERE scope = $1 AND name = $2`

// contentsSize is the maximum number of child DIDs that one SQL query returns, across all the collections that it
// lists. It bounds the memory of a read.
const contentsSize = 20_000

// contentsQuery returns the next page of children, up to $5, of each collection whose scope and name are in the
// arrays $1 and $2. $3 and $4 hold the scope and name of each collection's last child on the previous page.
var contentsQuery = `
	SELECT f.at, c.did_type::text, c.child_scope, c.child_name, ` + didType("c.child_type") + `, c.bytes, c.adler32, c.md5
	FROM unnest($1::text[], $2::text[], $3::text[], $4::text[]) WITH ORDINALITY f(scope, name, after_scope, after_name, at)
	CROSS JOIN LATERAL (
		SELECT did_type, child_scope, child_name, child_type, bytes, adler32, md5 FROM contents
		WHERE scope = f.scope AND name = f.name AND (child_scope, child_name) > (f.after_scope, f.after_name)
		ORDER BY child_scope, child_name LIMIT $5
	) c
	ORDER BY f.at, c.child_scope, c.child_name`

// child is a result row of contentsQuery: one DID in a collection. At is the position of that collection in the
// query's array of collections, counted from 1.
type child struct {
	At                int
	Parent            string
	Scope, Name, Type string
	Bytes             *int64
	Adler32, MD5      *string
}

// eachChild calls do for each child of the collections in the slice in. It reuses that slice for the collections
// that have further pages, so the caller must not rely on its contents afterwards.
func (d *Database) eachChild(ctx context.Context, in dids, do func(parent did, c *child) error) error {
	after := make(dids, len(in))
	for len(in) > 0 {
		scopes, names := in.asColumns()
		afterScopes, afterNames := after.asColumns()
		each := max(1, contentsSize/len(in))
		found, err := queryRows(ctx, d, pgx.RowToStructByPos[child], contentsQuery, scopes, names, afterScopes, afterNames, each)
		if err != nil {
			return err
		}
		returned := make([]int, len(in))
		for i := range found {
			c := &found[i]
			if err := do(in[c.At-1], c); err != nil {
				return err
			}
			after[c.At-1] = did{c.Scope, c.Name}
			returned[c.At-1]++
		}
		more := 0
		for i, n := range returned {
			if n == each {
				in[more], after[more] = in[i], after[i]
				more++
			}
		}
		in, after = in[:more], after[:more]
	}
	return nil
}

// listContent lists the children of a collection.
func (d *Database) listContent(r *http.Request, out io.Writer) error {
	parent, found := did{r.PathValue("scope"), r.PathValue("name")}, false
	lines := json.NewEncoder(out)
	err := d.eachChild(r.Context(), dids{parent}, func(_ did, c *child) error {
		found = true
		return lines.Encode(struct {
			did
			Type    string  `json:"type"`
			Bytes   *int64  `json:"bytes"`
			Adler32 *string `json:"adler32"`
			MD5     *string `json:"md5"`
		}{did{c.Scope, c.Name}, c.Type, c.Bytes, c.Adler32, c.MD5})
	})
	if err != nil || found {
		return err
	}
	return d.requireItem(r.Context(), "DataIdentifierNotFound", didQuery, parent.Scope+":"+parent.Name, parent.Scope, parent.Name)
}

// listFiles lists the files in datasets.
func (d *Database) listFiles(r *http.Request, out io.Writer) error {
	var body struct{ DIDs dids }
	if err := decodeBody(r, &body); err != nil {
		return err
	}
	lines := json.NewEncoder(out)
	return d.eachChild(r.Context(), body.DIDs, func(parent did, c *child) error {
		if c.Parent != "D" {
			return newUnsupportedError("%s:%s is not a dataset, and the files below a container are not read from a database", parent.Scope, parent.Name)
		}
		return lines.Encode(struct {
			did
			ParentScope string `json:"parent_scope"`
			ParentName  string `json:"parent_name"`
		}{did{c.Scope, c.Name}, parent.Scope, parent.Name})
	})
}
