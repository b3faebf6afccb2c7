package movers

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func trashRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/trash", listTrash).Long(),
		edge.Get("/trash/usage", listTrashUsage),
		edge.Post("/trash/restore", func(req *edge.Request) {
			req.ProposeEmpty(command.TypeRestoreTrash, &command.RestoreTrash{Ids: readTrashIDs(req)})
		}),
		edge.Post("/trash/empty", func(req *edge.Request) {
			req.ProposeEmpty(command.TypeEmptyTrash, &command.EmptyTrash{Ids: readTrashIDs(req)})
		}),
	}
}

// readTrashIDs parses the trash entry ids in the request body. Parse errors are kept in the request, and
// req.Propose reports them.
func readTrashIDs(req *edge.Request) []uint64 {
	body := req.BodyFields()
	raw, err := body.Required("ids")
	body.Check(err)
	ids, err := rucio.DecodeItems[uint64](raw, "ids", job.MaxTrashIDs)
	body.Check(rucio.FixedLimit(err))
	return ids
}

// trashAnswer is the JSON form of a trash entry in a response.
type trashAnswer struct {
	ID        uint64   `json:"id"`
	Scope     any      `json:"scope"`
	Name      any      `json:"name"`
	RSE       string   `json:"rse"`
	Bytes     uint64   `json:"bytes"`
	Adler32   any      `json:"adler32"`
	MD5       any      `json:"md5"`
	SHA256    string   `json:"sha256,omitempty"`
	Path      string   `json:"path"`
	TrashPath string   `json:"trash_path"`
	TrashPFNs []string `json:"trash_pfns"`
	DeletedAt string   `json:"deleted_at"`
	ExpiresAt string   `json:"expires_at"`
	DeletedBy any      `json:"deleted_by"`
	Cause     string   `json:"cause"`
	Reason    string   `json:"reason"`
	RuleID    any      `json:"rule_id"`
	Replica   bool     `json:"replica"`
	State     string   `json:"state"`
	Error     any      `json:"error"`
	LastCopy  bool     `json:"last_copy,omitempty"`
	Earlier   bool     `json:"earlier_content,omitempty"`
	Held      bool     `json:"held,omitempty"`
	Withdrawn bool     `json:"withdrawn,omitempty"`

	SupersededBy   string `json:"superseded_by,omitempty"`
	NeedsOtherCopy bool   `json:"needs_other_copy,omitempty"`
	GivenUp        bool   `json:"given_up,omitempty"`
	Deliberate     bool   `json:"deliberate,omitempty"`
}

func newTrashAnswer(v kv.View, e *trash.Entry, element *rse.RSE) (a trashAnswer, err error) {
	var scope, by string
	if e.File.Name != "" {
		scope, err = kv.ScopeName(v, e.File.Scope)
	}
	if err == nil && e.Release.Account != 0 {
		by, err = kv.AccountName(v, e.Release.Account)
	}
	a = trashAnswer{
		ID: e.ID, Scope: rucio.TextOrNil(scope), Name: rucio.TextOrNil(e.File.Name), RSE: element.Name,
		Bytes: e.Bytes, Adler32: rucio.TextOrNil(e.Adler32), MD5: rucio.TextOrNil(e.MD5), SHA256: e.SHA256,
		Path: e.Path, TrashPath: e.TrashPath, TrashPFNs: []string{},
		DeletedAt: rucio.FormatTime(e.Deleted), ExpiresAt: rucio.FormatTime(e.Expires()), DeletedBy: rucio.TextOrNil(by),
		Cause: e.Release.Cause.String(), Reason: e.Reason(by), RuleID: rucio.TextOrNil(e.RuleID()),
		Replica: e.IsReplica(), State: e.State(), Error: rucio.TextOrNil(e.Error), Earlier: e.IsEarlierContent(),
		Held: e.IsHeld(), Withdrawn: e.IsWithdrawn(), Deliberate: e.Deliberate,
	}
	if err == nil && a.Withdrawn {
		a.Reason, err = withdrawnReason(v, e, scope+":"+e.File.Name)
	}
	for _, p := range element.ProtocolsFor(rse.OperationRead, rse.DomainAll) {
		a.TrashPFNs = append(a.TrashPFNs, p.PFN(e.TrashPath))
	}
	return a, err
}

