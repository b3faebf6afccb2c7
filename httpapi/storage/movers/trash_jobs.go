package movers

import (
	"cmp"
	"math"
	"net/http"
	"slices"
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func trashJobRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/trash/add", addTrash),
		edge.Post("/trash/lease", leaseTrash),
		edge.Post("/trash/report", reportTrash),
	}
}

// trashMode returns the trash mode of an RSE for movers: "on" or "off".
func trashMode(element *rse.RSE) string {
	if element.TrashDays() == 0 {
		return "off"
	}
	return "on"
}

// proposeTrash proposes a command that leases entries of the trash to a mover, and responds with the JSON value
// that the callback show builds from those entries.
func proposeTrash(req *edge.Request, t command.Type, c proto.Message, show func(state.View, *command.TrashJobs) (any, error)) {
	result, ok := req.Propose(t, c)
	if !ok {
		return
	}

	leased := &command.TrashJobs{}
	err := proto.Unmarshal(result.Payload, leased)
	if err == nil {
		err = req.WaitApplied(result.Index)
	}
	if err != nil {
		req.Fail(err)
		return
	}

	v, ok := req.View()
	if !ok {
		return
	}
	defer v.Close()
	v.Untimed() // the jobs are leased already, and a refusal would leave them undone until the lease ends

	var answer any
	if err = rse.AuthorizeMover(v, req.Issuer(), "work on the trash"); err == nil {
		answer, err = show(v, leased)
	}
	if err != nil {
		req.Fail(err)
		return
	}
	req.WriteJSON(http.StatusOK, answer)
}

// addedAnswer is the response to POST /trash/add. It has the path in the trash to which the mover must move the
// file. If the RSE has no trash, it has DeclaredBad and UnchangedSince instead, from which the mover decides
// whether a repair may overwrite the file.
type addedAnswer struct {
	Trash          string `json:"trash"`
	ID             uint64 `json:"id,omitempty"`
	Lease          uint64 `json:"lease,omitempty"`
	Path           string `json:"path,omitempty"`
	TrashPath      string `json:"trash_path,omitempty"`
	DeclaredBad    bool   `json:"declared_bad,omitempty"`
	UnchangedSince int64  `json:"unchanged_since,omitempty"`
	// MayStay is set if the mover, when it cannot move the file to the trash, may leave the file where it is and
	// report that to the catalogue.
	MayStay bool `json:"may_stay,omitempty"`
	// Remaining is set at an RSE that keeps last copies, and forbids the mover to destroy the file.
	Remaining *remainingResponse `json:"remaining,omitempty"`
}

var errTrashChanged error = command.Errorf(command.CodeStateForbidden, "the trash has changed during the request: send it again")

// addTrash handles POST /trash/add.
func addTrash(req *edge.Request) {
	body := req.BodyFields()
	body.Require("bytes", "mover_time")
	c := &command.AddTrash{
		Job: &command.Job{Rse: body.RequiredString("rse")}, Path: body.OptionalString("path"),
		Bytes: body.OptionalUint("bytes", did.MaxFileBytes, 0), MoverTime: body.OptionalInt("mover_time", 0),
		Seconds: leaseSeconds(body), Mover: readMover(body),
	}
	if c.Path == "" {
		c.Job.Scope, c.Job.Name = body.RequiredString("scope"), body.RequiredString("name")
		c.Job.Lease, c.Repair = body.OptionalUint("lease", math.MaxInt64, 0), body.OptionalBool("repair", false)
	} else if string(body.Object["lease"]) == "0" {
		body.Use("scope", "name", "lease") // movers send an empty job to say that the file is no replica
	}
	proposeTrash(req, command.TypeAddTrash, c, func(v state.View, leased *command.TrashJobs) (any, error) {
		if len(leased.Ids) == 0 {
			return withoutTrash(v, c)
		}
		e, err := trash.Load(v, leased.Ids[0])
		if err != nil || e == nil {
			return nil, cmp.Or(err, errTrashChanged)
		}
		a := addedAnswer{Trash: "on", ID: e.ID, Lease: leased.Lease, Path: e.Path, TrashPath: e.TrashPath}
		element, err := rse.SharedByID(v, e.RSE)
		if err != nil {
			return nil, err
		}
		terms, err := job.ForbidPurge(v, element)
		if err != nil {
			return nil, err
		}
		if a.Remaining = newRemainingResponse(terms); e.Keep == 0 && c.Path != "" && terms == nil {
			a.Trash = "off"
		}
		a.MayStay = e.IsReplica()
		return a, nil
	})
}

