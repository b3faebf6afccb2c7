package catalogue

import (
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// maxRSEBytes is the maximum sum of the file sizes at an RSE, so that no counter can overflow.
const maxRSEBytes = 1<<63 - 1

// Registrar executes the commands that register replicas. Without Rules, it refuses to replace the content of a file.
type Registrar struct{ Rules Rules }

// AddReplicas is Registrar.Add without Rules.
func AddReplicas(tx changes.Tx, at kv.Stamp, c *command.AddReplicas) ([]byte, error) {
	return Registrar{}.Add(tx, at, c)
}

// Add executes command.AddReplicas: it registers replicas of files at an RSE, all or none. Unknown
// files become DIDs of the issuer. An existing replica stays as it is, and checkAgrees compares it with the item.
func (r Registrar) Add(tx changes.Tx, at kv.Stamp, c *command.AddReplicas) ([]byte, error) {
	plan, err := r.planReplicas(tx, at, c.Rse, c.Files, c.IgnoreAvailability, nil)
	if err == nil {
		err = plan.authorizeNewFiles(tx, at)
	}
	if err != nil {
		return nil, err
	}
	payload, err := ignoredBy(plan, c.Files).encode(tx)
	if err != nil {
		return nil, err
	}
	return payload, r.write(tx, at, plan, c.Files)
}

// AddReporting executes command.AddReplicasReporting: it is like Add, but skips refused
// files instead of failing. The result is a command.AddReport that lists the refused files, and the
// files that keep a path, a state, a tombstone or metadata other than the given one.
func (r Registrar) AddReporting(tx changes.Tx, at kv.Stamp, c *command.AddReplicasReporting) ([]byte, error) {
	report := &refusals{}
	plan, err := r.planReplicas(tx, at, c.Rse, c.Files, c.IgnoreAvailability, report)
	if err == nil {
		err = plan.dropUnauthorized(tx, at, report)
	}
	if err != nil {
		return nil, err
	}
	report.recordKeptPaths(plan)
	report.ignored = ignoredBy(plan, c.Files)
	if err := report.recordKeptValues(tx, at, plan, c.Files); err != nil {
		return nil, err
	}
	payload, err := report.encode(tx)
	if err != nil {
		return nil, err
	}
	return payload, r.write(tx, at, plan, c.Files)
}

// write stores a plan, which must not be used afterwards.
func (r Registrar) write(tx changes.Tx, at kv.Stamp, plan *replicaPlan, files []*command.NewFile) error {
	defer plan.memory.release()
	replaced := plan.replacements()
	if err := plan.write(tx, at); err != nil {
		return err
	}
	if err := plan.advanceRewritten(tx, at); err != nil {
		return err
	}
	if len(replaced) > 0 {
		if err := r.Rules.FollowReplacements(tx, at, replaced); err != nil {
			return err
		}
	}
	return plan.writeSetMeta(tx, at, files)
}

func (r Registrar) planReplicas(v kv.View, at kv.Stamp, name string, files []*command.NewFile, ignore bool, report *refusals) (*replicaPlan, error) {
	rse, err := rse.GetShared(v, name)
	if err != nil {
		return nil, err
	}
	needsRoom, err := AuthorizeNewReplicas(v, at.Issuer, rse, files)
	if err != nil {
		return nil, err
	}
	if !rse.AvailableWrite {
		if err = checkBlocked(v, at, rse, ignore, "%s is temporary unavailable for writing"); err != nil {
			return nil, err
		}
	}
	plan, err := checkNewReplicas(v, at, rse, files, nil, report, r.Rules)
	if err != nil {
		return nil, err
	}
	return plan, plan.applyLimits(at, needsRoom)
}

// checkBlocked returns CodeRSEBlocked, unless ignore is set and the issuer may skip the availability check.
// Call it only if the RSE is closed for the requested operation. refusal is the format of the error message,
// and takes the RSE's name.
func checkBlocked(v kv.View, at kv.Stamp, rse *rse.RSE, ignore bool, refusal string) error {
	if ignore {
		err := account.AuthorizeOn(v, at.Issuer, account.ActionSkipAvailability, rse, rse.Name)
		if command.CodeOf(err) != command.CodeAccessDenied {
			return err
		}
	}
	return command.Errorf(command.CodeRSEBlocked, refusal, rse.Name)
}