// listTrash handles GET /trash.
func listTrash(req *edge.Request) {
	req.ReadLines(func(v state.View, line func(value any) error) error {
		filter, err := newTrashFilter(v, req)
		if err != nil {
			return err
		}
		level, err := kv.FeatureLevel(v)
		if err != nil {
			return err
		}

		entries, err := filter.listCandidates(v)
		if err != nil {
			return err
		}
		for e, err := range entries {
			if err != nil {
				return err
			}
			if shown, err := filter.acceptsEntry(v, e); err != nil {
				return err
			} else if !shown {
				continue
			}
			answer, err := newTrashAnswer(v, e, filter.rses[e.RSE])
			if err == nil {
				answer.LastCopy, err = job.MayBeLastCopy(v, e, filter.rses[e.RSE])
			}
			if err == nil {
				answer.SupersededBy, err = job.SupersededBy(v, e)
			}
			if err == nil {
				var reason string
				reason, err = explainEntry(v, req.Issuer(), e, filter.rses[e.RSE])
				answer.Error = rucio.TextOrNil(reason)
			}
			if err == nil {
				protection := filter.rses[e.RSE].ProtectionAt(level)
				answer.GivenUp = e.IsGivenUp(protection, time.Now().UnixMicro())
				answer.NeedsOtherCopy = e.NeedsOtherCopy(protection) && !answer.GivenUp
				err = line(answer)
			}
			if err != nil {
				return err
			}
		}
		return nil
	})
}

// trashUsage is the size of the trash of an RSE.
type trashUsage struct {
	RSE   string  `json:"rse"`
	Files uint64  `json:"files"`
	Bytes uint64  `json:"bytes"`
	Days  float64 `json:"days"`
	Alarm any     `json:"alarm"`
	// KeptFiles and KeptBytes count the files that are due, and stay because the RSE keeps last copies.
	KeepsLastCopies bool   `json:"keep_last_copies,omitempty"`
	KeptFiles       uint64 `json:"kept_files,omitempty"`
	KeptBytes       uint64 `json:"kept_bytes,omitempty"`
	// KeepsByDefault is set, with KeepsLastCopies, if the last copies of deliberately deleted files expire.
	KeepsByDefault bool `json:"keeps_by_default,omitempty"`
}

// listTrashUsage handles GET /trash/usage.
func listTrashUsage(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) { return trashUsages(v, req.Issuer(), req.Query("rse")) })
}

// trashUsages returns the RSEs that have an alarm or files in their trash, or only the named RSE in any case. The
// texts of the alarms are for the account issuer.
func trashUsages(v kv.View, issuer, only string) ([]trashUsage, error) {
	_, now, err := kv.Clock(v)
	if err == nil && only != "" {
		_, err = rse.GetShared(v, only)
	}
	if err != nil {
		return nil, err
	}
	all := []trashUsage{}
	var alarms []raisedAlarm
	for element, err := range rse.AllShared(v) {
		if err != nil {
			return nil, err
		}
		size, err := rse.TrashSizeOf(v, element.ID)
		if err != nil {
			return nil, err
		}
		if only != "" && element.Name != only {
			continue
		}
		usage := trashUsage{RSE: element.Name, Files: size.Files, Bytes: size.Bytes, Days: element.TrashDays(), KeptFiles: size.KeptFiles, KeptBytes: size.KeptBytes}
		protection, err := element.Protection(v)
		if err != nil {
			return nil, err
		}
		usage.KeepsLastCopies, usage.KeepsByDefault = protection != rse.Unprotected, protection == rse.UntilDeleted

		alarm, err := job.SpaceAlarmOf(v, element, now)
		if err != nil {
			return nil, err
		}
		if alarm.IsRaised() {
			alarms = append(alarms, raisedAlarm{alarm, element, len(all)})
		}
		if only != "" || size.Files > 0 || alarm.IsRaised() {
			all = append(all, usage)
		}
	}
	return all, describeAlarms(v, issuer, now, alarms, all)
}
