package client

import (
	"bufio"
	"context"
	"encoding/json"
	"iter"
	"net/http"
	"net/url"
)

// NewFile is a file to register at an RSE. Empty fields are not sent.
type NewFile struct {
	Scope   string         `json:"scope"`
	Name    string         `json:"name"`
	Bytes   uint64         `json:"bytes"`
	Adler32 string         `json:"adler32,omitempty"`
	MD5     string         `json:"md5,omitempty"`
	PFN     string         `json:"pfn,omitempty"`
	State   string         `json:"state,omitempty"` // the letter or name of a state
	Meta    map[string]any `json:"meta,omitempty"`
	// Tombstone is the time from which movers may delete the replica, such as 2026-01-31T06:00:00.
	Tombstone string `json:"tombstone,omitempty"`
	// SHA256 is a third checksum, which may be the file's only one.
	SHA256 string `json:"sha256,omitempty"`
	// Replace says that the RSE now holds new content under the file's name. IfVersion is then the version that the
	// replica had before its file was overwritten.
	Replace   bool   `json:"replace,omitempty"`
	IfVersion uint64 `json:"if_version,omitempty"`
	// SetMeta takes the place of Meta, and also changes the metadata of a known file, in the same write. The file must
	// have or get the content that the checksums name. Other keys stay.
	SetMeta map[string]any `json:"set_meta,omitempty"`
}

type newFiles struct {
	RSE                string    `json:"rse"`
	Files              []NewFile `json:"files"`
	IgnoreAvailability bool      `json:"ignore_availability,omitempty"`
}

// AddReplicas registers replicas at an RSE. If any file is refused, none is registered. It returns ErrConflict for an
// existing replica that has another PFN, or that is not available although the file's State is empty or AVAILABLE.
func (c *Client) AddReplicas(ctx context.Context, rse string, files []NewFile) error {
	return c.sendWrite(ctx, http.MethodPost, "/replicas", newFiles{RSE: rse, Files: withLetters(files, (*NewFile).stateField)})
}

// Added is the result of AddReplicasReporting for one file.
type Added struct {
	Scope  string `json:"scope"`
	Name   string `json:"name"`
	Status int    `json:"status"` // 201 if the file is registered
	// PathKept is set if the replica already existed, and kept its old path instead of the path in the request's PFN.
	PathKept bool   `json:"path_kept"`
	Class    string `json:"ExceptionClass"`
	Message  string `json:"ExceptionMessage"`
	// StateKept is set if the replica already existed, and kept a state other than the requested one. MetaKept is set
	// if the file already existed, and its metadata differs from the given metadata.
	StateKept bool `json:"state_kept,omitempty"`
	MetaKept  bool `json:"meta_kept,omitempty"`
	// TombstoneKept is set if the replica already existed, and kept a tombstone other than the requested one.
	TombstoneKept bool `json:"tombstone_kept,omitempty"`
}

// AddReplicasReporting registers the valid files, and returns a result for each file in the given
// order.
func (c *Client) AddReplicasReporting(ctx context.Context, rse string, files []NewFile) ([]Added, error) {
	return c.addReporting(ctx, newFiles{RSE: rse, Files: files})
}

// AddExistingReplicas is like AddReplicasReporting, but also works at an RSE that is closed for
// writing.
func (c *Client) AddExistingReplicas(ctx context.Context, rse string, files []NewFile) ([]Added, error) {
	return c.addReporting(ctx, newFiles{RSE: rse, Files: files, IgnoreAvailability: true})
}

func (c *Client) addReporting(ctx context.Context, files newFiles) (added []Added, err error) {
	files.Files = withLetters(files.Files, (*NewFile).stateField)
	r := request{method: http.MethodPost, path: "/replicas", query: url.Values{"on_error": {"report"}}, body: files}
	if err := c.callJSON(ctx, r, &added); err != nil {
		return nil, err
	}

	c.reportKept(ctx, files, added)
	return added, nil
}

// NewState is the new state of a replica, given as a letter or name: A is AVAILABLE, U UNAVAILABLE, C
// COPYING, B BEING_DELETED, D BAD and T TEMPORARY_UNAVAILABLE.
type NewState struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	State string `json:"state"`
	// Path is the new path at a non-deterministic RSE. If it is empty, the path stays.
	Path string `json:"path,omitempty"`
	// Adler32 and MD5 are checksums of the stored file, which a change to AVAILABLE compares with the catalogue.
	Adler32 string `json:"adler32,omitempty"`
	MD5     string `json:"md5,omitempty"`
	// IfVersion is the version that the replica must have, or 0 for any version. A mismatch causes
	// ErrVersion.
	IfVersion uint64 `json:"if_version,omitempty"`
	// SHA256 is the checksum of the stored file. A replica does not become available if the catalogue has another
	// one.
	SHA256 string `json:"sha256,omitempty"`
	// PFN is the URL of the stored file. A replica with another URL does not become available.
	PFN string `json:"pfn,omitempty"`
}

