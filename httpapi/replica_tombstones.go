package httpapi

import (
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// setTombstones marks replicas for deletion at once.
func setTombstones(req *edge.Request) {
	req.ProposeCreated(command.TypeSetTombstones, readTombstones(req, false))
}

// replaceTombstones sets each replica's tombstone to a given time, or clears it.
func replaceTombstones(req *edge.Request) {
	req.ProposeEmpty(command.TypeSetTombstones, readTombstones(req, true))
}

func readTombstones(req *edge.Request, timed bool) *command.SetTombstones {
	body := req.Fields()
	items, err := rucio.OptionalItems(body.Object, "replicas", req.Limits().Items)
	body.Check(err)
	body.CheckGuess(len(items), "replicas")
	message := &command.SetTombstones{}
	for _, item := range items {
		replica := rucio.Fields{Object: item}
		message.Replicas = append(message.Replicas, &command.ReplicaAt{
			Rse: replica.RequiredString("rse"), Scope: replica.RequiredString("scope"), Name: replica.RequiredString("name"),
		})
		if timed {
			replica.Require("tombstone")
			at := replica.OptionalTime("tombstone")
			// The client sent the Unix epoch. Time 0 would mean "no tombstone", so use the earliest valid time
			// instead.
			if at == 0 && item.Has("tombstone") {
				at = did.Obsolete
			}
			message.Times = append(message.Times, at)
		} else if item.Has("tombstone") {
			body.Check(refuseFutureTombstone(item))
			req.IgnoreKeys("tombstone")
		}
		body.Check(replica.Err)
	}
	return message
}

// refuseFutureTombstone refuses an item that asks for a later deletion, in a request that deletes at once.
func refuseFutureTombstone(item rucio.Object) error {
	if (&rucio.Fields{Object: item}).OptionalTime("tombstone") <= time.Now().UnixMicro() {
		return nil
	}
	return command.Errorf(command.CodeInvalidValue, "POST /replicas/tombstone marks replicas for deletion at once: to give a time, send PUT /replicas/tombstone")
}
