package replicas

import (
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// addReplicas registers replicas of files at an RSE, all or none. With ?on_error=report, it registers
// the valid ones and reports the others.
func addReplicas(req *edge.Request) {
	var w replicaWrite
	add, err := w.decodeRegistration(req)
	if err != nil {
		req.Fail(err)
		return
	}
	if len(w.refused) == len(add.Files) {
		writeItems(req, w.refused.merge(req, add.Files, nil), http.StatusCreated)
		return
	}

	result, ok := req.Propose(w.commandType, w.command)
	if !ok {
		return
	}

	outcome, err := w.readOutcome(req, result)
	switch {
	case err != nil:
		req.Fail(err)
	case len(outcome.Refused) > 0 && isCataloguedFolder(req, add.Rse):
		// Name no command, so that the refusals get no advice to send "replace", which such a folder refuses.
		w.writeRegistered(req, nil, add.Files, outcome)
	case w.wantsReport || w.wantsVersions:
		w.writeRegistered(req, add, add.Files, outcome)
	default:
		req.WriteCreated()
	}
}

// writeRegistered is writeReport for a registration, whose command c may omit some of the request's files.
func (w *replicaWrite) writeRegistered(req *edge.Request, c proto.Message, files []*command.NewFile, outcome *command.AddReport) {
	proposed := itemResponses(req, c, w.refused.remaining(files), outcome, http.StatusCreated)
	writeItems(req, w.refused.merge(req, files, proposed), http.StatusCreated)
}

// updateReplicaStates changes the states of replicas at an RSE. If an item of the request has the field if_version,
// the request fails unless that replica's current version number equals it.
func updateReplicaStates(req *edge.Request) {
	var w replicaWrite
	update, err := w.decodeStateChanges(req)
	if err != nil {
		req.Fail(err)
		return
	}

	result, ok := req.Propose(w.commandType, w.command)
	if !ok {
		return
	}

	outcome, err := w.readOutcome(req, result)
	switch {
	case err != nil:
		req.Fail(err)
	case w.wantsVersions:
		writeReport(req, update, update.Files, outcome, http.StatusOK)
	default:
		req.WriteEmpty()
	}
}

// deleteReplicas deletes replicas at an RSE. If an item of the request has the field if_version, the request fails
// unless that replica's current version number equals it. With ?on_error=report, it deletes those that it can, and
// reports the others.
func deleteReplicas(req *edge.Request) {
	var w replicaWrite
	deletion, err := w.decodeDeletion(req)
	if err != nil {
		req.Fail(err)
		return
	}

	result, ok := req.Propose(w.commandType, w.command)
	if !ok {
		return
	}

	outcome, err := w.readOutcome(req, result)
	switch {
	case err != nil:
		req.Fail(err)
	case w.wantsReport:
		writeReport(req, deletion, deletion.Files, outcome, http.StatusOK)
	default:
		req.WriteEmpty()
	}
}

// readOutcome decodes the result of a write that has taken effect, and reports the keys that have had no effect.
func (w *replicaWrite) readOutcome(req *edge.Request, result command.Result) (*command.AddReport, error) {
	outcome := new(command.AddReport)
	if err := proto.Unmarshal(result.Payload, outcome); err != nil {
		return nil, err
	}

	req.IgnoreKeys(w.body.Ignored()...)
	req.IgnoreKeys(outcome.Ignored...)
	return outcome, nil
}

// isCataloguedFolder reports whether an RSE has the attribute in_place. It is false if the node cannot tell.
func isCataloguedFolder(req *edge.Request, name string) bool {
	element, err := req.ReadLocal(func(v kv.View) (*rse.RSE, error) { return rse.GetShared(v, name) })
	if err != nil {
		return false
	}
	value, _ := element.Attribute(rseattr.InPlace)
	return value == "true"
}
