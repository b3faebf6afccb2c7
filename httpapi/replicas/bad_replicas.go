package replicas

import (
	"encoding/json"
	"fmt"
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// declareBad declares replicas bad, which the body names by PFN, or by DID and RSE. The response lists
// the replicas that could not be declared.
func declareBad(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeJSON); !ok {
		return
	}
	body := req.BodyFields()
	pfns, replicas, err := decodeTargets(body, req.Limits().Items, "replicas", "pfns")
	body.Check(err)
	body.CheckGuess(len(pfns)+len(replicas), "pfns")
	message := &command.DeclareBad{Reason: cutReason(body.OptionalString("reason")), Force: body.FlexibleBool("force", false)}
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	if len(pfns)+len(replicas) == 0 {
		req.Write(http.StatusCreated, edge.TypeJSON, []byte("{}"))
		return
	}

	targets := &declaration{pfns: pfns, replicas: replicas}
	if err := targets.translate(req, false); err != nil {
		req.Fail(err)
		return
	}

	message.Pfns, message.Replicas = targets.pfns, targets.replicas
	if result, ok := req.Propose(command.TypeDeclareBad, message); ok {
		writeNotDeclared(req, result.Payload, targets)
	}
}

// maxReason is the maximum number of characters that are stored of the reason for declaring a replica bad.
const maxReason = 255

// cutReason truncates a reason to maxReason characters. Clients often pass on long error messages of the storage.
func cutReason(text string) string { return fmt.Sprintf("%.*s", maxReason, text) }

// maxRepeatedRSE is the maximum length in bytes of the RSE name in a request that declares DIDs bad. The command
// repeats that name for each DID, so a huge name would inflate it. No valid RSE name is longer.
const maxRepeatedRSE = 255

// declareBadDIDs declares the replicas of DIDs at one RSE bad.
func declareBadDIDs(req *edge.Request) {
	body := req.BodyFields()
	rse := body.RequiredString("rse")
	if len(rse) > maxRepeatedRSE {
		body.Check(command.Errorf(command.CodeRSENotFound, "'rse' has %d bytes, and the limit is %d", len(rse), maxRepeatedRSE))
	}
	names, err := body.LooseDIDs(req.HasPathNames, req.Limits().Items)
	body.Check(err)
	body.CheckGuess(len(names), "dids")
	message := &command.DeclareBad{ByDids: true, Reason: cutReason(body.OptionalString("reason"))}
	if body.OptionalTime("expires_at") != 0 {
		req.IgnoreKeys("expires_at") // as in Rucio
	}
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	for _, n := range names {
		message.Replicas = append(message.Replicas, &command.ReplicaAt{Scope: n.Scope, Name: n.Name, Rse: rse})
	}
	if result, ok := req.Propose(command.TypeDeclareBad, message); ok {
		writeNotDeclared(req, result.Payload, nil)
	}
}

// declareSuspicious declares replicas suspicious. The response lists the replicas that could not be declared.
func declareSuspicious(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeJSON); !ok {
		return
	}
	body := req.BodyFields()
	pfns, replicas, err := decodeTargets(body, req.Limits().Items, "pfns", "replicas")
	body.Check(err)
	body.CheckGuess(len(pfns)+len(replicas), "pfns")
	reason := cutReason(did.ReportReason(body.OptionalString("reason")))
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}

	targets := &declaration{pfns: pfns, replicas: replicas}
	if err := targets.translate(req, true); err != nil {
		req.Fail(err)
		return
	}

	message := &command.DeclareSuspicious{Pfns: targets.pfns, Replicas: targets.replicas, Reason: reason}
	if result, ok := req.Propose(command.TypeDeclareSuspicious, message); ok {
		writeNotDeclared(req, result.Payload, targets)
	}
}

