package client

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// FileQuery selects files of a scope. A file must meet all conditions, and empty fields set none.
type FileQuery struct {
	Scope string
	// Prefix is the beginning of the names. It has no wildcards. To list a folder, end it with a slash.
	Prefix string
	// Where has conditions on the name, the size and the metadata. It must encode as a JSON object, such as
	// map[string]any{"sample": "S7", "bytes.gte": 9}. The operators are .ne, .in, .has, .lt, .lte, .gt, .gte, .like
	// and .ilike. Equality needs the same type: "1.1" is not 1.1.
	Where any
	// Dataset selects the files of this dataset or container of Scope. They can be in any scope. It excludes Folders.
	Dataset string
	// Folders replaces the files whose names have a slash after Prefix by one entry per folder.
	Folders bool
	// Totals fills in Files and Bytes of each folder. It needs Folders, and the node reads all files below them.
	Totals bool
	// FewerCopiesThan selects the files with a good copy at fewer RSEs than this.
	FewerCopiesThan int
	// RSE selects the files with an available replica at the RSE of this name.
	RSE string
	// NotRSE selects the files without an available replica at the RSE of this name.
	NotRSE string
	// CreatedAfter and CreatedBefore select the files by the time of their registration. The range includes only its
	// beginning.
	CreatedAfter, CreatedBefore time.Time
	// UpdatedAfter selects the files that were registered, replaced or given other metadata at this time or later.
	// A new copy is no change of the file.
	UpdatedAfter time.Time
	// MD5 and SHA256 are checksums in hexadecimal.
	MD5, SHA256 string
	// Sort orders the files by bytes, created_at or updated_at, and a leading - reverses the order. Folders come first.
	// The node reads all files with the prefix for each 1,000 entries, and a file that changes meanwhile may repeat or
	// be missed.
	Sort string
	// Limit ends the list after this many entries.
	Limit int
	// WithPFNs, WithMeta and WithTimes fill in the fields of FolderEntry that name them.
	WithPFNs, WithMeta, WithTimes bool
}

// FolderEntry is a file or a folder. Fields that do not apply to its type are nil.
type FolderEntry struct {
	// Type is FILE or FOLDER.
	Type  string `json:"type"`
	Scope string `json:"scope"`
	// Name is the whole name, including the prefix. That of a folder ends with a slash.
	Name string `json:"name"`
	// Bytes is the size of a file. With FileQuery.Totals, Files and Bytes cover the selected files below a folder.
	Bytes   *uint64 `json:"bytes"`
	Files   *uint64 `json:"files"`
	Adler32 *string `json:"adler32"`
	MD5     *string `json:"md5"`
	SHA256  *string `json:"sha256"`
	// CreatedAt is in the API's time format.
	CreatedAt *string `json:"created_at"`
	// RSEs have an available replica of the file.
	RSEs []string `json:"rses"`
	// PFNs are the unescaped URLs of these replicas, the best first. They need FileQuery.WithPFNs.
	PFNs []string `json:"pfns,omitzero"`
	// UpdatedAt and AccessedAt are the times of the last change and of the last reported read, if there was one. They
	// need FileQuery.WithTimes.
	UpdatedAt  *string `json:"updated_at,omitzero"`
	AccessedAt *string `json:"accessed_at,omitzero"`
	// Meta has the metadata keys that are set, with numbers as json.Number. It needs FileQuery.WithMeta.
	Meta map[string]any `json:"meta,omitzero"`
}

// FindFiles lists files and folders. Without Sort, they are in the order of their names, an entry that exists
// throughout comes exactly once, and a search that finds little in a large scope does not time out. A server that lacks
// these lists causes ErrNeedsUpgrade.
func (c *Client) FindFiles(ctx context.Context, q FileQuery) iter.Seq2[FolderEntry, error] {
	return func(yield func(FolderEntry, error) bool) {
		r, err := q.newRequest()
		if err != nil {
			yield(FolderEntry{}, err)
			return
		}
		q.setPageSize(r.query)
		for count := 0; ; {
			var next string
			for entry, err := range streamItems(ctx, c, r, func(response *http.Response) func(*FolderEntry) error {
				next = response.Header.Get("X-Dapple-Next")
				decoder := json.NewDecoder(response.Body)
				decoder.UseNumber()
				return func(entry *FolderEntry) error { return decoder.Decode(entry) }
			}) {
				if err != nil {
					yield(entry, needsUpgrade(err, "lists of files by prefix"))
					return
				}
				if count++; !yield(entry, nil) || count == q.Limit {
					return
				}
			}
			if next == "" {
				return
			}
			r.query.Set("after", next)
		}
	}
}

