package httpapi

import (
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// wantsReport reports whether a write to replicas should skip refused items, and respond with the outcome of each item.
func wantsReport(req *edge.Request) (bool, error) {
	mode := req.DefaultQuery("on_error", "fail")
	if mode != "fail" && mode != "report" {
		return false, command.Errorf(command.CodeInvalidValue, "'on_error' is fail or report, not '%.64s'", mode)
	}
	return mode == "report", nil
}

// itemResponse is the outcome of one item of a registration or deletion: the status that the item would have
// received in a request of its own.
type itemResponse struct {
	Scope  string `json:"scope"`
	Name   string `json:"name"`
	Status int    `json:"status"`
	// PathKept, StateKept and MetaKept are set if the catalogue keeps a path, a state or metadata that differs from
	// the request.
	PathKept  bool   `json:"path_kept,omitempty"`
	StateKept bool   `json:"state_kept,omitempty"`
	MetaKept  bool   `json:"meta_kept,omitempty"`
	Class     string `json:"ExceptionClass,omitempty"`
	Message   string `json:"ExceptionMessage,omitempty"`
}

// addReporting registers the valid files, and responds with the outcome of each file.
func addReporting(req *edge.Request) {
	var files []*command.NewFile
	result, ok := req.ProposeBody(func(body rucio.Object, limit int) (command.Type, proto.Message, error) {
		add, err := rucio.ReadRegistration(body, limit)
		files = add.GetFiles()
		return command.TypeAddReplicasReporting, &command.AddReplicasReporting{
			Rse: add.GetRse(), Files: files, IgnoreAvailability: add.GetIgnoreAvailability(),
		}, err
	})
	if ok {
		writeReport(req, &command.AddReplicasReporting{}, files, result, http.StatusCreated)
	}
}

// deleteReporting deletes the replicas that can be deleted, and responds with the outcome of each file.
func deleteReporting(req *edge.Request) {
	var files []*command.ReplicaName
	result, ok := req.ProposeBody(func(body rucio.Object, limit int) (command.Type, proto.Message, error) {
		t, message, err := rucio.PathScopes(req.HasPathNames).ReadDeleteReplicas(body, limit)
		switch c := message.(type) {
		case *command.DeleteReplicas:
			c.Report, files = true, c.Files
		case *command.DeleteReplicasIf:
			c.Deletion.Report, files = true, c.Deletion.Files
		}
		return t, message, err
	})
	if ok {
		writeReport(req, &command.DeleteReplicas{}, files, result, http.StatusOK)
	}
}

// namedFile is an item of a command that names a file.
type namedFile interface {
	GetScope() string
	GetName() string
}

// writeReport responds with the outcome of each file, in the order of the request. The status is success if the command
// has refused no file, and otherwise 207. kind is an empty command of the type that has run.
func writeReport[F namedFile](req *edge.Request, kind proto.Message, files []F, result command.Result, success int) {
	var report command.AddReport
	if err := proto.Unmarshal(result.Payload, &report); err != nil {
		req.Fail(err)
		return
	}
	answers := make([]itemResponse, len(files))
	for i, f := range files {
		answers[i] = itemResponse{Scope: f.GetScope(), Name: f.GetName(), Status: success}
	}
	for _, item := range report.PathKept {
		answers[item].PathKept = true
	}
	for _, item := range report.StateKept {
		answers[item].StateKept = true
	}
	for _, item := range report.MetaKept {
		answers[item].MetaKept = true
	}
	status := success
	for _, refusal := range report.Refused {
		status = http.StatusMultiStatus
		a := &answers[refusal.Item]
		a.Status, a.Class = req.StatusOf(command.Code(refusal.Code))
		a.Message = edge.WithAdvice(kind, command.Code(refusal.Code), refusal.Message)
	}
	req.WriteJSON(status, answers)
}
