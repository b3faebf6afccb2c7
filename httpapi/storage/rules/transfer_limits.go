package rules

import (
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func transferLimitRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/requests/transfer_limits", listTransferLimits).Long(),
		edge.Put("/requests/transfer_limits", setTransferLimit),
		edge.Delete("/requests/transfer_limits", deleteTransferLimit),
	}
}

// directions has the names for whether a transfer limit applies to copies from an RSE or to it. Rucio's responses
// use these names, and its requests use their first letters.
var directions = map[transfer.Direction]string{transfer.FromRSE: "SOURCE", transfer.ToRSE: "DESTINATION"}

// readDirection reads from a request body whether a transfer limit applies to copies from an RSE (SOURCE or S) or
// to it (DESTINATION or D, the default).
func readDirection(body *rucio.Fields) uint32 {
	text := body.OptionalString("direction")
	if text == "" {
		return uint32(transfer.ToRSE)
	}
	for d, name := range directions {
		if text == name || text == string(rune(d)) {
			return uint32(d)
		}
	}
	body.Check(command.Errorf(command.CodeInvalidValue, "the direction of a limit is SOURCE or DESTINATION, not '%.64s'", text))
	return 0
}

// readActivity reads from a request body the activity (a label that classifies transfers) to which a transfer limit
// applies. It returns "" for a limit on all activities.
func readActivity(body *rucio.Fields) string {
	activity := body.OptionalString("activity")
	if activity == transfer.AllActivities {
		return ""
	}
	return activity
}

// absentNumber is the value that marks a numeric field as missing from a request body.
const absentNumber = math.MinInt64

// setTransferLimit serves PUT /requests/transfer_limits.
func setTransferLimit(req *edge.Request) {
	body := req.BodyFields()
	set := &command.SetTransferLimit{
		RseExpression: body.RequiredString("rse_expression"), Activity: readActivity(body), Direction: readDirection(body),
		SourceExpression: body.OptionalString("source_rse_expression"),
	}
	body.Require("max_transfers")
	if copies := body.OptionalInt("max_transfers", absentNumber); copies != absentNumber {
		set.MaxTransfers = &copies
	}
	if speed := body.OptionalInt("bytes_per_second", absentNumber); speed != absentNumber {
		bytes := uint64(speed) // a negative speed wraps around; the state machine refuses it as out of range
		set.BytesPerSecond = &bytes
	}
	if strategy := body.OptionalString("strategy"); strategy != "" && strategy != "fifo" {
		body.Check(command.Errorf(command.CodeInvalidValue, "the strategy '%.64s' is not supported: each file is copied as soon as the limits allow it (fifo)", strategy))
	}
	req.ProposeCreated(command.TypeSetTransferLimit, set)
}

// deleteTransferLimit serves DELETE /requests/transfer_limits.
func deleteTransferLimit(req *edge.Request) {
	body := req.BodyFields()
	unset := &command.DeleteTransferLimit{
		RseExpression: body.RequiredString("rse_expression"), Activity: readActivity(body), Direction: readDirection(body),
		SourceExpression: body.OptionalString("source_rse_expression"),
	}
	req.ProposeEmpty(command.TypeDeleteTransferLimit, unset)
}

// listTransferLimits serves GET /requests/transfer_limits.
func listTransferLimits(req *edge.Request) {
	if err := req.Permitted(account.ActionListTransferLimits); err != nil {
		req.Fail(err)
		return
	}
	req.ReadLines(func(v state.View, line func(value any) error) error {
		use, err := transfer.ReadUse(v)
		if err != nil {
			return err
		}
		for l, err := range transfer.Limits(v) {
			if err != nil {
				return err
			}
			elements, err := resolveOrEmpty(v, l.Expression)
			if err != nil {
				return err
			}
			var sources []*rse.RSE
			if l.Sources != "" {
				if sources, err = resolveOrEmpty(v, l.Sources); err != nil {
					return err
				}
			}
			running, waiting := use.Of(l, elements, sources)
			answer := map[string]any{
				"id": l.ID(), "rse_expression": l.Expression, "activity": l.Activity, "direction": directions[l.Direction],
				"max_transfers": nil, "bytes_per_second": l.Speed, "transfers": running, "waitings": waiting,
				"volume": 0, "deadline": 1, "strategy": "fifo",
				"created_at": rucio.FormatTime(l.Created), "updated_at": rucio.FormatTime(l.Updated),
			}
			if l.Copies != transfer.Endless {
				answer["max_transfers"] = l.Copies
			}
			if l.Sources != "" {
				answer["source_rse_expression"] = l.Sources
			}
			if err := line(answer); err != nil {
				return err
			}
		}
		return nil
	})
}
