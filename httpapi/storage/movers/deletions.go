package movers

import (
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storedpath"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func deletionRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/deletions/lease", leaseDeletions),
		edge.Post("/deletions/report", reportDeletions),
		edge.Post("/deletions/paths", findPaths).Reading().Long(),
	}
}

// deletionResponse describes a leased deletion in the response to a mover.
type deletionResponse struct {
	jobResponse
	// Lost is set if the replica was declared bad and may be the last copy. The mover should confirm the damage before
	// deleting it.
	Lost bool `json:"lost"`
	// Others are the file's replicas that are not being deleted. Unproven is set if the replica to delete was
	// UNAVAILABLE or BAD, so its data may never have been written. A stored file at its path may then belong to
	// another replica.
	Others   []rsePFNs `json:"others"`
	Unproven bool      `json:"unproven"`
	// Trash says whether the RSE has a trash: "on" or "off".
	Trash string `json:"trash"`
	// Purge is set if the mover may delete the file directly, without using the trash. Path is the file's
	// path below the RSE's prefix.
	Purge bool   `json:"purge"`
	Path  string `json:"path"`
	// UnchangedSince is the time at which the replica's file arrived or was last verified, in microseconds since
	// 1970. A later modification time tells the mover that the stored file has been changed.
	UnchangedSince int64 `json:"unchanged_since"`
	// NeverArrivedSince is the time at which the replica was requested, if it has never been available.
	NeverArrivedSince int64              `json:"never_arrived_since,omitempty"`
	SharedWith        string             `json:"shared_with,omitempty"`
	Survivor          *survivorResponse  `json:"survivor,omitempty"`
	Remaining         *remainingResponse `json:"remaining,omitempty"`
}

// remainingResponse lists the good copies of a file, one of which the mover checks before it purges another. The
// fields are those of job.Remaining.
type remainingResponse struct {
	Scope           string          `json:"scope,omitempty"`
	Name            string          `json:"name,omitempty"`
	Bytes           uint64          `json:"bytes"`
	Adler32         string          `json:"adler32,omitempty"`
	MD5             string          `json:"md5,omitempty"`
	SHA256          string          `json:"sha256,omitempty"`
	Replaced        bool            `json:"replaced,omitempty"`
	KeepsLastCopies bool            `json:"keep_last_copies,omitempty"`
	Superseded      bool            `json:"superseded,omitempty"`
	OnTape          bool            `json:"on_tape,omitempty"`
	Copies          []remainingCopy `json:"copies"`
}

type remainingCopy struct {
	rsePFNs
	Tape     bool `json:"tape,omitempty"`
	Verified bool `json:"verified,omitempty"`
	Marked   bool `json:"marked,omitempty"`
}

func newRemainingResponse(r *job.Remaining) *remainingResponse {
	if r == nil {
		return nil
	}
	a := &remainingResponse{
		Scope: r.Name.Scope, Name: r.Name.Name, Bytes: r.Bytes, Copies: make([]remainingCopy, len(r.Copies)),
		Replaced: r.Replaced, KeepsLastCopies: r.KeepsLastCopies, Superseded: r.Superseded, OnTape: r.OnTape,
	}
	if r.File != nil {
		a.Adler32, a.MD5, a.SHA256 = r.File.Adler32, r.File.MD5, r.File.SHA256
	}
	for i, c := range r.Copies {
		a.Copies[i] = remainingCopy{rsePFNs{c.RSE, append([]string{}, c.PFNs...)}, c.Tape, c.Verified, c.Marked}
	}
	return a
}

// survivorResponse describes a replica that must remain so that deleting another replica of the same file is safe.
// The catalogue protects it until the mover has reported that deletion.
type survivorResponse struct {
	rsePFNs
	Proven         bool  `json:"proven"`
	Forgeable      bool  `json:"forgeable"`
	UnchangedSince int64 `json:"unchanged_since"`
}

