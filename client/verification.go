package client

import (
	"context"
	"iter"
	"net/http"
	"net/url"
	"strconv"
)

// VerifiedReplica is a stored file that a mover has read in full.
type VerifiedReplica struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	// Bytes, Adler32 and MD5 are the size and checksums of the content that the mover read from the storage.
	Bytes   int64  `json:"bytes"`
	Adler32 string `json:"adler32,omitempty"`
	MD5     string `json:"md5,omitempty"`
	// SHA256 is the checksum of the content too. The catalogue only compares it, and never adds it to a file.
	SHA256 string `json:"sha256,omitempty"`
	// IfVersion is the version number of the replica's catalogue record when the file was read. The report counts
	// only if the record still has that version. 0 accepts any version.
	IfVersion uint64 `json:"if_version,omitempty"`
	// Compared is set if the mover has compared the content with a trusted replica of the file, and found it
	// equal. A replica is trusted if a trusted account or a mover has confirmed it.
	Compared bool `json:"compared,omitempty"`
}

// NotVerified is a reported file that the catalogue did not accept as verified.
type NotVerified struct {
	Scope  string `json:"scope"`
	Name   string `json:"name"`
	Reason string `json:"reason"`
}

// ReportVerified reports replicas that a mover of the RSE has read. Replicas that match the catalogue are marked as
// verified, so that rules and deletions can rely on them, and their files get any checksum that they lack.
// ReportVerified returns the replicas that were not accepted.
func (c *Client) ReportVerified(ctx context.Context, rse string, files []VerifiedReplica) ([]NotVerified, error) {
	var answer struct {
		Others []NotVerified `json:"not_verified"`
	}
	body := map[string]any{"rse": rse, "files": append([]VerifiedReplica{}, files...)}
	err := c.callJSON(ctx, request{method: http.MethodPost, path: "/replicas/verified", body: body}, &answer)
	return answer.Others, err
}

// UnvouchedReplica is a replica that only an untrusted account has registered: one that neither owns the file or its
// scope nor has a permission for it. Other accounts' rules and deletions do not rely on it until a mover has read
// it.
type UnvouchedReplica struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	RSE   string `json:"rse"`
	State string `json:"state"`
	// Claimant is the account that has registered the replica.
	Claimant string `json:"claimant"`
	Version  uint64 `json:"version"`
}

// UnvouchedReplicas lists the replicas that only untrusted accounts have registered and no mover has verified. It
// covers one RSE, or all RSEs if rse is "".
func (c *Client) UnvouchedReplicas(ctx context.Context, rse string) iter.Seq2[UnvouchedReplica, error] {
	return streamLines[UnvouchedReplica](ctx, c, request{method: http.MethodGet, path: "/verification/unvouched", query: VerificationQuery{RSE: rse}.queryParams()})
}

// UnvouchedReplicaPage returns up to size lines of UnvouchedReplicas, and the cursor of the next page, which is empty
// after the last page. after is the cursor from the previous call, or empty for the first page.
func (c *Client) UnvouchedReplicaPage(ctx context.Context, rse, after string, size int) (page []UnvouchedReplica, next string, err error) {
	r := request{method: http.MethodGet, path: "/verification/unvouched", query: VerificationQuery{RSE: rse}.queryParams()}
	r.query.Set("page_size", strconv.Itoa(size))
	if after != "" {
		r.query.Set("after", after)
	}
	page, err = Collect(streamItems(ctx, c, r, func(response *http.Response) func(*UnvouchedReplica) error {
		next = response.Header.Get("X-Dapple-Next")
		return jsonItems[UnvouchedReplica](response)
	}))
	if err != nil {
		return nil, "", err
	}
	return page, next, nil
}

// VerificationQuery selects the replicas at an RSE, those of a file or dataset, or both. Without a
// DID, the node reads all files of the RSE, or of the catalogue.
type VerificationQuery struct {
	RSE, Scope, Name string
}

func (q VerificationQuery) queryParams() url.Values {
	values := url.Values{}
	for key, value := range map[string]string{"rse": q.RSE, "scope": q.Scope, "name": q.Name} {
		if value != "" {
			values.Set(key, value)
		}
	}
	return values
}

// Verification counts the replicas at an RSE that a mover has verified, that only an untrusted account has
// registered, or that were modified after their registration. It covers the replicas that are available or
// temporarily unavailable.
type Verification struct {
	RSE   string `json:"rse"`
	Files int64  `json:"files"`
	Bytes int64  `json:"bytes"`
	// Unvouched counts the files that only an untrusted account has registered, Verified those that a mover has read or
	// written in full, WithoutChecksum those that lack a checksum, and Changed those modified after their registration.
	Unvouched       int64 `json:"unvouched"`
	Verified        int64 `json:"verified"`
	WithoutChecksum int64 `json:"without_checksum"`
	Changed         int64 `json:"changed"`
	// VerifiedAt and OldestVerifiedAt are the latest and the earliest verification in the API's time
	// format, or nil if no file is verified.
	VerifiedAt       *string `json:"verified_at"`
	OldestVerifiedAt *string `json:"oldest_verified_at"`
}

// Verification returns the numbers of verified and unverified replicas at each RSE, sorted by RSE name. If the
// query names a single file, each result describes one replica.
func (c *Client) Verification(ctx context.Context, q VerificationQuery) iter.Seq2[Verification, error] {
	return streamLines[Verification](ctx, c, request{method: http.MethodGet, path: "/verification", query: q.queryParams()})
}

// AwaitedCopy is a replica whose verification lets a mover purge another copy from the trash.
type AwaitedCopy struct {
	DIDName
	RSE string `json:"rse"`
}

// AwaitedCopies returns a page of the awaited copies at the RSEs of an expression, or at all RSEs, whose mover the account
// is. cursor is empty for the first page, and next is empty after the last one. Any page can be empty.
func (c *Client) AwaitedCopies(ctx context.Context, rseExpression, cursor string) (page []AwaitedCopy, next string, err error) {
	query := url.Values{}
	if rseExpression != "" {
		query.Set("rse_expression", rseExpression)
	}
	if cursor != "" {
		query.Set("cursor", cursor)
	}

	var answer struct {
		Replicas []AwaitedCopy `json:"replicas"`
		Next     string        `json:"next"`
	}
	if err := c.callJSON(ctx, request{method: http.MethodGet, path: "/verification/awaited", query: query}, &answer); err != nil {
		return nil, "", err
	}
	return answer.Replicas, answer.Next, nil
}
