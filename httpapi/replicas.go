package httpapi

import (
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func replicaRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/replicas", addReplicas),
		edge.Put("/replicas", updateReplicaStates),
		edge.Delete("/replicas", deleteReplicas),
		edge.Post("/replicas/tombstone", setTombstones),
		edge.Put("/replicas/tombstone", replaceTombstones),
		edge.Post("/replicas/dids", didsOfPFNs).Reading().Long(),
		edge.Post("/replicas/getdidsfromreplicas", didsOfPFNs).Reading().Long(),
		edge.Get("/replicas/:scope", unnamedDID),
	}
}

// unnamedDID responds with an error to a path that has a scope but no name.
func unnamedDID(req *edge.Request) {
	req.Fail(command.Errorf(command.CodeUnparsablePath, "Could not parse '/%s' into scope and name.", req.Param("scope")))
}

// addReplicas registers replicas of files at an RSE, all or none. With ?on_error=report, it registers
// the valid ones and reports the others.
func addReplicas(req *edge.Request) {
	switch mode := req.DefaultQuery("on_error", "fail"); mode {
	case "fail":
		if _, ok := req.ProposeBody(rucio.ReadAddReplicas); ok {
			req.WriteCreated()
		}
	case "report":
		addReporting(req)
	default:
		req.Fail(command.Errorf(command.CodeInvalidValue, "'on_error' is fail or report, not '%.64s'", mode))
	}
}

// updateReplicaStates changes the states of replicas at an RSE. If an item of the request has the field if_version,
// the request fails unless that replica's current version number equals it.
func updateReplicaStates(req *edge.Request) {
	if _, ok := req.ProposeBody(rucio.ReadUpdateReplicaStates); ok {
		req.WriteEmpty()
	}
}

// deleteReplicas deletes replicas at an RSE. If an item of the request has the field if_version, the request fails
// unless that replica's current version number equals it.
func deleteReplicas(req *edge.Request) {
	if _, ok := req.ProposeBody(rucio.PathScopes(req.HasPathNames).ReadDeleteReplicas); ok {
		req.WriteEmpty()
	}
}

// didsOfPFNs lists the file that each PFN belongs to.
func didsOfPFNs(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	body := req.Fields()
	body.Require("rse")
	rse, pfns := body.OptionalString("rse"), body.Strings("pfns", req.Limits().Items)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	req.StreamLines(func(v state.View, st *edge.Stream) error {
		for file, err := range did.FilesAtPFNs(v, rse, pfns) {
			if err != nil {
				return err
			}
			b := rucio.AppendJSONString(append(st.Open(), '{'), file.PFN)
			b = rucio.AppendJSONString(append(b, `: {"scope": `...), file.Scope)
			b = rucio.AppendJSONString(append(b, `, "name": `...), file.Name)
			if err := st.Line(append(b, "}}"...)); err != nil {
				return err
			}
		}
		return nil
	})
}

// addedResponse is the outcome of one item of a registration: the status that the item would have
// received in a request of its own.
type addedResponse struct {
	Scope  string `json:"scope"`
	Name   string `json:"name"`
	Status int    `json:"status"`
	// PathKept is set if the replica already exists and keeps its path, which differs from the requested one.
	PathKept bool   `json:"path_kept,omitempty"`
	Class    string `json:"ExceptionClass,omitempty"`
	Message  string `json:"ExceptionMessage,omitempty"`
}

// addReporting registers the valid files, and responds with the outcome of each file in the order of
// the request. The status is 201 if all were registered, and otherwise 207.
func addReporting(req *edge.Request) {
	var files []*command.NewFile
	result, ok := req.ProposeBody(func(body rucio.Object, limit int) (command.Type, proto.Message, error) {
		add, err := rucio.ReadRegistration(body, limit)
		files = add.GetFiles()
		return command.TypeAddReplicasReporting, &command.AddReplicasReporting{
			Rse: add.GetRse(), Files: files, IgnoreAvailability: add.GetIgnoreAvailability(),
		}, err
	})
	if !ok {
		return
	}
	var report command.AddReport
	if err := proto.Unmarshal(result.Payload, &report); err != nil {
		req.Fail(err)
		return
	}
	answers := make([]addedResponse, len(files))
	for i, f := range files {
		answers[i] = addedResponse{Scope: f.Scope, Name: f.Name, Status: http.StatusCreated}
	}
	for _, item := range report.PathKept {
		answers[item].PathKept = true
	}
	status := http.StatusCreated
	for _, refusal := range report.Refused {
		status = http.StatusMultiStatus
		a := &answers[refusal.Item]
		a.Status, a.Class = req.StatusOf(command.Code(refusal.Code))
		a.Message = refusal.Message
	}
	req.WriteJSON(status, answers)
}
