package catalogue

import (
	"math"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/shell"
)

// AuthorizeNewReplicas returns CodeAccessDenied unless the issuer may register files at an RSE. needsRoom
// is set if only the issuer's free quota permits it; the replicas then expire after unlockedLifetime
// unless a rule locks them.
func AuthorizeNewReplicas(v kv.View, issuer string, element *rse.RSE, files []*command.NewFile) (needsRoom bool, err error) {
	n := newReplicas{replicasAt(element, files)}
	needsRoom, err = account.AuthorizeNew(v, issuer, account.ActionAddReplicas, n, element.Name)
	if command.CodeOf(err) == command.CodeAccessDenied {
		err = n.explainRefusal(v, issuer, err)
	}
	return needsRoom, err
}

// rseToAddAt returns the RSE with a name if the issuer may register the files there now. AuthorizeNewReplicas
// explains needsRoom.
func rseToAddAt(v kv.View, at kv.Stamp, name string, files []*command.NewFile, ignoreAvailability bool) (element *rse.RSE, needsRoom bool, err error) {
	element, err = rse.GetShared(v, name)
	if err != nil {
		return nil, false, err
	}

	needsRoom, err = AuthorizeNewReplicas(v, at.Issuer, element, files)
	if err != nil {
		return nil, false, err
	}

	if !element.AvailableWrite {
		err = checkBlocked(v, at, element, ignoreAvailability, "%s is temporary unavailable for writing")
	}
	return element, needsRoom, err
}

// rseToUpdate returns the RSE of a command if the issuer may change the states of the replicas there.
func rseToUpdate(v kv.View, at kv.Stamp, c *command.UpdateReplicaStates) (*rse.RSE, error) {
	element, err := rse.GetShared(v, c.Rse)
	if err != nil {
		return nil, err
	}
	return element, account.AuthorizeOn(v, at.Issuer, account.ActionUpdateReplicas, newStates{replicasAt(element, c.Files)}, element.Name)
}

// rseToDeleteAt returns the RSE of a command if the issuer may delete the replicas there.
func rseToDeleteAt(v kv.View, at kv.Stamp, c *command.DeleteReplicas) (*rse.RSE, error) {
	element, err := rse.GetShared(v, c.Rse)
	if err != nil {
		return nil, err
	}
	return element, account.AuthorizeOn(v, at.Issuer, account.ActionDeleteReplicas, replicasAt(element, c.Files), element.Name)
}

// newReplicas are files to be registered at an RSE. It implements account.Files.
type newReplicas struct {
	*namedReplicas[*command.NewFile]
}

// newStates describes a request to change the states of replicas at an RSE, for the permission check. It implements
// account.Files.
type newStates struct {
	*namedReplicas[*command.ReplicaChange]
}

func (n newReplicas) AreOwnedBy(v kv.View, name string) (bool, error) { return n.ownsScopes(v, name) }

// Refused returns the scope that a refusal names, and why it has failed a condition.
func (n newReplicas) Refused() (objects []string, cause string) {
	objects, cause = n.namedReplicas.Refused()
	objects[0], _, _ = strings.Cut(objects[0], ":")
	return objects, cause
}

// Refused returns the file and the state that a refusal names, and why the file has failed a condition.
func (n newStates) Refused() (objects []string, cause string) {
	objects, cause = n.namedReplicas.Refused()
	if len(n.files) > 0 {
		objects = append(objects, command.ReplicaState(n.files[n.refused].State).String())
	}
	return objects, cause
}

// AreOwnedBy reports whether an account owns the files' scopes. An application has the same limits as for a
// deletion, because a state can have the same effect. Other owners keep what a setting has allowed them.
func (n newStates) AreOwnedBy(v kv.View, name string) (bool, error) {
	if owns, err := n.ownsScopes(v, name); err != nil || !owns {
		return false, err
	}
	if application, err := n.HasApplication(v, name); err != nil || !application {
		return err == nil, err
	}
	return n.areUnshared(v, name, func(f *command.ReplicaChange) bool {
		return command.ReplicaState(f.State) != command.StateAvailable || f.Path != ""
	})
}