// UpdateStates atomically changes the states of replicas at an RSE.
func (c *Client) UpdateStates(ctx context.Context, rse string, states []NewState) error {
	return c.sendWrite(ctx, http.MethodPut, "/replicas", map[string]any{"rse": rse, "files": withLetters(states, (*NewState).stateField)})
}

func (f *NewFile) stateField() *string  { return &f.State }
func (s *NewState) stateField() *string { return &s.State }

var stateLetters = map[string]string{
	"AVAILABLE": "A", "UNAVAILABLE": "U", "COPYING": "C", "BEING_DELETED": "B", "BAD": "D", "TEMPORARY_UNAVAILABLE": "T",
}

// withLetters returns the items with the names of replica states replaced by their one-letter codes, such as A for
// AVAILABLE, because Rucio refuses the names. It does not modify the caller's slice.
func withLetters[T any](items []T, state func(*T) *string) []T {
	copied := false
	for i := range items {
		letter, named := stateLetters[*state(&items[i])]
		if !named {
			continue
		}
		if !copied {
			items, copied = append([]T(nil), items...), true
		}
		*state(&items[i]) = letter
	}
	return items
}

// Versioned names a file for a conditional write, which succeeds only if the file's replica still has the version
// IfVersion.
type Versioned struct {
	Scope     string `json:"scope"`
	Name      string `json:"name"`
	IfVersion uint64 `json:"if_version"`
}

// DeleteReplicasIf atomically deletes replicas at an RSE. If any version does not match, it deletes
// nothing and returns ErrVersion.
func (c *Client) DeleteReplicasIf(ctx context.Context, rse string, files []Versioned) error {
	return c.sendWrite(ctx, http.MethodDelete, "/replicas", map[string]any{"rse": rse, "files": files})
}

// DeleteReplicas atomically deletes replicas at an RSE from the catalogue.
func (c *Client) DeleteReplicas(ctx context.Context, rse string, files []DIDName) error {
	return c.sendWrite(ctx, http.MethodDelete, "/replicas", map[string]any{"rse": rse, "files": files})
}

// ReplicaQuery selects the replicas to list. Empty fields use the server's defaults.
type ReplicaQuery struct {
	DIDs      []DIDName `json:"dids"`
	Schemes   []string  `json:"schemes,omitempty"`
	RSEs      string    `json:"rse_expression,omitempty"`
	AllStates bool      `json:"all_states,omitempty"`
	Domain    string    `json:"domain,omitempty"` // wan, lan or all
	Sort      string    `json:"sort,omitempty"`   // geoip, distance or random
	Versions  bool      `json:"versions,omitempty"`
	// Verdicts requests Replicas.Verdicts, which says for each replica whether it is a good copy.
	Verdicts bool `json:"verdicts,omitempty"`
	// Keepers requests Replicas.Keepers, which says which rules keep the copies, and until when.
	Keepers bool `json:"keepers,omitempty"`
	// IgnoreAvailability also lists replicas at RSEs that are closed for reading.
	IgnoreAvailability bool `json:"ignore_availability,omitempty"`
	// Parents also lists the collections above each file, at any level.
	Parents bool `json:"resolve_parents,omitempty"`
	// OnlyOwn omits the replicas of archives that contain the file.
	OnlyOwn bool `json:"-"`
}

// MarshalJSON encodes the query in the API's format.
func (q ReplicaQuery) MarshalJSON() ([]byte, error) {
	type plain ReplicaQuery
	return json.Marshal(struct {
		plain
		ResolveArchives bool `json:"resolve_archives"`
	}{plain(q), !q.OnlyOwn})
}

// PFN holds the RSE, domain and priority of a replica's URL.
type PFN struct {
	RSE      string `json:"rse"`
	Domain   string `json:"domain"`
	Priority int    `json:"priority"`
}

// Verdict says whether a replica is a good copy, or else why it is not. Later versions may add verdicts.
type Verdict string

// VerdictGood is a copy to rely on. VerdictUnvouched is one that only an untrusted account has registered, and that
// no mover has verified. All other verdicts say what is wrong with a replica: see docs/reference/copies.md.
const (
	VerdictGood      Verdict = "good"
	VerdictUnvouched Verdict = "unvouched"
	// VerdictChanged is a copy whose file was edited after its registration.
	VerdictChanged Verdict = "changed"
	// VerdictSuspect is a copy that was found or reported as damaged or missing.
	VerdictSuspect Verdict = "suspect"
)

