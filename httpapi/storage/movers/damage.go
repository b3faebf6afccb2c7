package movers

import (
	"math"
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

func damageRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/replicas/damaged", declareDamaged).IfVersion(rucio.VersionAtTop),
		edge.Post("/replicas/changed", reportChanged).IfVersion(rucio.VersionAtTop),
	}
}

// declareDamaged handles POST /replicas/damaged. It responds with the state that the replica was declared
// to have.
func declareDamaged(req *edge.Request) {
	body := req.BodyFields()
	result, ok := req.Propose(command.TypeDeclareDamaged, &command.DeclareDamaged{
		Rse: body.RequiredString("rse"), Scope: body.RequiredString("scope"), Name: body.RequiredString("name"),
		Reason: body.RequiredString("reason"), Version: body.OptionalUint("if_version", math.MaxInt64, 0),
	})
	if !ok {
		return
	}
	var declared command.DeclaredDamaged
	if err := proto.Unmarshal(result.Payload, &declared); err != nil {
		req.Fail(err)
		return
	}
	req.WriteJSON(http.StatusCreated, map[string]string{"state": command.BadState(declared.State).String()})
}