// HaveRoom reports whether the files fit into the account's free quota at the RSE. It counts only files that
// the RSE does not have, so that a client can repeat a request, and uses the stored size of known files. It
// returns false if the RSE's paths do not identify the scope, because a new path could then belong to another
// account's file.
func (n newReplicas) HaveRoom(v kv.View, name string) (bool, error) {
	if !n.TellsScope() {
		n.cause = "A quota ('room') is not enough where clients choose the paths. "
		return false, nil
	}
	holder, found, err := account.Find(v, name)
	if err != nil || !found {
		return false, err
	}
	size, missing, err := n.missingBytes(v)
	if err != nil || !missing {
		return err == nil && len(n.files) > 0, err
	}
	allowance, err := new(limit.UsageChanges).Allowance(v, holder.ID)
	if err != nil {
		return false, err
	}
	if allowed, err := allowance.AllowsNew(n.RSE, size); err != nil || !allowed {
		n.cause = "It has no quota there, or too little ('room'): see `" + shell.Command("dapple account show %s", name) + "`. "
		return false, err
	}
	return allowance.HasSpace(n.RSE, size)
}

// missingBytes returns the bytes of the files that the RSE does not have, and whether there are such files.
func (n newReplicas) missingBytes(v kv.View) (size uint64, missing bool, err error) {
	var (
		scopes did.ScopeIDs
		d      did.DID
	)
	for _, f := range n.files {
		bytes := f.Bytes
		if found, err := loadNamed(v, &scopes, f, &d); err != nil {
			return 0, false, err
		} else if found && (!f.Replace || len(f.SetMetaRecord) > 0 && isPresentContent(f, &d)) {
			if i, there := d.Replica(n.ID); there && d.Replicas[i].Claimant == 0 {
				continue
			}
			bytes = d.Bytes
		}
		missing = true
		size += min(bytes, math.MaxUint64-size)
	}
	return size, missing, nil
}

func (n newStates) AreUploadsOf(v kv.View, name string) (bool, error) {
	uploader, found, err := account.Find(v, name)
	if err != nil || !found {
		return false, err
	}
	var (
		scopes did.ScopeIDs
		d      did.DID
	)
	for _, f := range n.files {
		found, err := loadNamed(v, &scopes, f, &d)
		if err != nil || !found || !n.completesUpload(&d, uploader.ID, f) {
			return false, err
		}
	}
	return len(n.files) > 0, nil
}

// completesUpload reports whether an account completes its own upload, or retries that request after a lost
// response.
func (n newStates) completesUpload(d *did.DID, uploader uint32, f *command.ReplicaChange) bool {
	i, found := d.Replica(n.ID)
	if !found || command.ReplicaState(f.State) != command.StateAvailable {
		return false
	}
	r := &d.Replicas[i]
	if f.Path != "" && !n.Deterministic && "/"+strings.TrimLeft(f.Path, "/") != r.Path {
		return false
	}
	switch r.State {
	case command.StateCopying:
		return r.Uploader == uploader
	case command.StateUnavailable: // the upload timed out, but its uploader may still complete it
		return r.Uploader == uploader && !r.MustGo()
	case command.StateAvailable:
		return d.Account == uploader
	default:
		return false
	}
}

func loadNamed(v kv.View, scopes *did.ScopeIDs, f fileNamed, d *did.DID) (bool, error) {
	id, found, err := scopes.Find(v, f.GetScope())
	if err != nil || !found {
		return false, err
	}
	return did.LoadInto(v, kv.Ref{Scope: id, Name: f.GetName()}, d)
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

// authorizeNewFiles checks that the issuer may create DIDs in the scopes of the new files.
func (p *replicaPlan) authorizeNewFiles(v kv.View, at kv.Stamp) error {
	var last string
	for i := range p.files {
		f := &p.files[i]
		if !f.isNew || f.scope == last {
			continue
		}
		if err := account.Authorize(v, at.Issuer, account.ActionAddDIDs, f.scope); err != nil {
			return err
		}
		last = f.scope
	}
	return nil
}