func newDeletionResponse(d *job.GuardedDeletion) deletionResponse {
	a := deletionResponse{
		jobResponse: newJobResponse(d.Job, d.File, d.PFNs), Lost: d.MayBeLastCopy(), Others: toRSEPFNs(d.Others), Unproven: d.Unproven,
		Trash: trashMode(d.Element), UnchangedSince: job.UnchangedSince(d.Replica), SharedWith: d.SharedWith,
		Purge: d.Purge, Path: d.Path, Remaining: newRemainingResponse(d.Remaining),
	}
	if d.Remaining != nil && d.Remaining.KeepsLastCopies {
		a.Trash = "on"
	}
	if d.NeverArrived {
		a.NeverArrivedSince = d.Replica.Created
	}
	if s := d.Survivor; s != nil {
		a.Survivor = &survivorResponse{rsePFNs{s.RSE, append([]string{}, s.PFNs...)}, s.Proven, s.Replica.Adopted, job.UnchangedSince(s.Replica)}
	}
	return a
}

// leaseDeletions handles POST /deletions/lease. It responds with the replicas that the reaper may delete
// now.
func leaseDeletions(req *edge.Request) {
	l := readLease(req)
	c := &command.LeaseDeletions{
		RseExpression: l.expression, Limit: l.limit, Seconds: l.seconds, Greedy: l.greedy, Mover: l.mover, KeepsLastCopies: l.keepsLastCopies,
	}
	if paused, ok := deletionsPaused(req); !ok {
		return
	} else if paused {
		// Deletions are paused: pretend that the mover can reach no storage, so that the command leases no job.
		c.Mover = &command.Mover{}
	}
	proposeLease(req, command.TypeLeaseDeletions, c, func(v state.View, jobs []*command.Job) (any, error) {
		if len(jobs) == 0 {
			if err := job.CheckWithheldDeletions(v, req.Issuer(), c); err != nil {
				return nil, err
			}
		}

		deletions, err := job.GuardedDeletions(v, jobs, c.Mover)
		all := make([]deletionResponse, len(deletions))
		for i := range deletions {
			all[i] = newDeletionResponse(&deletions[i])
		}
		if err != nil || len(all) == 0 {
			return all, err
		}
		folders, err := storedpath.Folders(v)
		return jobsWithFolders{all, folders}, err
	})
}

// reportDeletions handles POST /deletions/report.
func reportDeletions(req *edge.Request) {
	req.ProposeEmpty(command.TypeReportDeletions, &command.ReportDeletions{Reports: readReports(req)})
}

// maxPaths is the maximum number of PFNs that one request may ask for.
const maxPaths = 1000

// pathResponse describes a replica that is stored at a requested PFN.
type pathResponse struct {
	PFN   string `json:"pfn"`
	Scope string `json:"scope"`
	Name  string `json:"name"`
	RSE   string `json:"rse"`
	State string `json:"state"`
}

// findPaths handles POST /deletions/paths. It responds with the replicas at any RSE whose files have the
// PFNs. It looks for trash entries only on request, because each purge asks, and a path can have many entries.
func findPaths(req *edge.Request) {
	body := req.BodyFields()
	body.Require("pfns")
	pfns, name, withTrash := body.Strings("pfns", maxPaths), body.OptionalString("rse"), body.OptionalBool("in_trash", false)
	if body.Err != nil {
		req.Fail(rucio.FixedLimit(body.Err))
		return
	}
	req.ReadJSON(func(v state.View) (any, error) {
		if err := rse.AuthorizeMover(v, req.Issuer(), "look up stored paths"); err != nil {
			return nil, err
		}
		questions, err := storedpath.Questions(v, name, pfns)
		if err == nil {
			err = storedpath.Find(v, questions)
		}
		if err != nil {
			return nil, err
		}
		found := []pathResponse{}
		for i, q := range questions {
			for _, r := range q.Found {
				found = append(found, pathResponse{pfns[i], r.Scope, r.Name, r.RSE.Name, r.State.String()})
			}
		}
		answer := map[string]any{"replicas": found}
		if answer["folders"], err = storedpath.Folders(v); err == nil && withTrash {
			answer["in_trash"], err = storedpath.InTrash(v, questions)
		}
		return answer, err
	})
}