func withoutTrash(v kv.View, c *command.AddTrash) (any, error) {
	element, err := rse.GetShared(v, c.Job.Rse)
	if err != nil {
		return nil, err
	}
	a := addedAnswer{Trash: trashMode(element)}
	if a.Trash == "on" {
		return nil, errTrashChanged
	}
	if !c.Repair {
		return a, nil
	}
	ref, file, err := did.Find(v, c.Job.Scope, c.Job.Name)
	if err != nil {
		return nil, err
	}
	if i, there := file.Replica(element.ID); there {
		upgraded, err := kv.Level11Time(v)
		if err != nil {
			return nil, err
		}
		a.UnchangedSince = did.EditsCountFrom(element, job.UnchangedSince(&file.Replicas[i]), upgraded)
		a.DeclaredBad, err = did.IsDeclaredBad(v, element.ID, ref)
		return a, err
	}
	return a, nil
}

// trashJobAnswer is a trash entry that is leased to a mover, for example to restore or purge its file.
type trashJobAnswer struct {
	trashAnswer
	Lease     uint64             `json:"lease"`
	PFNs      []string           `json:"pfns"`
	Remaining *remainingResponse `json:"remaining,omitempty"`
	// ExtraSeconds is the time by which the lease of this entry is longer than the mover has asked for.
	ExtraSeconds int64 `json:"extra_seconds,omitempty"`
}

// leaseTrash handles POST /trash/lease.
func leaseTrash(req *edge.Request) {
	body := req.BodyFields()
	body.Require("mover_time")
	c := &command.LeaseTrash{
		RseExpression: body.OptionalString("rse_expression"), Limit: uint32(body.OptionalUint("limit", uint64(req.Limits().Items), defaultJobs)),
		Seconds: leaseSeconds(body), Purge: body.OptionalBool("purge", false), MoverTime: body.OptionalInt("mover_time", 0), Mover: readMover(body),
		KeepsLastCopies: body.OptionalBool("keeps_last_copies", false),
	}
	paused, ok := deletionsPaused(req)
	if !ok {
		return
	}
	if c.Purge = c.Purge && !paused; c.Purge && !addRetries(req, c) {
		return
	}
	proposeTrash(req, command.TypeLeaseTrash, c, func(v state.View, leased *command.TrashJobs) (any, error) {
		if len(leased.Ids) == 0 {
			if err := job.CheckWithheldPurges(v, req.Issuer(), c); err != nil {
				return nil, err
			}
		}

		jobs, err := job.TrashJobs(v, leased, c.Mover)
		if err != nil {
			return nil, err
		}
		all := make([]trashJobAnswer, len(jobs))
		for i, j := range jobs {
			if all[i].trashAnswer, err = newTrashAnswer(v, j.Entry, j.RSE); err != nil {
				return nil, err
			}
			all[i].Lease, all[i].PFNs, all[i].TrashPFNs = j.Lease, append([]string{}, j.PFNs...), append([]string{}, j.TrashPFNs...)
			all[i].Remaining, all[i].ExtraSeconds = newRemainingResponse(j.Remaining), (j.Until-leased.Until)/time.Second.Microseconds()
		}
		usages, err := trashUsages(v, req.Issuer(), "")
		alarms := []trashUsage{}
		for _, usage := range usages {
			if usage.Alarm != nil {
				alarms = append(alarms, usage)
			}
		}
		return map[string]any{"jobs": all, "alarms": alarms}, err
	})
}

