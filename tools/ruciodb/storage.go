package ruciodb

import (
	"cmp"
	"context"
	"encoding/json"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// storageQuery is the SQL query for the RSE named $1 with its protocols, or for all RSEs if $1 is "". $2 is the
// default path algorithm, which maps file names to paths at RSEs that set none.
const storageQuery = `
	SELECT row_to_json(t)::text FROM (
		SELECT replace(r.id::text, '-', '') AS id, r.rse, r.rse_type, r.deterministic, r.volatile, r.staging_area,
			r.availability_read, r.availability_write, r.availability_delete,
			coalesce((SELECT value FROM rse_attr_map WHERE rse_id = r.id AND key = 'lfn2pfn_algorithm'), $2) AS lfn2pfn_algorithm,
			(SELECT coalesce(json_agg(p ORDER BY hostname, scheme, port), '[]') FROM (
				SELECT scheme, hostname, port, coalesce(prefix, '') AS prefix, impl, extended_attributes, json_build_object(
					'lan', json_build_object('read', read_lan, 'write', write_lan, 'delete', delete_lan),
					'wan', json_build_object('read', read_wan, 'write', write_wan, 'delete', delete_wan,
						'third_party_copy_read', third_party_copy_read, 'third_party_copy_write', third_party_copy_write)) AS domains
				FROM rse_protocols WHERE rse_id = r.id) p) AS protocols
		FROM rses r WHERE NOT r.deleted AND $1 IN ('', r.rse)) t`

// getRSE responds with an RSE. A protocol's extended attributes are stored as text, and are embedded as JSON if
// they are valid JSON.
func (d *Database) getRSE(r *http.Request, out io.Writer) error {
	name := r.PathValue("rse")
	found, err := queryRows(r.Context(), d, pgx.RowTo[string], storageQuery, name, d.pathAlgorithm)
	if err != nil {
		return err
	}
	if len(found) == 0 {
		return notFound(anRSE.class, "rse "+name)
	}
	var answer map[string]json.RawMessage
	var protocols []map[string]json.RawMessage
	if err := cmp.Or(json.Unmarshal([]byte(found[0]), &answer), json.Unmarshal(answer["protocols"], &protocols)); err != nil {
		return err
	}
	for _, p := range protocols {
		var text string
		if json.Unmarshal(p["extended_attributes"], &text) == nil && json.Valid([]byte(text)) {
			p["extended_attributes"] = json.RawMessage(text)
		}
	}
	if answer["protocols"], err = json.Marshal(protocols); err != nil {
		return err
	}
	return json.NewEncoder(out).Encode(answer)
}

// The algorithms for deriving a file's path that this package can compute. Others are Python code in a Rucio policy
// package.
const (
	algorithmHash     = "hash"
	algorithmIdentity = "identity"
	// algorithmDefault means that the RSE uses the default algorithm of Rucio's configuration
	// (Config.PathAlgorithm).
	algorithmDefault = "default"
)

// storage holds the data from which the PFNs of replicas at an RSE are derived.
type storage struct {
	// paths computes a file's path from its scope and name. It is nil if the RSE is not deterministic, or uses an
	// algorithm that this package does not implement.
	paths *rse.RSE
	// protocol is nil if the RSE cannot be read from.
	protocol *rse.Protocol
}

func (d *Database) newStorage(text string) (name string, s *storage, err error) {
	var row struct {
		RSE           string
		Deterministic bool
		Algorithm     string `json:"lfn2pfn_algorithm"`
		Protocols     []struct {
			Scheme, Hostname, Prefix, Impl string
			Port                           int
			ExtendedAttributes             string `json:"extended_attributes"`
			Domains                        struct{ WAN struct{ Read *int } }
		}
	}
	if err := json.Unmarshal([]byte(text), &row); err != nil {
		return "", nil, err
	}
	s = &storage{}
	if row.Algorithm == algorithmDefault || row.Algorithm == "" {
		row.Algorithm = d.pathAlgorithm
	}
	if row.Deterministic && (row.Algorithm == algorithmHash || row.Algorithm == algorithmIdentity) {
		s.paths = &rse.RSE{Attributes: []rse.Attribute{{Key: rse.AttributePathAlgorithm, Value: row.Algorithm}}}
	}
	best := 0
	for _, p := range row.Protocols {
		// Rucio chooses the protocol with the lowest WAN read priority. Null disables a protocol.
		read := p.Domains.WAN.Read
		if read == nil || *read == 0 && d.zeroIsOff {
			continue
		}
		if s.protocol == nil || *read < best {
			best = *read
			s.protocol = &rse.Protocol{
				Scheme: p.Scheme, Hostname: p.Hostname, Port: p.Port, Prefix: p.Prefix, Impl: p.Impl, ExtendedAttributes: p.ExtendedAttributes,
			}
		}
	}
	return row.RSE, s, nil
}

// buildPFN returns the PFN of a replica, "" if it has none. path is the path stored in the database.
func (s *storage) buildPFN(scope, name string, path *string) string {
	if known := s.resolvePath(scope, name, path); known != "" && s.protocol != nil {
		return s.protocol.PFN(known)
	}
	return ""
}

// resolvePath returns the path of a replica, "" if it is not known. stored is the path in the database. s may be nil.
func (s *storage) resolvePath(scope, name string, stored *string) string {
	switch {
	case stored != nil:
		return *stored
	case s != nil && s.paths != nil:
		return s.paths.Path(scope, name)
	}
	return ""
}

// storageCache caches the RSEs, which rarely change and which every list of replicas needs.
type storageCache struct {
	mu   sync.Mutex
	read time.Time
	all  map[string]*storage // by name
}

// storageCacheTime is the time for which the RSEs are cached.
const storageCacheTime = time.Minute

// loadStorages returns all RSEs by name. The caller must not change them.
func (d *Database) loadStorages(ctx context.Context) (map[string]*storage, error) {
	c := &d.storage
	c.mu.Lock()
	defer c.mu.Unlock()
	if time.Since(c.read) < storageCacheTime {
		return c.all, nil
	}
	began := time.Now()
	found, err := queryRows(ctx, d, pgx.RowTo[string], storageQuery, "", d.pathAlgorithm)
	if err != nil {
		return nil, err
	}
	all := make(map[string]*storage, len(found))
	for _, text := range found {
		name, s, err := d.newStorage(text)
		if err != nil {
			return nil, err
		}
		all[name] = s
	}
	c.read, c.all = began, all
	return all, nil
}