// FileCount is the number and the total size of some files.
type FileCount struct {
	Files uint64 `json:"files"`
	Bytes uint64 `json:"bytes"`
}

// FileGroup counts the files that have one value under a key.
type FileGroup struct {
	// Value is nil for the files without a value. Numbers are json.Number.
	Value any `json:"value"`
	FileCount
}

// CountFiles counts the files of a query, which must not set Folders, Sort, Limit or a With field. A server that lacks
// lists of files causes ErrNeedsUpgrade.
func (c *Client) CountFiles(ctx context.Context, q FileQuery) (FileCount, error) {
	groups, err := c.countFiles(ctx, q, url.Values{"count": {"true"}})
	if err != nil {
		return FileCount{}, err
	}
	if len(groups) != 1 {
		return FileCount{}, fmt.Errorf("the count of files in %s has %d lines instead of one", q.Scope, len(groups))
	}
	return groups[0].FileCount, nil
}

// CountFilesBy is CountFiles for each value of a key, most files first. The node refuses more than 1,000 values.
func (c *Client) CountFilesBy(ctx context.Context, q FileQuery, key string) ([]FileGroup, error) {
	return c.countFiles(ctx, q, url.Values{"count": {"true"}, "group_by": {key}})
}

func (c *Client) countFiles(ctx context.Context, q FileQuery, parameters url.Values) (groups []FileGroup, err error) {
	if q.Limit != 0 {
		return nil, errors.New("a count of files cannot have a limit")
	}
	r, err := q.newRequest()
	if err != nil {
		return nil, err
	}
	maps.Copy(r.query, parameters)
	r.header = http.Header{"Accept": {"application/json"}}
	if err := c.callJSON(ctx, r, &groups); err != nil {
		return nil, needsUpgrade(err, "lists of files by prefix")
	}
	return groups, nil
}

// newRequest returns the request for a query, without the parameters for pages.
func (q FileQuery) newRequest() (request, error) {
	r := request{method: http.MethodGet, path: escapePath("files", q.Scope), query: q.queryParams()}
	where, err := json.Marshal(q.Where)
	if err != nil {
		return r, fmt.Errorf("encode the conditions on files: %w", err)
	}
	if string(where) != "null" {
		r.query.Set("where", string(where))
	}
	return r, nil
}

func (q FileQuery) setPageSize(query url.Values) {
	size := 1000
	if q.Sort == "" {
		size = 10_000
		query.Set("page_time", "1s")
	}
	if q.Limit != 0 {
		size = min(size, q.Limit)
	}
	query.Set("page_size", strconv.Itoa(size))
}

func (q FileQuery) queryParams() url.Values {
	query := url.Values{}
	setIf := func(given bool, key, value string) {
		if given {
			query.Set(key, value)
		}
	}
	setIf(q.Prefix != "", "prefix", q.Prefix)
	setIf(q.Dataset != "", "dataset", q.Dataset)
	setIf(q.Sort != "", "sort", q.Sort)
	setIf(q.Folders, "delimiter", "/")
	setIf(q.Totals, "totals", "true")
	setIf(q.FewerCopiesThan != 0, "fewer_copies_than", strconv.Itoa(q.FewerCopiesThan))
	setIf(q.RSE != "", "rse", q.RSE)
	setIf(!q.CreatedAfter.IsZero(), "created_after", q.CreatedAfter.UTC().Format(time.RFC3339Nano))
	setIf(!q.CreatedBefore.IsZero(), "created_before", q.CreatedBefore.UTC().Format(time.RFC3339Nano))
	setIf(q.NotRSE != "", "not_rse", q.NotRSE)
	setIf(!q.UpdatedAfter.IsZero(), "updated_after", q.UpdatedAfter.UTC().Format(time.RFC3339Nano))
	setIf(q.MD5 != "", "md5", q.MD5)
	setIf(q.SHA256 != "", "sha256", q.SHA256)
	var with []string
	if q.WithPFNs {
		with = append(with, "pfns")
	}
	if q.WithMeta {
		with = append(with, "meta")
	}
	if q.WithTimes {
		with = append(with, "times")
	}
	setIf(with != nil, "with", strings.Join(with, ","))
	return query
}
