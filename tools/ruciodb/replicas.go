package ruciodb

import (
	"encoding/json"
	"io"
	"net/http"

	"github.com/jackc/pgx/v5"
)

// replicasQuery is the SQL that reads the replicas of the requested files from Rucio's database, one row per
// replica. A file without replicas gets one row, with NULL in the replica's columns.
const replicasQuery = `
	SELECT d.did_type = 'F', d.scope, d.name, d.bytes, d.adler32, d.md5, s.rse, r.path, ` + replicaState + `,
		coalesce(r.lock_cnt > 0, false), to_char(r.tombstone, 'YYYY-MM-DD"T"HH24:MI:SS.US')
	FROM ` + didsOf + `
	LEFT JOIN replicas r ON r.scope = d.scope AND r.name = d.name
	LEFT JOIN rses s ON s.id = r.rse_id AND NOT s.deleted
	ORDER BY d.scope, d.name`

const replicaState = `CASE r.state::text WHEN 'A' THEN 'AVAILABLE' WHEN 'U' THEN 'UNAVAILABLE' WHEN 'C' THEN 'COPYING' WHEN 'B' THEN 'BEING_DELETED'
	WHEN 'D' THEN 'BAD' WHEN 'T' THEN 'TEMPORARY_UNAVAILABLE' END`

// replicaRow is one replica with its file, as the SQL in replicasQuery reads it from Rucio's database.
type replicaRow struct {
	IsFile           bool
	Scope, Name      string
	Bytes            *int64
	Adler32, MD5     *string
	RSE, Path, State *string
	Locked           bool
	Tombstone        *string
}

// fileReplicas is a file with its replicas, in the JSON form of Rucio's replica listing.
type fileReplicas struct {
	Scope   string              `json:"scope"`
	Name    string              `json:"name"`
	Bytes   *int64              `json:"bytes"`
	Adler32 *string             `json:"adler32"`
	MD5     *string             `json:"md5"`
	RSEs    map[string][]string `json:"rses"`
	States  map[string]string   `json:"states"`
}

// listReplicas lists the replicas of the requested files, whatever their state. It builds each replica's PFN with
// the preferred read protocol of its RSE.
func (d *Database) listReplicas(r *http.Request, out io.Writer) error {
	var body struct {
		DIDs      dids
		AllStates bool  `json:"all_states"`
		Available bool  `json:"ignore_availability"`
		Archives  *bool `json:"resolve_archives"`
	}
	if err := decodeBody(r, &body); err != nil {
		return err
	}
	if !body.AllStates || !body.Available || body.Archives == nil || *body.Archives {
		return newUnsupportedError("only the replicas of files themselves, in all states and at all RSEs, are read from a database")
	}
	storages, err := d.loadStorages(r.Context())
	if err != nil {
		return err
	}
	scopes, names := body.DIDs.asColumns()
	rows, err := queryRows(r.Context(), d, pgx.RowToStructByPos[replicaRow], replicasQuery, scopes, names)
	if err != nil {
		return err
	}
	lines := json.NewEncoder(out)
	for len(rows) > 0 {
		if !rows[0].IsFile {
			return newUnsupportedError("%s:%s is not a file, and replicas of the files below a collection are not read from a database", rows[0].Scope, rows[0].Name)
		}
		file := &fileReplicas{
			Scope: rows[0].Scope, Name: rows[0].Name, Bytes: rows[0].Bytes, Adler32: rows[0].Adler32, MD5: rows[0].MD5,
			RSEs: map[string][]string{}, States: map[string]string{},
		}
		for len(rows) > 0 && rows[0].Scope == file.Scope && rows[0].Name == file.Name {
			file.addReplica(&rows[0], storages)
			rows = rows[1:]
		}
		if err := lines.Encode(file); err != nil {
			return err
		}
	}
	return nil
}

func (f *fileReplicas) addReplica(row *replicaRow, storages map[string]*storage) {
	if row.RSE == nil {
		return
	}
	f.States[*row.RSE] = *row.State
	at := storages[*row.RSE]
	// The RSE was created after the RSEs' protocols were cached, so its PFN cannot be built. A later listing, with
	// a refreshed cache, includes the PFN.
	if at == nil {
		return
	}
	if pfn := at.buildPFN(f.Scope, f.Name, row.Path); pfn != "" {
		f.RSEs[*row.RSE] = []string{pfn}
	}
}

// replicaDetail is a replica read from Rucio's database, in the JSON form of Dapple's detailed replica listing,
// which a migration reads. Path is "" if it is unknown.
type replicaDetail struct {
	RSE       string  `json:"rse"`
	State     *string `json:"state"`
	Path      string  `json:"path"`
	Locked    bool    `json:"locked"`
	Tombstone *string `json:"tombstone"`
}

// listDetails lists the replicas of files with the data that Rucio's server does not report: tombstones, and
// paths even without a readable protocol.
func (d *Database) listDetails(r *http.Request, out io.Writer) error {
	var body struct {
		DIDs    dids
		Details bool
	}
	if err := decodeBody(r, &body); err != nil {
		return err
	}
	if !body.Details {
		return newUnsupportedError("only the details of replicas are read from a database")
	}
	storages, err := d.loadStorages(r.Context())
	if err != nil {
		return err
	}
	scopes, names := body.DIDs.asColumns()
	rows, err := queryRows(r.Context(), d, pgx.RowToStructByPos[replicaRow], replicasQuery, scopes, names)
	for lines := json.NewEncoder(out); len(rows) > 0 && err == nil; {
		file, details := rows[0], []replicaDetail{}
		for ; len(rows) > 0 && rows[0].Scope == file.Scope && rows[0].Name == file.Name; rows = rows[1:] {
			if row := &rows[0]; row.RSE != nil {
				details = append(details, replicaDetail{*row.RSE, row.State, storages[*row.RSE].resolvePath(row.Scope, row.Name, row.Path), row.Locked, row.Tombstone})
			}
		}
		if file.IsFile {
			err = lines.Encode(map[string]any{"scope": file.Scope, "name": file.Name, "type": "FILE", "replicas": details})
		}
	}
	return err
}
