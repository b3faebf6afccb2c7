package httpapi

import (
	"net/http"
	"slices"
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// maxKeepCopies is the highest value of the query parameter keep_copies.
const maxKeepCopies = 1000

// replicaWrite is a request that registers, changes or deletes replicas.
type replicaWrite struct {
	req  *edge.Request
	body rucio.ReplicaWrite
	// report and versions are the query parameters on_error=report and versions. Either asks for each item's outcome.
	report, versions bool
	// outcome has what the node has found out by itself. The command's answer is merged into it.
	outcome command.AddReport
}

// propose builds a command from the body with read, and proposes it. If that fails, it responds and returns false.
func (w *replicaWrite) propose(read rucio.CommandReader) bool {
	result, ok := w.req.ProposeBody(read)
	if !ok {
		return false
	}
	if err := (proto.UnmarshalOptions{Merge: true}).Unmarshal(result.Payload, &w.outcome); err != nil {
		w.req.Fail(err)
		return false
	}
	w.req.IgnoreKeys(w.body.Ignored()...)
	w.req.IgnoreKeys(w.outcome.Ignored...)
	return true
}

// addReplicas registers replicas of files at an RSE, all or none. With ?on_error=report, it registers
// the valid ones and reports the others.
func addReplicas(req *edge.Request) {
	w := replicaWrite{req: req}
	var err error
	if w.report, err = wantsReport(req); err == nil {
		w.versions, err = req.QueryFlag("versions")
	}
	if err != nil {
		req.Fail(err)
		return
	}
	var add *command.AddReplicas
	ok := w.propose(func(body rucio.Object, limit int) (_ command.Type, _ proto.Message, err error) {
		if add, err = w.body.Registration(body, limit); err != nil {
			return 0, nil, err
		}
		add.ReportVersions = w.versions
		if !w.report {
			return command.TypeAddReplicas, add, err
		}
		return command.TypeAddReplicasReporting, &command.AddReplicasReporting{
			Rse: add.Rse, Files: add.Files, IgnoreAvailability: add.IgnoreAvailability, ReportVersions: w.versions,
		}, err
	})
	switch {
	case !ok:
	case len(w.outcome.Refused) > 0 && isCataloguedFolder(req, add.Rse):
		// Name no command, so that the refusals get no advice to send "replace", which such a folder refuses.
		writeReport(req, nil, add.Files, &w.outcome, http.StatusCreated)
	case w.report || w.versions:
		writeReport(req, add, add.Files, &w.outcome, http.StatusCreated)
	default:
		req.WriteCreated()
	}
}

// updateReplicaStates changes the states of replicas at an RSE. If an item of the request has the field if_version,
// the request fails unless that replica's current version number equals it.
func updateReplicaStates(req *edge.Request) {
	versions, err := req.QueryFlag("versions")
	if err != nil {
		req.Fail(err)
		return
	}
	w := replicaWrite{req: req, versions: versions}
	var update *command.UpdateReplicaStates
	ok := w.propose(func(body rucio.Object, limit int) (command.Type, proto.Message, error) {
		t, message, err := w.body.StateChanges(body, limit)
		if err != nil {
			return 0, nil, err
		}
		switch c := message.(type) {
		case *command.UpdateReplicaStates:
			update = c
		case *command.UpdateReplicaStatesIf:
			update = c.Update
		}
		update.ReportVersions = w.versions
		return t, message, w.notePathsWithoutEffect(update)
	})
	switch {
	case !ok:
	case w.versions:
		writeReport(req, update, update.Files, &w.outcome, http.StatusOK)
	default:
		req.WriteEmpty()
	}
}

// notePathsWithoutEffect reports the key path as ignored at a deterministic RSE, which computes its paths.
func (w *replicaWrite) notePathsWithoutEffect(update *command.UpdateReplicaStates) error {
	if !slices.ContainsFunc(update.Files, func(f *command.ReplicaChange) bool { return f.Path != "" }) {
		return nil
	}
	element, err := edge.ReadLocal(w.req, func(v kv.View) (*rse.RSE, error) { return rse.GetShared(v, update.Rse) })
	switch {
	case command.CodeOf(err) == command.CodeInternal:
		return err
	case err == nil && element.Deterministic:
		w.req.IgnoreKeys("path")
	}
	return nil
}

// deleteReplicas deletes replicas at an RSE. If an item of the request has the field if_version, the request fails
// unless that replica's current version number equals it. With ?on_error=report, it deletes those that it can, and
// reports the others.
func deleteReplicas(req *edge.Request) {
	w := replicaWrite{req: req, body: rucio.ReplicaWrite{PathScopes: req.HasPathNames}}
	keep, err := copiesToKeep(req)
	if err == nil {
		w.report, err = wantsReport(req)
	}
	if err != nil {
		req.Fail(err)
		return
	}
	var deletion *command.DeleteReplicas
	ok := w.propose(func(body rucio.Object, limit int) (command.Type, proto.Message, error) {
		t, message, err := w.body.Deletion(body, limit)
		if err != nil {
			return 0, nil, err
		}
		switch c := message.(type) {
		case *command.DeleteReplicas:
			deletion = c
		case *command.DeleteReplicasIf:
			deletion = c.Deletion
		}
		deletion.Report, deletion.KeepCopies = w.report, keep
		return t, message, nil
	})
	switch {
	case !ok:
	case w.report:
		writeReport(req, deletion, deletion.Files, &w.outcome, http.StatusOK)
	default:
		req.WriteEmpty()
	}
}

// copiesToKeep returns the highest value of the query parameter keep_copies, or 0. An empty value is an error, because
// an unset variable of a script must not remove the condition.
func copiesToKeep(req *edge.Request) (keep uint32, err error) {
	for _, text := range req.QueryArray("keep_copies") {
		n, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return 0, command.Errorf(command.CodeInvalidValue, "'keep_copies' must be a number from 0 to %d, not '%.64s'", maxKeepCopies, text)
		}
		if n > maxKeepCopies {
			return 0, command.Errorf(command.CodeInvalidValue, "'keep_copies' may be at most %d, not %d", maxKeepCopies, n)
		}
		keep = max(keep, uint32(n))
	}
	return keep, nil
}

// isCataloguedFolder reports whether an RSE has the attribute in_place. It is false if the node cannot tell.
func isCataloguedFolder(req *edge.Request, name string) bool {
	element, err := edge.ReadLocal(req, func(v kv.View) (*rse.RSE, error) { return rse.GetShared(v, name) })
	if err != nil {
		return false
	}
	value, _ := element.Attribute(rseattr.InPlace)
	return value == "true"
}
