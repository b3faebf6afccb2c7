package httpapi

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func replicaRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/replicas", addReplicas).IfVersion(rucio.VersionInFiles),
		edge.Put("/replicas", updateReplicaStates).IfVersion(rucio.VersionInFiles),
		edge.Delete("/replicas", deleteReplicas).IfVersion(rucio.VersionInFiles),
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

// addReplicas registers replicas of files at an RSE, all or none. With ?on_error=report, it registers
// the valid ones and reports the others.
func addReplicas(req *edge.Request) {
	switch report, err := wantsReport(req); {
	case err != nil:
		req.Fail(err)
	case report:
		addReporting(req)
	default:
		if _, ok := req.ProposeBody(rucio.ReadAddReplicas); ok {
			req.WriteCreated()
		}
	}
}

// updateReplicaStates changes the states of replicas at an RSE. If an item of the request has the field if_version,
// the request fails unless that replica's current version number equals it.
func updateReplicaStates(req *edge.Request) {
	if _, ok := req.ProposeBody(rucio.ReadUpdateReplicaStates); ok {
		req.WriteEmpty()
	}
}

// deleteReplicas deletes replicas at an RSE. If an item of the request has the field if_version, the request fails
// unless that replica's current version number equals it. With ?on_error=report, it deletes those that it can, and
// reports the others.
func deleteReplicas(req *edge.Request) {
	switch report, err := wantsReport(req); {
	case err != nil:
		req.Fail(err)
	case report:
		deleteReporting(req)
	default:
		if _, ok := req.ProposeBody(rucio.PathScopes(req.HasPathNames).ReadDeleteReplicas); ok {
			req.WriteEmpty()
		}
	}
}

// didsOfPFNs lists the file that each PFN belongs to.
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
		for file, err := range did.FilesAtPFNs(v, rse, pfns) {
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
