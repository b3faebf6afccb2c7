package httpapi

import (
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func replicaRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/replicas", addReplicas).IfVersion(rucio.VersionInFiles),
		edge.Put("/replicas", updateReplicaStates).IfVersion(rucio.VersionInFiles),
		edge.Delete("/replicas", deleteReplicas).IfVersion(rucio.VersionInFiles).KeepCopies(),
		edge.Post("/replicas/tombstone", setTombstones),
		edge.Put("/replicas/tombstone", replaceTombstones),
		edge.Post("/replicas/dids", didsOfPFNs).Reading().Long(),
		edge.Post("/replicas/getdidsfromreplicas", didsOfPFNs).Reading().Long(),
		edge.Get("/replicas/:scope", unnamedDID),
	}
}

// unnamedDID responds with an error to a path that has a scope but no name.
func unnamedDID(req *edge.Request) {
	req.Fail(command.Errorf(command.CodeUnparsablePath, "Could not parse '/%s' into scope and name.", req.Param("scope")))
}

// didsOfPFNs lists the file that each PFN or link belongs to.
func didsOfPFNs(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	body := req.Fields()
	body.Require("rse")
	rse, pfns := body.OptionalString("rse"), body.Strings("pfns", req.Limits().Items)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	req.StreamLines(func(v state.View, st *edge.Stream) error {
		for file, err := range filesAtURLs(v, rse, pfns) {
			if err != nil {
				return err
			}
			b := rucio.AppendJSONString(append(st.Open(), '{'), file.PFN)
			b = rucio.AppendJSONString(append(b, `: {"scope": `...), file.Scope)
			b = rucio.AppendJSONString(append(b, `, "name": `...), file.Name)
			if err := st.Line(append(b, "}}"...)); err != nil {
				return err
			}
		}
		return nil
	})
}
