package client

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"time"
)

// DIDName is a data identifier (DID): the scope and name of a file, dataset or container.
type DIDName struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
}

// DID describes a file, dataset or container.
type DID struct {
	Scope   string  `json:"scope"`
	Name    string  `json:"name"`
	Type    string  `json:"type"` // FILE, DATASET or CONTAINER
	Account string  `json:"account"`
	Bytes   *uint64 `json:"bytes"`
	Length  *int64  `json:"length"`
	Adler32 *string `json:"adler32"`
	MD5     *string `json:"md5"`
	Open    bool    `json:"open"`
	// Monotonic is set for a collection from which nothing can be detached.
	Monotonic bool `json:"monotonic"`
	// ExpiredAt is the expiry time of a collection in the API's time format, or nil if it never
	// expires.
	ExpiredAt *string `json:"expired_at"`
	// SHA256 is a file's third checksum, or empty if the file has none.
	SHA256 string `json:"sha256,omitempty"`
}

// NewDID is a dataset or container to be added.
type NewDID struct {
	Scope string
	Name  string
	Type  string // DATASET or CONTAINER
	// Lifetime is the time until the DID expires. With 0, it never expires.
	Lifetime  time.Duration
	Monotonic bool
	// Account is the owner. If it is empty, the client's account owns the DID.
	Account  string
	Meta     map[string]any
	Children []DIDName
}

// MarshalJSON encodes the DID in the API's format.
func (n NewDID) MarshalJSON() ([]byte, error) {
	type statuses struct {
		Monotonic bool `json:"monotonic"`
	}
	return json.Marshal(struct {
		Scope    string         `json:"scope"`
		Name     string         `json:"name"`
		Type     string         `json:"type"`
		Account  string         `json:"account,omitempty"`
		Lifetime float64        `json:"lifetime,omitempty"`
		Statuses statuses       `json:"statuses"`
		Meta     map[string]any `json:"meta,omitempty"`
		DIDs     []DIDName      `json:"dids,omitempty"`
	}{n.Scope, n.Name, n.Type, n.Account, n.Lifetime.Seconds(), statuses{n.Monotonic}, n.Meta, n.Children})
}

// AddDIDs atomically adds datasets and containers in the given order, so a later one can contain an
// earlier one.
func (c *Client) AddDIDs(ctx context.Context, dids []NewDID) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("dids"), dids)
}

// SetLifetime sets the remaining lifetime of a DID, and nil removes its expiry. A collection whose
// lifetime is over or negative is removed with its attachments and rules. Movers then delete the
// replicas that only these rules kept.
func (c *Client) SetLifetime(ctx context.Context, did DIDName, lifetime *time.Duration) error {
	var seconds *float64
	if lifetime != nil {
		seconds = new(lifetime.Seconds())
	}
	return c.SetMetadata(ctx, did, map[string]any{"lifetime": seconds})
}

// Resurrect atomically restores expired datasets and containers, without their lifetime. The
// cluster setting resurrect-window limits how long after the expiry this is possible.
func (c *Client) Resurrect(ctx context.Context, dids []DIDName) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("dids", "resurrect"), dids)
}

// AddDID adds a DATASET or CONTAINER.
func (c *Client) AddDID(ctx context.Context, did DIDName, kind string) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("dids", did.Scope, did.Name), map[string]string{"type": kind})
}

// GetDID returns a DID.
func (c *Client) GetDID(ctx context.Context, did DIDName) (DID, error) {
	var d DID
	return d, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("dids", did.Scope, did.Name)}, &d)
}

// CountDID returns a DID. For a collection, it reports the current number of files and bytes, whereas GetDID
// reports those at its last close. The server counts them, which is slow for a large collection.
func (c *Client) CountDID(ctx context.Context, did DIDName) (DID, error) {
	var d DID
	query := url.Values{"dynamic_depth": {"FILE"}}
	return d, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("dids", did.Scope, did.Name), query: query}, &d)
}

// Completeness says whether every file of a DID has a good copy.
type Completeness struct {
	// Files is the number of files that were examined. In a container, a file counts once for each of its datasets.
	Files uint64 `json:"files"`
	// Missing is the number of examined files that have neither a good nor a suspect copy, not even inside an archive.
	Missing uint64 `json:"missing"`
	// Suspect is the number of files whose best copy has been reported as suspicious, or was modified on the
	// storage.
	Suspect uint64 `json:"suspect"`
	// SuspectReplicas is the number of available replicas that are suspicious or changed, or whose RSE is closed for
	// reading or appears unmounted (see RSE.Away).
	SuspectReplicas uint64 `json:"suspect_replicas"`
	// CompleteAt is the number of RSEs that have a good copy of every file.
	CompleteAt uint64 `json:"complete_at"`
	// Lost names one file, as SCOPE:NAME, that was removed from the DID's datasets because it was lost. It is "" if
	// there is none. Such files count as Missing.
	Lost string `json:"lost,omitempty"`
	// KnowsLost is false if a lost file of a dataset's own scope may have been removed from it before feature level 11,
	// which began to record such removals. An empty Lost then proves nothing.
	KnowsLost bool `json:"knows_lost"`
	// Partial is set if the DID has more files than the node examines.
	Partial bool `json:"partial"`
}

// Complete reports whether all files are known to be available, and none is suspect.
func (c Completeness) Complete() bool { return c.Missing == 0 && c.Suspect == 0 && !c.Partial }

// String returns a text for people that says whether the DID is complete.
func (c Completeness) String() string {
	verb := "have"
	if c.Missing == 1 || c.Missing == 0 && c.Suspect == 1 {
		verb = "has"
	}
	switch {
	case c.Complete() && c.SuspectReplicas == 1:
		return "yes, but 1 replica is suspicious, changed or out of reach"
	case c.Complete() && c.SuspectReplicas > 1:
		return fmt.Sprintf("yes, but %d replicas are suspicious, changed or out of reach", c.SuspectReplicas)
	case c.Complete():
		return "yes"
	case c.Missing == 0 && c.Suspect > 0:
		return fmt.Sprintf("no: %d of %d examined files %s only suspicious or changed replicas", c.Suspect, c.Files, verb)
	case c.Missing == 0:
		return fmt.Sprintf("unknown: the first %d files are available, and the others were not examined", c.Files)
	case c.Partial:
		return fmt.Sprintf("no: %d of the first %d files %s no available replica", c.Missing, c.Files, verb)
	case c.Files == 1:
		return "no: the file has no available replica"
	}
	return fmt.Sprintf("no: %d of %d files %s no available replica", c.Missing, c.Files, verb)
}

// Completeness counts the files of a DID that have no available replica. The node examines at most 100,000 files.
func (c *Client) Completeness(ctx context.Context, did DIDName) (Completeness, error) {
	var answer Completeness
	query := url.Values{"scope": {did.Scope}, "name": {did.Name}}
	err := c.callJSON(ctx, request{method: http.MethodGet, path: "/completeness", query: query}, &answer)
	return answer, needsUpgrade(err, "counting the missing files of a DID")
}

// SetOpen opens a dataset or container for new content, or closes it.
func (c *Client) SetOpen(ctx context.Context, did DIDName, open bool) error {
	return c.sendWrite(ctx, http.MethodPut, escapePath("dids", did.Scope, did.Name, "status"), map[string]bool{"open": open})
}