// decodeTargets decodes the replicas that a request declares bad or suspicious. It uses the first of the JSON
// fields keys that holds a non-empty list. A list has either PFNs or replicas by DID and RSE, never both.
func decodeTargets(fields *rucio.Fields, limit int, keys ...string) (pfns []string, replicas []*command.ReplicaAt, err error) {
	for _, key := range keys {
		raw := fields.Raw(key)
		if raw == nil {
			continue
		}
		items, err := rucio.DecodeItems[json.RawMessage](raw, key, limit)
		if err != nil {
			return nil, nil, err
		}
		for _, item := range items {
			switch item[0] {
			case '"':
				pfn, err := rucio.DecodeField[*string](item, key, "a string") // the scanner reads a pointer without encoding/json
				if err != nil {
					return nil, nil, err
				}
				pfns = append(pfns, *pfn)
			case '{':
				replica, err := decodeReplicaAt(fields, item)
				if err != nil {
					return nil, nil, err
				}
				replicas = append(replicas, replica)
			default:
				return nil, nil, mixedTargetsError()
			}
		}
		if len(pfns) > 0 && len(replicas) > 0 {
			return nil, nil, mixedTargetsError()
		}
		if len(items) > 0 {
			break
		}
	}
	return pfns, replicas, nil
}

func mixedTargetsError() error {
	return command.Errorf(command.CodeInvalidType,
		"The replicas must be specified either as a list of PFNs (strings) or list of dicts")
}

// decodeReplicaAt reads a replica by scope, name and the name or id of its RSE.
func decodeReplicaAt(body *rucio.Fields, raw json.RawMessage) (*command.ReplicaAt, error) {
	object, err := rucio.ScanObject(raw)
	if err != nil {
		return nil, err
	}
	if !object.Has("scope") || !object.Has("name") || !object.Has("rse") && !object.Has("rse_id") {
		return nil, command.Errorf(command.CodeInvalidType,
			"The replica dictionary must include scope, name and either rse (name) or rse_id: %s", rucio.Abridge(raw))
	}
	fields := body.Open(object)
	r := &command.ReplicaAt{
		Scope: fields.OptionalString("scope"), Name: fields.OptionalString("name"),
		Rse: fields.OptionalString("rse"), RseId: fields.OptionalString("rse_id"),
	}
	return r, fields.Err
}

// writeNotDeclared responds with the replicas that could not be declared bad or suspicious: grouped by RSE, or as a
// flat list if targets is nil.
func writeNotDeclared(req *edge.Request, payload []byte, targets *declaration) {
	answer := &command.NotDeclared{}
	if err := proto.Unmarshal(payload, answer); err != nil {
		req.Fail(err)
		return
	}
	if targets != nil {
		req.WriteJSON(http.StatusCreated, targets.notDeclared(answer))
		return
	}

	items := []string{}
	for _, r := range answer.Rses {
		items = append(items, r.Items...)
	}
	req.WriteJSON(http.StatusCreated, items)
}

// declareBadPFNs declares the replicas at PFNs bad, suspicious or temporarily unavailable.
func declareBadPFNs(req *edge.Request) {
	body := req.BodyFields()
	message := &command.DeclareBadPFNs{Pfns: body.Strings("pfns", req.Limits().Items)}
	body.CheckGuess(len(message.Pfns), "pfns")
	state, err := declaredState(body)
	body.Check(err)
	message.State, message.Reason, message.ExpiresAt = state, body.OptionalString("reason"), body.OptionalTime("expires_at")
	if command.BadState(state) == command.BadStateSuspicious {
		message.Reason = did.ReportReason(message.Reason)
	}
	message.Reason = cutReason(message.Reason)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}

	withheld, err := translateBadPFNs(req, message)
	if err != nil {
		req.Fail(err)
		return
	}

	if result, ok := req.Propose(command.TypeDeclareBadPFNs, message); ok {
		reportUnmatched(req, message, result.Index, withheld)
		req.WriteCreated()
	}
}

// declaredState parses the field "state" of a request that declares replicas bad, suspicious or temporarily
// unavailable. The field holds the state's name or its one-letter code.
func declaredState(fields *rucio.Fields) (uint32, error) {
	text := fields.RequiredString("state")
	if fields.Err != nil {
		return 0, fields.Err
	}
	state, known := command.ParseBadState(text)
	switch {
	case known && (state == command.BadStateBad || state == command.BadStateSuspicious ||
		state == command.BadStateTemporarilyUnavailable):
		return uint32(state), nil
	// LOST is passed on, but the state machine accepts it only for files that are already lost.
	case text == command.BadStateLost.String():
		return uint32(state), nil
	default:
		return 0, command.Errorf(command.CodeInvalidValue,
			"'state' must be BAD, SUSPICIOUS or TEMPORARY_UNAVAILABLE, not '%.64s'", text)
	}
}
