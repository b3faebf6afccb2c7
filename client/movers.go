package client

import (
	"context"
	"net/http"
	"time"
)

// Job identifies a copy to make or a replica to delete, and the mover's lease on that work.
type Job struct {
	Scope string `json:"scope"`
	Name  string `json:"name"`
	RSE   string `json:"rse"`
	Lease uint64 `json:"lease"`
}

// DeletionJob is a replica to delete.
type DeletionJob struct {
	Job
	// Bytes, Adler32, MD5 and SHA256 come from the catalogue. An unknown checksum is empty.
	Bytes   uint64 `json:"bytes"`
	Adler32 string `json:"adler32"`
	MD5     string `json:"md5"`
	SHA256  string `json:"sha256,omitempty"`
	// PFNs are the URLs at which to write or delete the file, the preferred one first.
	PFNs []string `json:"pfns"`
}

// CopyJob is a copy to make.
type CopyJob struct {
	DeletionJob
	Activity string `json:"activity"`
	Priority uint32 `json:"priority"`
	// Attempts is the number of failed attempts so far.
	Attempts uint32 `json:"attempts"`
	// Sources lists the RSEs from which the file can be read, the nearest first. If there are none,
	// the mover must report the copy as failed.
	Sources []Source `json:"sources"`
	// Unvouched is set if an untrusted account has registered a replica at the destination, and no mover has verified
	// it. The file there may be forged, so accept it only if its MD5 or SHA-256 is right, or its content equals a source.
	Unvouched bool `json:"unvouched,omitempty"`
}

// Source is an RSE with the PFNs by which a file can be read there.
type Source struct {
	RSE  string   `json:"rse"`
	PFNs []string `json:"pfns"`
}

// Lease describes the jobs that a mover requests, and for how long.
type Lease struct {
	// RSEExpression selects the destinations of copies, or the RSEs of deletions. If it is empty,
	// it selects all RSEs.
	RSEExpression string `json:"rse_expression"`
	// Limit is the maximum number of jobs, from 1 to 1,000.
	Limit int `json:"limit"`
	// Seconds is the length of the lease, up to a day. Other movers can get the jobs after it
	// expires.
	Seconds int `json:"seconds"`
	// Greedy also requests deletion jobs for replicas that would otherwise stay as a cache until their RSE runs
	// short of space.
	Greedy bool `json:"greedy,omitempty"`
	// Mover restricts the jobs to those that the caller can perform. If it is nil, the caller can
	// get any job.
	Mover *MoverAbilities `json:"mover,omitempty"`
	// KeepsLastCopies says that the caller obeys the attribute AttributeKeepLastCopies, and so may get deletions at
	// the RSEs that have it.
	KeepsLastCopies bool `json:"keeps_last_copies,omitempty"`
}

// MoverAbilities describes the storage that a mover can reach.
type MoverAbilities struct {
	// Schemes lists the protocols that the mover supports besides file, such as davs.
	Schemes []string `json:"schemes,omitempty"`
	// Hosts lists the servers, or domains such as .example.org, that the mover may use. If it is
	// empty, the mover may use all servers.
	Hosts []string `json:"hosts,omitempty"`
	// Folders lists the folders that file:// may use. FolderRSEs is an expression for the RSEs
	// whose files are in these folders, or empty for all RSEs.
	Folders    []string `json:"folders,omitempty"`
	FolderRSEs string   `json:"folder_rses,omitempty"`
	// SHA256 says that the mover compares the SHA-256 of a job, and reports it. Other movers get no copy job for a
	// file that has only this checksum.
	SHA256 bool `json:"sha256,omitempty"`
}

