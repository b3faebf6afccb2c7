package operate

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

func (o *Operator) timeRoutes() []edge.Route {
	return []edge.Route{edge.Put("/cluster/time", o.confirmTime)}
}

// confirmTime handles an operator's confirmation that the clock of a one-voter cluster is right after a jump, so
// that writes resume.
func (o *Operator) confirmTime(req *edge.Request) {
	body := req.BodyFields()
	text := body.RequiredString("time")
	now, err := time.Parse(time.RFC3339, text)
	if err != nil {
		body.Check(command.Errorf(command.CodeInvalidValue, "'time' is %.40q, not a time such as 2026-03-01T09:12:00Z", text))
	}
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	ctx, cancel := context.WithTimeout(req.Context(), req.Limits().Write)
	defer cancel()
	if err = req.MayNow(ctx, account.ActionOperate, "confirm the time"); err != nil {
		req.Fail(err)
		return
	}
	err = o.Cluster.ConfirmTime(ctx, now)
	req.Audit("ConfirmTime", edge.Outcome(err), 0, struct{ Time string }{text})
	if err != nil {
		req.Fail(err)
		return
	}
	req.WriteEmpty()
}
