package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

// TrashEntry is a file that a mover has moved to the trash of its RSE.
type TrashEntry struct {
	ID uint64 `json:"id"`
	// Scope and Name are empty for a quarantined file.
	Scope string `json:"scope"`
	Name  string `json:"name"`
	RSE   string `json:"rse"`
	// Bytes is the size of the file in the trash. Adler32, MD5 and SHA256 are the checksums that the catalogue recorded
	// for the file. They are empty if the trashed file's content may differ from what the catalogue recorded.
	Bytes   uint64 `json:"bytes"`
	Adler32 string `json:"adler32"`
	MD5     string `json:"md5"`
	SHA256  string `json:"sha256,omitempty"`
	// Path is the file's original path, and TrashPath is its path in the trash. Both are below the
	// prefix of the RSE.
	Path      string `json:"path"`
	TrashPath string `json:"trash_path"`
	// TrashPFNs are the URLs at which the file can be read while it is in the trash.
	TrashPFNs []string `json:"trash_pfns"`
	// DeletedAt and ExpiresAt are in the API's time format.
	DeletedAt string `json:"deleted_at"`
	ExpiresAt string `json:"expires_at"`
	// DeletedBy is the account that set the replica's tombstone or owned its last rule. If there is none, it is the
	// mover's account.
	DeletedBy string `json:"deleted_by"`
	// Cause is one of rule_ended, detached, tombstone, no_space, cached, bad, repair, quarantine and outdated.
	// Reason says the same in a sentence. RuleID is the last rule that locked the replica, if it is known.
	Cause  string `json:"cause"`
	Reason string `json:"reason"`
	RuleID string `json:"rule_id"`
	// Replica is set if restoring the entry also registers the file as a replica again. Otherwise a restore only moves
	// the file back to Path.
	Replica bool `json:"replica"`
	// State is TrashMoving, TrashKept, TrashRestoring or TrashPurging. Error says why the last restore or purge
	// failed, or why a file that is due stays.
	State string `json:"state"`
	Error string `json:"error"`
	// LastCopy is set if the file may be the last copy of its content: the catalogue knows no good and lasting replica
	// that replaces it, or a mover has kept it.
	LastCopy bool `json:"last_copy,omitempty"`
	// NeedsOtherCopy is set if the file expires only after a mover has read another copy. GivenUp is set if an account has
	// emptied the entry, or if its deliberate deletion has expired.
	NeedsOtherCopy bool `json:"needs_other_copy,omitempty"`
	GivenUp        bool `json:"given_up,omitempty"`
	// EarlierContent is set if the DID has got new content since, by a replacement or an accepted edit. The trashed
	// content then expires, even if it has no other copy.
	EarlierContent bool `json:"earlier_content,omitempty"`
	// SupersededBy is "content" if the file has had other content since, or "file" if a later file with this name is in
	// the trash too. Unlike EarlierContent, it also covers a copy that was deleted before the change. It considers the next 1,000
	// entries of the name.
	SupersededBy string `json:"superseded_by,omitempty"`
	// Held is set if a restore has found equal content at Path, or if Withdrawn is set. The file then does not expire,
	// but EmptyTrash can name it.
	Held bool `json:"held,omitempty"`
	// Withdrawn is set if the copy went to the trash while its file was withdrawn, and that file has not got content
	// since.
	Withdrawn bool `json:"withdrawn,omitempty"`
	// Deliberate is set if an account has deleted the file deliberately. Even its last copy then expires, unless the RSE
	// has the attribute AttributeKeepLastCopies with the value true.
	Deliberate bool `json:"deliberate,omitempty"`
}

// AttributeKeepLastCopies is the RSE attribute that, if it is true, lets movers destroy a stored file only after
// EmptyTrash has named it, or after another copy has been read and found right.
const AttributeKeepLastCopies = "keep_last_copies"

// The states of a TrashEntry.
const (
	TrashMoving    = "MOVING" // no mover has confirmed yet that the file is in the trash
	TrashKept      = "KEPT"
	TrashRestoring = "RESTORING"
	TrashPurging   = "PURGING"
)

// TrashQuery selects entries of the trash. Empty fields select everything, and Name needs Scope.
type TrashQuery struct {
	RSEExpression, Scope, Name string
	// Prefix selects the names in Scope that begin with it, and DeletedBy the entries that one account deleted.
	Prefix, DeletedBy string
	// Since selects the files that were deleted at or after that time.
	Since time.Time
	// RuleID selects the entries whose RuleID begins with it.
	RuleID string
}

