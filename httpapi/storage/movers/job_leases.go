package movers

import (
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

const (
	// defaultJobs is the maximum number of jobs in a lease if the request gives no limit.
	defaultJobs = 100
	// defaultSeconds is the duration of a lease if the request gives none. If a mover dies, its jobs stay
	// locked for this long.
	defaultSeconds = 600
)

// jobName identifies a job and its lease. All fields are required in requests.
type jobName struct {
	Scope *string `json:"scope"`
	Name  *string `json:"name"`
	RSE   *string `json:"rse"`
	Lease *uint64 `json:"lease"`
}

func (j *jobName) parseJob() (*command.Job, error) {
	if j.Scope == nil || j.Name == nil || j.RSE == nil || j.Lease == nil {
		return nil, command.Errorf(command.CodeMissingKey, "a job needs 'scope', 'name', 'rse' and 'lease', as its lease had them")
	}
	return &command.Job{Scope: *j.Scope, Name: *j.Name, Rse: *j.RSE, Lease: *j.Lease}, nil
}

// jobResponse describes a leased job in a response: the file, its size and checksums, and its PFNs.
type jobResponse struct {
	jobName
	Bytes   uint64 `json:"bytes"`
	Adler32 any    `json:"adler32"`
	MD5     any    `json:"md5"`
	SHA256  string `json:"sha256,omitempty"`
	// PFNs lists the URLs to write the copy to, or to delete, the preferred one first.
	PFNs []string `json:"pfns"`
}

func newJobResponse(job *command.Job, file *did.DID, pfns []string) jobResponse {
	return jobResponse{
		jobName{&job.Scope, &job.Name, &job.Rse, &job.Lease},
		file.Bytes, rucio.TextOrNil(file.Adler32), rucio.TextOrNil(file.MD5), file.SHA256,
		append([]string{}, pfns...),
	}
}

// leaseBody holds the parameters of a mover's lease request.
type leaseBody struct {
	expression     string
	limit, seconds uint32
	greedy         bool
	mover          *command.Mover
	// keepsLastCopies is set if the mover knows the attribute keep_last_copies.
	keepsLastCopies bool
}

// readLease parses the body of a lease request. Parse errors are kept in the request, and req.Propose
// reports them.
func readLease(req *edge.Request) leaseBody {
	body := req.OptionalBodyFields()
	return leaseBody{
		limit: uint32(body.OptionalUint("limit", uint64(req.Limits().Items), defaultJobs)), seconds: leaseSeconds(body),
		expression: body.OptionalString("rse_expression"), greedy: body.OptionalBool("greedy", false), mover: readMover(body),
		keepsLastCopies: body.OptionalBool("keeps_last_copies", false),
	}
}

// readMover parses the body's field "mover", which lists the URL schemes, hosts and folders that the mover can
// reach, and says whether it compares SHA-256 checksums. It returns nil if the field is missing.
func readMover(body *rucio.Fields) *command.Mover {
	object, err := body.OptionalObject("mover")
	body.Check(err)
	if object == nil {
		return nil
	}
	fields := body.Open(object)
	m := &command.Mover{
		Schemes: fields.Strings("schemes", transfer.MaxAbilities), Hosts: fields.Strings("hosts", transfer.MaxAbilities),
		Folders: fields.Strings("folders", transfer.MaxAbilities), FolderExpression: fields.OptionalString("folder_rses"),
		Sha256: fields.OptionalBool("sha256", false),
	}
	body.Check(rucio.FixedLimit(fields.Err))
	return m
}

// leaseSeconds reads how long a lease lasts.
func leaseSeconds(body *rucio.Fields) uint32 {
	return uint32(body.OptionalUint("seconds", 24*60*60, defaultSeconds))
}

// proposeLease proposes a lease command, and waits until this node has applied it. It then responds with the leased
// jobs, which the callback show converts to their JSON form.
func proposeLease(req *edge.Request, t command.Type, message proto.Message, show func(v state.View, jobs []*command.Job) (any, error)) {
	result, ok := req.Propose(t, message)
	if !ok {
		return
	}
	leased, err := readLeased(result)
	if err != nil {
		req.Fail(err)
		return
	}
	if err := req.WaitApplied(result.Index); err != nil {
		req.Fail(err)
		return
	}
	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	v.Untimed() // the jobs are leased already, and a refusal would leave them undone until the lease ends

	jobs, err := show(v, leased.Jobs)
	if err != nil {
		req.Fail(err)
		return
	}
	writeLeased(req, leased, jobs)
}

func readLeased(result command.Result) (*command.Leased, error) {
	leased := &command.Leased{}
	return leased, proto.Unmarshal(result.Payload, leased)
}

// writeLeased writes a response with the jobs and the end of their lease.
func writeLeased(req *edge.Request, leased *command.Leased, jobs any) {
	answer := map[string]any{"until": rucio.FormatTime(leased.Until), "jobs": jobs, "more": leased.More}
	if with, is := jobs.(jobsWithFolders); is {
		answer["jobs"], answer["folders"] = with.jobs, with.folders
	}
	req.WriteJSON(200, answer)
}

// jobsWithFolders holds leased deletion jobs together with the root folders of all file:// protocols. The mover
// checks these folders for symbolic links, through which another replica could share the file to be deleted.
type jobsWithFolders struct {
	jobs    any
	folders []string
}

// reportItem is a mover's report on the outcome of one job.
type reportItem struct {
	jobName
	Outcome string `json:"outcome"`
	Reason  string `json:"reason"`
	Cause   string `json:"cause"`
	Source  string `json:"source"`
	Adler32 string `json:"adler32"`
	MD5     string `json:"md5"`
	SHA256  string `json:"sha256"`

	Confirmed bool `json:"confirmed"`
}

// readReports parses the reports in the request body. Parse errors are kept in the request, and
// req.Propose reports them.
func readReports(req *edge.Request) []*command.JobReport {
	body := req.BodyFields()
	items, err := rucio.RequiredStructs[reportItem](body, "reports", req.Limits().Items)
	body.Check(err)
	reports := make([]*command.JobReport, len(items))
	for i := range items {
		reports[i], err = items[i].parseReport()
		body.Check(err)
	}
	return reports
}

func (r *reportItem) parseReport() (*command.JobReport, error) {
	job, err := r.parseJob()
	if err != nil {
		return nil, err
	}
	outcome, known := command.ParseJobOutcome(r.Outcome)
	if !known {
		return nil, command.Errorf(command.CodeInvalidValue,
			"'outcome' of a report is %.40q, and can be done, failed or returned", r.Outcome)
	}
	return &command.JobReport{
		Job: job, Outcome: uint32(outcome), Reason: r.Reason, Source: r.Source, Cause: uint32(command.ParseFailureCause(r.Cause)),
		Adler32: r.Adler32, Md5: r.MD5, Sha256: r.SHA256, Confirmed: r.Confirmed,
	}, nil
}
