package replicas

import (
	"net/http"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// wantsReport reports whether a write to replicas should skip refused items, and respond with the outcome of each item.
func wantsReport(req *edge.Request) (bool, error) {
	mode := req.DefaultQuery("on_error", "fail")
	if mode != "fail" && mode != "report" {
		return false, command.Errorf(command.CodeInvalidValue, "'on_error' is fail or report, not '%.64s'", mode)
	}
	return mode == "report", nil
}

// itemResponse is the outcome of one item of a write to replicas: the status that the item would have
// received in a request of its own.
type itemResponse struct {
	Scope  string `json:"scope"`
	Name   string `json:"name"`
	Status int    `json:"status"`
	// Version is the replica's version after the write, if the request asks for it.
	Version uint64 `json:"version,omitempty"`
	// PathKept, StateKept, TombstoneKept and MetaKept are set if the catalogue keeps a path, a state, a tombstone or
	// metadata that differs from the request.
	PathKept      bool   `json:"path_kept,omitempty"`
	StateKept     bool   `json:"state_kept,omitempty"`
	TombstoneKept bool   `json:"tombstone_kept,omitempty"`
	MetaKept      bool   `json:"meta_kept,omitempty"`
	Class         string `json:"ExceptionClass,omitempty"`
	Message       string `json:"ExceptionMessage,omitempty"`
}

// namedFile is an item of a command that names a file.
type namedFile interface {
	proto.Message
	GetScope() string
	GetName() string
}

// writeReport responds with the outcome of each file, in the order of the request. c is the command that has run.
func writeReport[F namedFile](req *edge.Request, c proto.Message, files []F, report *command.AddReport, success int) {
	writeItems(req, itemResponses(req, c, files, report, success), success)
}

// writeItems responds with the status success if every item has it, and otherwise with 207.
func writeItems(req *edge.Request, answers []itemResponse, success int) {
	status := success
	if slices.ContainsFunc(answers, func(a itemResponse) bool { return a.Status != success }) {
		status = http.StatusMultiStatus
	}
	req.WriteJSON(status, answers)
}

// itemResponses returns the outcome of each file of the command c.
func itemResponses[F namedFile](req *edge.Request, c proto.Message, files []F, report *command.AddReport, success int) []itemResponse {
	answers := make([]itemResponse, len(files))
	for i, f := range files {
		answers[i] = itemResponse{Scope: f.GetScope(), Name: f.GetName(), Status: success}
	}
	for item, version := range report.Versions {
		answers[item].Version = version
	}
	for _, item := range report.TombstoneKept {
		answers[item].TombstoneKept = true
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
	for n, refusal := range report.Refused {
		a := &answers[refusal.Item]
		a.Version, a.TombstoneKept = 0, false
		a.Status, a.Class = req.StatusOf(command.Code(refusal.Code))
		a.Message = req.ReportedText(c, files[refusal.Item], n, refusal)
	}
	return answers
}