func (q TrashQuery) queryParams() url.Values {
	query := url.Values{}
	for key, value := range map[string]string{
		"rse_expression": q.RSEExpression, "scope": q.Scope, "name": q.Name, "prefix": q.Prefix, "deleted_by": q.DeletedBy, "rule_id": q.RuleID,
	} {
		if value != "" {
			query.Set(key, value)
		}
	}
	if !q.Since.IsZero() {
		query.Set("since", q.Since.UTC().Format(time.RFC3339Nano))
	}
	return query
}

// ListTrash lists the entries that the account may see, the oldest first. With a scope and without Since,
// they are in the order of their names.
func (c *Client) ListTrash(ctx context.Context, q TrashQuery) iter.Seq2[TrashEntry, error] {
	return streamLines[TrashEntry](ctx, c, request{method: http.MethodGet, path: "/trash", query: q.queryParams()})
}

// trashIDsPerQuery is the maximum number of ids in one request, which keeps the URL within the limits of common proxies.
const trashIDsPerQuery = 200

// FindTrash returns the trash entries that match q and have one of the given ids, keyed by id.
func (c *Client) FindTrash(ctx context.Context, q TrashQuery, ids []uint64) (map[uint64]TrashEntry, error) {
	found, sorted := map[uint64]TrashEntry{}, slices.Sorted(slices.Values(ids))
	for some := range slices.Chunk(ids, trashIDsPerQuery) {
		query, texts := q.queryParams(), make([]string, len(some))
		for i, id := range some {
			texts[i] = strconv.FormatUint(id, 10)
		}
		query.Set("id", strings.Join(texts, ","))
		for e, err := range streamLines[TrashEntry](ctx, c, request{method: http.MethodGet, path: "/trash", query: query}) {
			if err != nil {
				return nil, err
			}
			if _, wanted := slices.BinarySearch(sorted, e.ID); wanted {
				found[e.ID] = e
			}
		}
	}
	return found, nil
}

// MaxTrashIDs is the maximum number of entries that one call of RestoreTrash or EmptyTrash may
// name.
const MaxTrashIDs = 1000

// RestoreTrash asks movers to restore entries, all or none. An entry leaves the list when its file is
// back. If the restore fails, the entry is TrashKept again and has an Error.
func (c *Client) RestoreTrash(ctx context.Context, ids []uint64) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("trash", "restore"), map[string]any{"ids": ids})
}

// EmptyTrash asks movers to delete the files of entries permanently. The request applies to all
// entries or to none.
func (c *Client) EmptyTrash(ctx context.Context, ids []uint64) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("trash", "empty"), map[string]any{"ids": ids})
}

// TrashUsage is the size of the trash of an RSE.
type TrashUsage struct {
	RSE   string `json:"rse"`
	Files uint64 `json:"files"`
	Bytes uint64 `json:"bytes"`
	// Days is the number of days for which new entries stay, or 0 if the trash is off.
	Days float64 `json:"days"`
	// Alarm is set while the storage reports too little free space, in which case files in the trash are deleted
	// permanently before they expire. It is also set while the RSE has last copies that no rule locks, and under a tenth of
	// the storage is free. The text names the commands with which this account can free space.
	Alarm string `json:"alarm"`
	// KeepsLastCopies is set if the RSE keeps last copies, by default or by AttributeKeepLastCopies. KeptFiles and
	// KeptBytes count the files that are due, and that movers have not purged for that reason.
	KeepsLastCopies bool   `json:"keep_last_copies,omitempty"`
	KeptFiles       uint64 `json:"kept_files,omitempty"`
	KeptBytes       uint64 `json:"kept_bytes,omitempty"`
	// KeepsByDefault is set if the RSE keeps last copies without that attribute. The last copy of a file that was
	// deleted deliberately then expires after Days.
	KeepsByDefault bool `json:"keeps_by_default,omitempty"`
}

// TrashUsages returns the size of the trash at each RSE that has files in its trash.
func (c *Client) TrashUsages(ctx context.Context) (all []TrashUsage, err error) {
	return all, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("trash", "usage")}, &all)
}

// TrashUsageAt returns the size of the trash at one RSE, even if it is empty.
func (c *Client) TrashUsageAt(ctx context.Context, rse string) (*TrashUsage, error) {
	var all []TrashUsage
	err := c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("trash", "usage"), query: url.Values{"rse": {rse}}}, &all)
	if err != nil || len(all) == 0 {
		return nil, err
	}
	return &all[0], nil
}
