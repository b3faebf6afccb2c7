package edge

import (
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// ProposeCreated submits a command as Propose does, and responds with 201 "Created" if it succeeds.
func (req *Request) ProposeCreated(t command.Type, message proto.Message) {
	if _, ok := req.Propose(t, message); ok {
		req.WriteCreated()
	}
}

// ProposeEmpty submits a command as Propose does, and responds with 200 and no body if it succeeds.
func (req *Request) ProposeEmpty(t command.Type, message proto.Message) {
	if _, ok := req.Propose(t, message); ok {
		req.WriteEmpty()
	}
}

// ProposeFiles submits a command that may register files, as Propose does. It reports the keys whose values the
// catalogue has not stored as ignored.
func (req *Request) ProposeFiles(t command.Type, message proto.Message) bool {
	result, ok := req.Propose(t, message)
	if !ok {
		return false
	}
	var report command.AddReport
	if err := proto.Unmarshal(result.Payload, &report); err != nil {
		req.Fail(err)
		return false
	}
	req.IgnoreKeys(report.Ignored...)
	return true
}

// ProposeAs submits a command that the node itself creates, and waits for its result. The issuer is the account on
// whose behalf it acts, or "" for none. It sends no response, and returns a refusal as an error.
func (req *Request) ProposeAs(issuer string, t command.Type, message proto.Message) (command.Result, error) {
	if err := req.admitCommandOfKey(t); err != nil {
		return command.Result{}, err
	}
	payload, err := proto.Marshal(message)
	if err != nil {
		return command.Result{}, err
	}

	result, err := req.sendToCluster(issuer, t, payload)
	if result.Code == command.CodeQueueFull {
		result, err = req.resendDeferred(issuer, t, payload)
	}
	if err != nil {
		return command.Result{}, err
	}

	req.setSession(result.Index)
	if result.Code != command.CodeOK {
		return result, refusalError(result)
	}
	return result, nil
}
