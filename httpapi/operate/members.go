package operate

import (
	"context"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/cluster/members"
	"github.com/dapple-catalogue/dapple/cluster/voters"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

func (o *Operator) memberRoutes() []edge.Route {
	return []edge.Route{
		edge.Delete("/cluster/members/:member", o.removeMember),
		edge.Put("/cluster/members/:member", o.setMemberRole),
		edge.Put("/cluster/leader", o.transferLeader),
	}
}

// removeMember takes a member out of the cluster.
func (o *Operator) removeMember(req *edge.Request) {
	o.changeMember(req, req.OptionalBodyFields(), cluster.MemberChange{Action: voters.Remove, Member: req.Param("member")})
}

// setMemberRole promotes or demotes a member.
func (o *Operator) setMemberRole(req *edge.Request) {
	body := req.BodyFields()
	c := cluster.MemberChange{Member: req.Param("member")}
	switch role := body.RequiredString("role"); role {
	case "voter":
		c.Action = voters.Promote
	case "learner":
		c.Action = voters.Demote
	default:
		body.Check(command.Errorf(command.CodeInvalidValue, "the role %.40q is neither voter nor learner", role))
	}
	o.changeMember(req, body, c)
}

// transferLeader transfers leadership to another member.
func (o *Operator) transferLeader(req *edge.Request) {
	body := req.OptionalBodyFields()
	o.changeMember(req, body, cluster.MemberChange{Action: members.Lead, Member: body.OptionalString("member")})
}

// changeMember makes the membership change c. It first reads the body's optional fields "membership" and "force"
// into c, and checks that the account may operate the cluster.
func (o *Operator) changeMember(req *edge.Request, body *rucio.Fields, c cluster.MemberChange) {
	c.Membership, c.Force, c.By = body.OptionalString("membership"), body.OptionalBool("force", false), req.Issuer()
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	ctx, cancel := context.WithTimeout(req.Context(), req.Limits().Write)
	defer cancel()
	if err := req.MayNow(ctx, account.ActionOperate, fmt.Sprintf("%s members of the cluster", c.Action)); err != nil {
		req.Fail(err)
		return
	}
	index, err := o.Cluster.ChangeMember(ctx, c)
	req.Audit("ChangeMember", edge.Outcome(err), index, auditedChange(c))
	if err != nil {
		req.Fail(err)
		return
	}
	req.WriteEmpty()
}

// auditedChange holds the fields of a membership change in the audit log.
type auditedChange struct {
	Action             voters.Action
	Member, Membership string
	Force              bool
	By                 string
}
