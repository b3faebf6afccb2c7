package replicas

import (
	"cmp"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// setTombstones marks replicas for deletion at once.
func setTombstones(req *edge.Request) {
	for _, text := range req.QueryArray("tombstone") {
		if err := requirePastTime(text); err != nil {
			req.Fail(err)
			return
		}
		req.IgnoreQuery("tombstone")
	}
	req.ProposeCreated(command.TypeSetTombstones, readTombstones(req, false))
}

// replaceTombstones sets each replica's tombstone to a given time, or clears it.
func replaceTombstones(req *edge.Request) {
	req.ProposeEmpty(command.TypeSetTombstones, readTombstones(req, true))
}

func readTombstones(req *edge.Request, timed bool) *command.SetTombstones {
	body := req.BodyFields()
	items, err := body.OptionalItems("replicas", req.Limits().Items)
	body.Check(err)
	body.CheckGuess(len(items), "replicas")
	message := &command.SetTombstones{}
	if !timed {
		body.Check(checkImmediate(body.Object))
		message.Deliberate = body.OptionalBool("deliberate", false)
	}
	for _, item := range items {
		replica := body.Open(item)
		message.Replicas = append(message.Replicas, &command.ReplicaAt{
			Rse: replica.RequiredString("rse"), Scope: replica.RequiredString("scope"), Name: replica.RequiredString("name"),
		})
		if timed {
			message.Times = append(message.Times, readTombstone(replica))
		} else {
			body.Check(checkImmediate(item))
		}
		body.Check(replica.Err)
	}
	return message
}

// readTombstone returns the time under the required key "tombstone", or 0 for null.
func readTombstone(replica *rucio.Fields) int64 {
	replica.Require("tombstone")
	if !replica.Has("tombstone") {
		return 0
	}
	at, err := rucio.ParseTime("tombstone", replica.RequiredString("tombstone"))
	replica.Check(err)
	return cmp.Or(at, did.Obsolete) // the Unix epoch must not mean "no tombstone"
}

// checkImmediate refuses an object whose key "tombstone" asks for anything but a deletion at once.
func checkImmediate(object rucio.Object) error {
	raw, given := object["tombstone"]
	if !given {
		return nil
	}
	text, err := object.RequiredString("tombstone")
	if err != nil {
		text = string(raw)
	}
	return requirePastTime(text)
}

func requirePastTime(text string) error {
	if at, err := rucio.ParseTime("tombstone", text); err == nil && at <= time.Now().UnixMicro() {
		return nil
	}
	return command.Errorf(command.CodeInvalidValue, "POST /replicas/tombstone marks replicas for deletion at once, and the tombstone '%.64s' "+
		"is not a past time: to give a time, or to remove a tombstone with null, send PUT /replicas/tombstone", text)
}
