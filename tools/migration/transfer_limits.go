package migration

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
)

const kindTransferLimit = "transfer limit"

// transferLimit is a transfer limit with the fields of both Dapple and Rucio.
type transferLimit struct {
	client.TransferLimit
	Volume   int64  `json:"volume"`
	Strategy string `json:"strategy"`
}

func listTransferLimits(ctx context.Context, r *run, api *client.Client, _ string) (list []reference, err error) {
	path := []string{"requests", "transfer_limits"}
	for l, err := range client.Lines[transferLimit](ctx, api, path, nil, nil) {
		if err != nil {
			return nil, err
		}
		activity, direction, most := cmp.Or(l.Activity, "all_activities"), cmp.Or(l.Direction, "DESTINATION"), int64(-1)
		if l.MaxTransfers != nil {
			most = *l.MaxTransfers
		}
		body := map[string]any{"rse_expression": l.RSEExpression, "activity": activity, "direction": direction[:1], "max_transfers": most}
		set := request{http.MethodPut, path, body}
		one := reference{name: activity + " with " + direction + " " + l.RSEExpression, value: strconv.FormatInt(most, 10), add: set, update: set}
		if r.system.rucio && most < 0 {
			body["max_transfers"] = nil
		}
		// Delete a transfer limit that the source lacks only if the target is Dapple. In a migration back to Rucio,
		// the limit may be missing in Dapple only because an earlier release of the migration never copied it
		// there.
		if !r.system.rucio {
			one.remove = request{http.MethodDelete, path, body}
		}
		r.extendLimit(&one, &l, body)
		list = append(list, one)
	}
	return list, nil
}

// extendLimit adds the fields of a transfer limit that only Dapple has (source RSEs, speed) to the request body,
// and to the item by which the migration compares the limit. It also notes in that item which fields the target
// cannot store, including Rucio's volume and strategy.
func (r *run) extendLimit(one *reference, l *transferLimit, body map[string]any) {
	if l.Volume > 0 || l.Strategy != "" && l.Strategy != "fifo" {
		one.noEffect = []string{"volume, deadline and strategy are left out: only the number of transfers is limited"}
	}
	if l.SourceRSEExpression != "" {
		one.name, body["source_rse_expression"] = one.name+" from "+l.SourceRSEExpression, l.SourceRSEExpression
		if r.system.rucio {
			one.leftOut = "Rucio has no limits of links"
		}
	}
	switch {
	case l.BytesPerSecond == nil:
	case r.system.rucio && *l.BytesPerSecond > 0:
		one.altered = "Rucio has no limits of speed"
	case !r.system.rucio && !r.origin.rucio:
		one.value, body["bytes_per_second"] = fmt.Sprint(one.value, " ", *l.BytesPerSecond), *l.BytesPerSecond
	}
}