// Replicas is a file with its replicas.
type Replicas struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	Bytes uint64 `json:"bytes"`
	// Adler32, MD5 and SHA256 are empty if the catalogue does not know them.
	Adler32 string              `json:"adler32"`
	MD5     string              `json:"md5"`
	SHA256  string              `json:"sha256,omitempty"`
	PFNs    map[string]PFN      `json:"pfns"`
	RSEs    map[string][]string `json:"rses"`
	States  map[string]string   `json:"states"`
	// Versions holds the version of each replica by RSE, for conditional writes. It is set only if the query requested it.
	Versions map[string]uint64 `json:"versions"`
	// Verdicts says for each RSE whether its replica is a good copy. It is set only with ReplicaQuery.Verdicts.
	Verdicts map[string]Verdict `json:"verdicts,omitempty"`
	// Keepers is set only with ReplicaQuery.Keepers.
	Keepers *Keepers `json:"keepers,omitempty"`
	// Parents are the collections above the file as SCOPE:NAME, if the query requested them.
	Parents []string `json:"parents"`
}

// ListReplicas lists the replicas of the files of DIDs.
func (c *Client) ListReplicas(ctx context.Context, q ReplicaQuery) iter.Seq2[Replicas, error] {
	r := request{method: http.MethodPost, path: "/replicas/list", body: q, reads: true, header: http.Header{"Accept": {acceptReplicas}}}
	return streamItems(ctx, c, r, func(answer *http.Response) func(*Replicas) error {
		if answer.Header.Get("Content-Type") != typeReplicas {
			return jsonItems[Replicas](answer)
		}
		return (&replicaReader{from: bufio.NewReader(answer.Body), query: &q}).next
	})
}

// Existence reports whether a DID exists and, for a file, which RSEs have an available replica.
type Existence struct {
	Scope  string   `json:"scope"`
	Name   string   `json:"name"`
	Exists bool     `json:"exists"`
	Type   string   `json:"type"`
	RSEs   []string `json:"rses"`
}

// Exists reports whether each DID exists, in the given order. The results name only the RSEs that
// match the expression. An empty expression matches all RSEs.
func (c *Client) Exists(ctx context.Context, dids []DIDName, expression string) iter.Seq2[Existence, error] {
	body := map[string]any{"dids": dids}
	if expression != "" {
		body["rse_expression"] = expression
	}
	return streamLines[Existence](ctx, c, request{method: http.MethodPost, path: "/replicas/exists", body: body, reads: true})
}

// DIDsOfPFNs lists the DIDs of PFNs, with one PFN per item. It skips PFNs at staging areas.
func (c *Client) DIDsOfPFNs(ctx context.Context, pfns []string) iter.Seq2[map[string]DIDName, error] {
	return c.didsOfPFNs(ctx, nil, pfns)
}

// DIDsOfPFNsAt lists the DIDs of PFNs at one RSE, which may be a staging area; each item has one PFN.
func (c *Client) DIDsOfPFNsAt(ctx context.Context, rse string, pfns []string) iter.Seq2[map[string]DIDName, error] {
	return c.didsOfPFNs(ctx, &rse, pfns)
}

func (c *Client) didsOfPFNs(ctx context.Context, rse *string, pfns []string) iter.Seq2[map[string]DIDName, error] {
	return streamLines[map[string]DIDName](ctx, c, request{
		method: http.MethodPost, path: "/replicas/dids", body: map[string]any{"pfns": pfns, "rse": rse}, reads: true,
	})
}

// WritePFNs returns the upload PFNs of files at an RSE, keyed by SCOPE:NAME. It uses the RSE's best
// protocol with the given scheme. The names are sent in the URL, so request at most a few kilobytes
// of names per call.
func (c *Client) WritePFNs(ctx context.Context, rse, scheme string, files []DIDName) (pfns map[string]string, err error) {
	query := url.Values{"scheme": {scheme}, "operation": {"write"}}
	for _, f := range files {
		query.Add("lfn", f.Scope+":"+f.Name)
	}
	return pfns, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("rses", rse, "lfns2pfns"), query: query}, &pfns)
}

// DatasetReplica reports how much of a dataset is available at an RSE.
type DatasetReplica struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	RSE   string `json:"rse"`
	// Files and Bytes are the totals of the dataset.
	Files          uint64 `json:"length"`
	Bytes          uint64 `json:"bytes"`
	AvailableFiles uint64 `json:"available_length"`
	AvailableBytes uint64 `json:"available_bytes"`
}

// DatasetReplicas lists the RSEs that have files of datasets, dataset by dataset.
func (c *Client) DatasetReplicas(ctx context.Context, datasets []DIDName) iter.Seq2[DatasetReplica, error] {
	return streamLines[DatasetReplica](ctx, c, request{
		method: http.MethodPost, path: "/replicas/datasets_bulk", body: map[string]any{"dids": datasets}, reads: true,
	})
}