// JobReport is the result of a job.
type JobReport struct {
	Job
	// Outcome is the result of the job, one of the constants such as JobReturned.
	Outcome string `json:"outcome"`
	// Reason explains a failure.
	Reason string `json:"reason,omitempty"`
	// Cause is the category of a failure, one of the constants such as CauseRefused. The default is CauseOther.
	Cause string `json:"cause,omitempty"`
	// Source is the RSE from which the file was copied. Traffic reports use it.
	Source string `json:"source,omitempty"`
	// Adler32 and MD5 are the checksums of a finished copy. The catalogue stores any checksum that
	// the file lacks.
	Adler32 string `json:"adler32,omitempty"`
	MD5     string `json:"md5,omitempty"`
	// SHA256 is the checksum of a finished copy, if the job has one. The catalogue only compares it.
	SHA256 string `json:"sha256,omitempty"`
	// Confirmed is set if the storage has confirmed one of these checksums, or the copy was read back. Otherwise a copy to a
	// tape's server replaces no other copy until it is verified.
	Confirmed bool `json:"confirmed,omitempty"`
}

// The outcomes of a job. JobReturned means that the job was not attempted, so another mover can
// lease it immediately.
const (
	JobDone     = "done"
	JobFailed   = "failed"
	JobReturned = "returned"
)

// The values of JobReport.Cause: the categories by which reports count failed jobs.
const (
	CauseNoSource = "no_source" // no readable RSE has the file
	CauseRefused  = "refused"   // a storage server denied access
	CauseDamaged  = "damaged"   // the source does not match the catalogue
	CauseStalled  = "stalled"   // there was no progress
	CauseNoRoom   = "no_room"   // the destination is full
	CauseOther    = "other"
)

// leased is a response with leased jobs.
type leased[T any] struct {
	Jobs []T `json:"jobs"`
}

// LeaseCopies leases the most urgent copies that no other mover is making.
func (c *Client) LeaseCopies(ctx context.Context, lease Lease) ([]CopyJob, error) {
	var answer leased[CopyJob]
	return answer.Jobs, c.callJSON(ctx, request{method: http.MethodPost, path: escapePath("transfers", "lease"), body: lease}, &answer)
}

// RenewCopies extends the leases of copies, and returns the jobs that the caller still holds.
func (c *Client) RenewCopies(ctx context.Context, jobs []Job, last time.Duration) ([]Job, error) {
	var answer leased[Job]
	body := map[string]any{"jobs": jobs, "seconds": int(last.Seconds())}
	return answer.Jobs, c.callJSON(ctx, request{method: http.MethodPost, path: escapePath("transfers", "renew"), body: body}, &answer)
}

// ReportCopies reports the results of copies. Sending a report twice is safe.
func (c *Client) ReportCopies(ctx context.Context, reports []JobReport) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("transfers", "report"), map[string]any{"reports": reports})
}

// LeaseDeletions leases replicas to delete, starting with those that have been obsolete the
// longest.
func (c *Client) LeaseDeletions(ctx context.Context, lease Lease) ([]DeletionJob, error) {
	var answer leased[DeletionJob]
	return answer.Jobs, c.callJSON(ctx, request{method: http.MethodPost, path: escapePath("deletions", "lease"), body: lease}, &answer)
}

// ReportDeletions reports the results of deletions. Sending a report twice is safe.
func (c *Client) ReportDeletions(ctx context.Context, reports []JobReport) error {
	return c.sendWrite(ctx, http.MethodPost, escapePath("deletions", "report"), map[string]any{"reports": reports})
}

// CopyRequest is a pending transfer of a file to an RSE at which a rule needs a replica.
type CopyRequest struct {
	RSE      string `json:"dest_rse"`
	RuleID   string `json:"rule_id"`
	Activity string `json:"activity"`
	// State is SUBMITTED while a mover holds the lease, and QUEUED otherwise.
	State string `json:"state"`
	// Attempts is the number of failed attempts, and Error the reason for the last one.
	Attempts int     `json:"retry_count"`
	Error    *string `json:"err_msg"`
}

// GetCopyRequest returns the request to copy a file to an RSE. It returns ErrNotFound if the copy
// already exists, or if no rule needs it.
func (c *Client) GetCopyRequest(ctx context.Context, file DIDName, rse string) (r CopyRequest, err error) {
	return r, c.callJSON(ctx, request{method: http.MethodGet, path: escapePath("requests", file.Scope, file.Name, rse)}, &r)
}
