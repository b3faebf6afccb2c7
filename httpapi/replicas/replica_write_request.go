package replicas

import (
	"strconv"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// maxKeepCopies is the highest value of the query parameter keep_copies.
const maxKeepCopies = 1000

// replicaWrite is a decoded request that registers, changes or deletes replicas.
type replicaWrite struct {
	body rucio.ReplicaWrite
	// wantsReport and wantsVersions are the query parameters on_error=report and versions. Either asks for each item's
	// outcome.
	wantsReport, wantsVersions bool
	// command is the command to propose. If the request has a condition or wants a report, it may be a variant of the
	// plain command that the decoding method returns.
	command     proto.Message
	commandType command.Type
	// refused are the items of a registration with a report that the command omits.
	refused itemRefusals
}

// decodeRegistration reads the query and the body of POST /replicas.
func (w *replicaWrite) decodeRegistration(req *edge.Request) (add *command.AddReplicas, err error) {
	if w.wantsReport, err = wantsReport(req); err != nil {
		return nil, err
	}
	if w.wantsVersions, err = req.QueryFlag("versions"); err != nil {
		return nil, err
	}

	object, err := req.ReadObject()
	if err != nil {
		return nil, err
	}
	if add, err = w.body.Registration(object, req.Limits().Items); err != nil {
		return nil, err
	}
	add.ReportVersions = w.wantsVersions
	if w.refused, err = w.precheck(req, add); err != nil {
		return nil, err
	}

	w.commandType, w.command = command.TypeAddReplicas, add
	if w.wantsReport {
		w.commandType, w.command = command.TypeAddReplicasReporting, &command.AddReplicasReporting{
			Rse: add.Rse, Files: w.refused.remaining(add.Files), IgnoreAvailability: add.IgnoreAvailability, ReportVersions: add.ReportVersions,
		}
	}
	return add, nil
}

// decodeStateChanges reads the query and the body of PUT /replicas.
func (w *replicaWrite) decodeStateChanges(req *edge.Request) (update *command.UpdateReplicaStates, err error) {
	if w.wantsVersions, err = req.QueryFlag("versions"); err != nil {
		return nil, err
	}

	object, err := req.ReadObject()
	if err != nil {
		return nil, err
	}
	if w.commandType, w.command, err = w.body.StateChanges(object, req.Limits().Items); err != nil {
		return nil, err
	}

	switch c := w.command.(type) {
	case *command.UpdateReplicaStates:
		update = c
	case *command.UpdateReplicaStatesIf:
		update = c.Update
	}
	update.ReportVersions = w.wantsVersions
	return update, nil
}

// decodeDeletion reads the query and the body of DELETE /replicas.
func (w *replicaWrite) decodeDeletion(req *edge.Request) (deletion *command.DeleteReplicas, err error) {
	keep, err := copiesToKeep(req)
	if err != nil {
		return nil, err
	}
	if w.wantsReport, err = wantsReport(req); err != nil {
		return nil, err
	}

	object, err := req.ReadObject()
	if err != nil {
		return nil, err
	}
	w.body.PathScopes = req.HasPathNames
	if w.commandType, w.command, err = w.body.Deletion(object, req.Limits().Items); err != nil {
		return nil, err
	}

	switch c := w.command.(type) {
	case *command.DeleteReplicas:
		deletion = c
	case *command.DeleteReplicasIf:
		deletion = c.Deletion
	}
	deletion.Report, deletion.KeepCopies = w.wantsReport, keep

	// An old command does not say that it has removed the stored file, so dapple replica restore would register it again.
	if req.IsFromOldGoClient() && !deletion.Gone && isCataloguedFolder(req, deletion.Rse) {
		return nil, edge.ErrOldProgram
	}
	return deletion, nil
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
