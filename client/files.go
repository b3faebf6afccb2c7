package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"strconv"
	"time"
)

// FileQuery selects files of a scope. A file must meet all conditions, and empty fields set none.
type FileQuery struct {
	Scope string
	// Prefix is the beginning of the names. It has no wildcards. To list a folder, end it with a slash.
	Prefix string
	// Folders replaces the files whose names have a slash after Prefix by one entry per folder.
	Folders bool
	// Totals fills in Files and Bytes of each folder. It needs Folders, and the node reads all files below them.
	Totals bool
	// FewerCopiesThan selects the files with a good copy at fewer RSEs than this.
	FewerCopiesThan int
	// RSE selects the files with an available replica at the RSE of this name.
	RSE string
	// CreatedAfter and CreatedBefore select the files by the time of their registration. The range includes only its
	// beginning.
	CreatedAfter, CreatedBefore time.Time
	// MD5 and SHA256 are checksums in hexadecimal.
	MD5, SHA256 string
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
}

// FindFiles lists files and folders in the order of their names. It reads the list in pages, so a search that finds
// little in a large scope does not time out. An entry that exists throughout comes exactly once. A node before
// release 0.6.0 causes ErrNeedsUpgrade.
func (c *Client) FindFiles(ctx context.Context, q FileQuery) iter.Seq2[FolderEntry, error] {
	return func(yield func(FolderEntry, error) bool) {
		r := request{method: http.MethodGet, path: escapePath("files", q.Scope), query: q.queryParams()}
		for {
			var next string
			for entry, err := range streamItems(ctx, c, r, func(response *http.Response) func(*FolderEntry) error {
				next = response.Header.Get("X-Dapple-Next")
				return jsonItems[FolderEntry](response)
			}) {
				if !yield(entry, needsUpgrade(err, "lists of files by prefix")) || err != nil {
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

func (q FileQuery) queryParams() url.Values {
	query := url.Values{"page_size": {"10000"}, "page_time": {"1s"}}
	setIf := func(given bool, key, value string) {
		if given {
			query.Set(key, value)
		}
	}
	setIf(q.Prefix != "", "prefix", q.Prefix)
	setIf(q.Folders, "delimiter", "/")
	setIf(q.Totals, "totals", "true")
	setIf(q.FewerCopiesThan != 0, "fewer_copies_than", strconv.Itoa(q.FewerCopiesThan))
	setIf(q.RSE != "", "rse", q.RSE)
	setIf(!q.CreatedAfter.IsZero(), "created_after", q.CreatedAfter.UTC().Format(time.RFC3339Nano))
	setIf(!q.CreatedBefore.IsZero(), "created_before", q.CreatedBefore.UTC().Format(time.RFC3339Nano))
	setIf(q.MD5 != "", "md5", q.MD5)
	setIf(q.SHA256 != "", "sha256", q.SHA256)
	return query
}
