package dids

import (
	"strconv"
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

func lifetimeRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/dids/resurrect", resurrectDIDs),
		edge.Post("/dids/deletion_preview", previewDeletion).Reading().Long(),
	}
}

// WorkStep is the maximum number of changes that one command makes to expire or resurrect DIDs. A larger value
// delays other writes for longer.
const WorkStep = 1000

// lifetimeOf converts the JSON value of a lifetime to seconds. As in Rucio, true is 1.
func lifetimeOf(value string) (string, error) {
	switch value[0] {
	case 't':
		return "1", nil
	case 'f':
		return "0", nil
	case '{', '[':
		return "", command.Errorf(command.CodeInvalidValueForKey,
			"'lifetime' must be a number of seconds or null, not %.80s", value)
	default:
		return value, nil
	}
}

// expiresAtOnce reports whether metadata sets a lifetime of 0 seconds or less.
func expiresAtOnce(meta command.Metadata) bool {
	seconds, err := strconv.ParseFloat(strings.Trim(meta.Get("lifetime"), `"`), 64)
	return err == nil && seconds <= 0
}

// expireNow removes DIDs whose new lifetime is already over, and waits until they are gone from lists. A failure is
// only logged, because the new lifetime is already stored and the leader will finish the expiry soon.
func expireNow(req *edge.Request, dids []*command.DIDName) {
	if len(dids) == 0 {
		return
	}
	if err := finishWork(req, dids); err != nil {
		req.Logger().Warn("DIDs could not be ended at once; the leader will finish this", "error", err)
	}
}

// expireUpdated immediately removes the DIDs whose new metadata sets a lifetime of 0 or less.
func expireUpdated(req *edge.Request, set []*command.DIDMetadata) {
	var dids []*command.DIDName
	for _, m := range set {
		if expiresAtOnce(m.SetRecord) {
			dids = append(dids, &command.DIDName{Scope: m.Scope, Name: m.Name})
		}
	}
	expireNow(req, dids)
}

// expireCreated immediately removes those of the new collections that have a lifetime of 0 or less.
func expireCreated(req *edge.Request, made ...*command.NewCollection) {
	var dids []*command.DIDName
	for _, n := range made {
		if expiresAtOnce(n.MetaRecord) {
			dids = append(dids, &command.DIDName{Scope: n.Scope, Name: n.Name})
		}
	}
	expireNow(req, dids)
}

// finishWork proposes ExpireDIDs until all DIDs are removed or resurrected, or the client disconnects.
// Each command has its own write timeout, because a large dataset needs many commands.
func finishWork(req *edge.Request, dids []*command.DIDName) error {
	for {
		result, err := req.ProposeAs("", command.TypeExpireDIDs, &command.ExpireDIDs{Limit: WorkStep, Dids: dids})
		if err != nil {
			return err
		}
		var done command.ExpiredDIDs
		if err := proto.Unmarshal(result.Payload, &done); err != nil || done.Left == 0 {
			return err
		}
	}
}

// resurrectDIDs serves POST /dids/resurrect.
func resurrectDIDs(req *edge.Request) {
	items, ok := req.DecodeList("dids", req.Limits().Items)
	if !ok {
		return
	}
	back := &command.ResurrectDIDs{Limit: WorkStep}
	for _, item := range items {
		scope, name, err := req.Keys().Open(item).DID()
		if err != nil {
			req.Fail(err)
			return
		}
		back.Dids = append(back.Dids, &command.DIDName{Scope: scope, Name: name})
	}
	result, ok := req.Propose(command.TypeResurrectDIDs, back)
	if !ok {
		return
	}
	var begun command.ExpiredDIDs
	err := proto.Unmarshal(result.Payload, &begun)
	if err == nil && begun.Left > 0 {
		err = finishWork(req, back.Dids)
	}
	if err != nil {
		// Report the error, although restoring the DIDs has begun. The leader finishes that in the background, and
		// the client may safely retry.
		req.Fail(err)
		return
	}
	req.WriteCreated()
}
