package movers

import (
	"math"
	"net/http"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// reportChanged handles POST /replicas/changed. The response says whether the replica was marked as changed, which
// happens if its file was modified after it was registered or copied.
func reportChanged(req *edge.Request) {
	body := req.BodyFields()
	c := &command.DeclareDamaged{
		Rse: body.RequiredString("rse"), Scope: body.RequiredString("scope"), Name: body.RequiredString("name"),
		Reason: body.RequiredString("reason"), Version: body.OptionalUint("if_version", math.MaxInt64, 0),
		Modified: int64(body.OptionalUint("modified_us", math.MaxInt64, 0)), Clock: int64(body.OptionalUint("clock_us", math.MaxInt64, 0)),
	}
	// Require the file's modification time and the mover's clock. The same command also reports damage, so without a
	// modification time it would declare the replica bad instead of marking it as changed.
	if c.Modified == 0 || c.Clock == 0 {
		body.Check(command.Errorf(command.CodeInvalidObject, "modified_us and clock_us are required, and must be above 0"))
	}

	result, ok := req.Propose(command.TypeDeclareDamaged, c)
	if !ok {
		return
	}
	var declared command.DeclaredDamaged
	if err := proto.Unmarshal(result.Payload, &declared); err != nil {
		req.Fail(err)
		return
	}
	req.WriteJSON(http.StatusOK, map[string]bool{"changed": declared.State != 0})
}
