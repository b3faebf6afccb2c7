package importer

import (
	"cmp"
	"encoding/json"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/command"
)

// records is an in-memory key-value store. Its Scan finds nothing, because the validation code that an import runs
// against it reads only single keys.
type records map[string][]byte

func (r records) Get(key []byte) ([]byte, bool, error) {
	value, found := r[string(key)]
	return value, found, nil
}

func (r records) Scan(_, _ []byte, _ func(key, value []byte) (bool, error)) error { return nil }
func (r records) Put(key, value []byte)                                           { r[string(key)] = value }

func (r records) Delete(key []byte) { delete(r, string(key)) }

// clusterMirror is a catalogue in memory that has only settings. With it, an import runs the server's own checks of
// names, paths and metadata without writing anything. It is not safe for concurrent use.
type clusterMirror struct{ records records }

// newClusterMirror returns an in-memory stand-in for a cluster with the given settings. All other settings have their defaults.
func newClusterMirror(settings map[string]string) *clusterMirror {
	c := &clusterMirror{records{}}
	kv.PutFeatureLevel(c.records, kv.NewestFeatureLevel)
	for name, value := range settings {
		kv.PutSetting(c.records, name, value)
	}
	return c
}

// mirrorSchemas returns the cluster's name schema, the rules for valid scopes and DID names. If c is nil, it returns all
// built-in schemas, the default one first.
func mirrorSchemas(c *clusterMirror) (all []*names.Schema, err error) {
	clusters := []*clusterMirror{c}
	if c == nil {
		clusters[0] = newClusterMirror(nil)
		for _, name := range names.SchemaNames() {
			clusters = append(clusters, newClusterMirror(map[string]string{names.SettingSchema: name}))
		}
	}
	for _, one := range clusters {
		schema, err := names.SchemaOf(one.records)
		if err != nil {
			return nil, err
		}
		all = append(all, schema)
	}
	return all, nil
}

// RSE converts an RSE to the server's type, with the fields that determine its paths and PFNs.
// algorithm is its attribute lfn2pfn_algorithm, or "".
func (c *clusterMirror) RSE(details *client.RSEDetails, algorithm string) (*rse.RSE, error) {
	r := &rse.RSE{
		Name: details.RSE.RSE, Deterministic: details.Deterministic, Volatile: details.Volatile, AvailableWrite: details.Writable,
		Attributes: []rse.Attribute{{Key: rse.AttributePathAlgorithm, Value: algorithm}},
	}
	for _, p := range details.Protocols {
		extended, err := json.Marshal(map[string]string{"web_service_path": p.WebService})
		if err != nil {
			return nil, err
		}
		r.Protocols = append(r.Protocols, rse.Protocol{
			Scheme: p.Scheme, Hostname: p.Hostname, Port: p.Port, Prefix: p.Prefix, Impl: p.Impl, ExtendedAttributes: string(extended),
			LAN: rse.Priorities{Write: p.LAN.Write}, WAN: rse.Priorities{Write: p.WAN.Write},
		})
	}
	c.records.Put(kv.IDKey(kv.TableRSE, 1), rse.AppendRecord(nil, r))
	return rse.ByID(c.records, 1)
}

// CheckMetadata returns the error with which the server would refuse this metadata for any file, or
// nil.
func (c *clusterMirror) CheckMetadata(meta map[string]any) error {
	values := make(map[string]string, len(meta))
	for key, value := range meta {
		text, err := json.Marshal(value)
		if err != nil {
			return err
		}
		if err := names.CheckMetadataDepth([]byte(key), text); err != nil {
			return err
		}
		values[key] = string(text)
	}
	entries, err := did.ValidateMetadata(c.records, kv.Stamp{Time: time.Now().UnixMicro()}, command.TypeFile, command.MetadataOf(values))
	return cmp.Or(err, did.CheckMetadataBytes("the file", did.MetadataBytes(entries)))
}

// isTimeKey reports whether the API defines a metadata key as a time.
func isTimeKey(key string) bool {
	field, found := did.FindMetadataField(key)
	return found && field.Kind == did.MetaTime
}

// isControlKey reports whether a metadata key is built in and controls the state or handling of a DID.
// The other built-in keys, such as project, only describe its content.
func isControlKey(key string) bool {
	field, found := did.FindMetadataField(key)
	describes := field.Kind == did.MetaText || field.Kind == did.MetaInteger && key != "access_cnt" || field.Kind == did.MetaGUID
	return did.IsReserved(key) || found && !describes
}