// addRetries names, in a mover's request for purges, the kept entries that have new evidence. It returns false if it
// has responded with an error.
func addRetries(req *edge.Request, c *command.LeaseTrash) bool {
	v, ok := req.View()
	if !ok {
		return false
	}
	defer v.Close()
	// If the issuer or the expression is wrong, there are no RSEs, and apply gives the refusal.
	elements, _, _ := rse.OfMover(v, req.Issuer(), "lease files of the trash", c.RseExpression)
	var err error
	if c.Retry, err = job.FindRetries(v, elements); err != nil {
		req.Fail(err)
	}
	return err == nil
}

// trashReportItem is a mover's report on the outcome of its task for one trash entry.
type trashReportItem struct {
	ID      *uint64 `json:"id"`
	Lease   *uint64 `json:"lease"`
	Outcome string  `json:"outcome"`
	Reason  string  `json:"reason"`
	Missing bool    `json:"missing"`
	Unmoved bool    `json:"unmoved"`
	// Irreplaceable is set if the mover has kept the file for a reason that no verification of another copy removes.
	Irreplaceable bool `json:"irreplaceable"`
}

// markerItem is a mover's report that it found, or did not find, the marker file that identifies an RSE's storage.
type markerItem struct {
	RSE     string `json:"rse"`
	ID      string `json:"id"`
	Missing bool   `json:"missing"`
}

// reportTrash handles POST /trash/report.
func reportTrash(req *edge.Request) {
	body := req.BodyFields()
	items, err := rucio.RequiredStructs[trashReportItem](body, "reports", job.MaxTrashIDs)
	body.Check(rucio.FixedLimit(err))
	c := &command.ReportTrash{}
	for _, item := range items {
		outcome, known := command.ParseJobOutcome(item.Outcome)
		if !known || item.ID == nil || item.Lease == nil {
			body.Check(command.Errorf(command.CodeInvalidValue, "a report needs 'id', 'lease', and the 'outcome' done, failed or returned"))
			break
		}
		c.Reports = append(c.Reports, &command.TrashReport{
			Entry: *item.ID, Lease: *item.Lease, Outcome: uint32(outcome), Reason: item.Reason, Missing: item.Missing,
		})
		if item.Irreplaceable {
			c.Reports[len(c.Reports)-1].Awaits = uint32(trash.AwaitsOther)
		}
		if item.Unmoved {
			c.Unmoved = append(c.Unmoved, *item.ID)
		}
	}
	if body.Has("markers") {
		markers, err := rucio.RequiredStructs[markerItem](body, "markers", job.MaxTrashIDs)
		body.Check(rucio.FixedLimit(err))
		for _, item := range markers {
			c.Markers = append(c.Markers, &command.MarkerReport{Rse: item.RSE, Id: item.ID, Missing: item.Missing})
		}
	}
	if body.Err == nil && !addWaits(req, c) {
		return
	}
	req.ProposeEmpty(command.TypeReportTrash, c)
}

// addWaits says, in a mover's reports, what each kept entry waits for. If this node lags, job.FindRetries corrects that.
// It returns false if it has responded with an error.
func addWaits(req *edge.Request, c *command.ReportTrash) bool {
	mayWait := func(r *command.TrashReport) bool {
		return command.JobOutcome(r.Outcome) == command.JobFailed && r.Awaits == 0
	}
	if !slices.ContainsFunc(c.Reports, mayWait) {
		return true
	}

	v, ok := req.View()
	if !ok {
		return false
	}
	defer v.Close()
	if rse.AuthorizeMover(v, req.Issuer(), "report files of the trash") != nil { // apply gives the refusal
		return true
	}

	for _, report := range c.Reports {
		if !mayWait(report) {
			continue
		}
		if err := addWait(v, report); err != nil {
			req.Fail(err)
			return false
		}
	}
	return true
}

func addWait(v kv.View, report *command.TrashReport) error {
	e, err := trash.Load(v, report.Entry)
	if err != nil {
		return err
	}
	if e == nil || e.Tried == 0 {
		return nil
	}

	wait, err := job.WaitOf(v, e)
	report.Awaits = uint32(wait)
	return err
}
