package dids

import (
	"strings"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
	"github.com/dapple-catalogue/dapple/httpapi/storage/rules"
)

func didRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/dids", addDIDs),
		edge.Get("/dids/:scope", listScope).Long(),
		edge.Get("/dids/:scope/*name", getDID),
		edge.Post("/dids/:scope/*name", addDID),
		edge.Get("/dids/:scope/*name/status", getDID),
		edge.Put("/dids/:scope/*name/status", setDIDStatus),
	}
}

// getDID serves GET /dids/<scope>/<name>.
func getDID(req *edge.Request) {
	scope, name := req.DID()
	if _, err := dynamicDepth(req); err != nil {
		req.Fail(err)
		return
	}
	req.ReadJSON(func(v state.View) (any, error) {
		d, err := did.Get(v, scope, name)
		if err != nil {
			return nil, err
		}
		account, err := did.OwnerOf(v, d)
		if err != nil {
			return nil, err
		}
		answer := map[string]any{"scope": scope, "name": name, "type": d.Type.String(), "account": account}
		if d.Type == command.TypeFile {
			answer["bytes"], answer["length"] = d.Bytes, 1
			answer["md5"], answer["adler32"] = rucio.TextOrNil(d.MD5), rucio.TextOrNil(d.Adler32)
			if d.SHA256 != "" {
				answer["sha256"] = d.SHA256
			}
			return answer, nil
		}
		meta, err := did.MetadataOf(v, scope, name, d)
		if err != nil {
			return nil, err
		}
		answer["open"], answer["monotonic"] = d.Open, d.Monotonic
		answer["expired_at"] = timeOf(meta, did.MetaExpiredAt)
		answer["length"], answer["bytes"], err = collectionSizes(req, v, scope, name, d)
		return answer, err
	})
}

// collectionSizes returns the length and bytes of a collection. They are the current values if the
// query has dynamic or dynamic_depth, and otherwise those of the last close.
func collectionSizes(req *edge.Request, v state.View, scope, name string, d *did.DID) (length, bytes any, err error) {
	depth, err := dynamicDepth(req)
	if err != nil {
		return nil, nil, err
	}
	var n, sum uint64
	switch depth {
	case "FILE":
		n, sum, err = did.Totals(v, scope, name)
	case "DATASET":
		n, sum, err = did.ClosedTotals(v, scope, name)
	default:
		if known, ok := d.KnownLength(); ok {
			length = known
		}
		if known, ok := d.KnownSize(); ok {
			bytes = known
		}
		return length, bytes, nil
	}
	return n, sum, err
}

var dynamicDepths = []string{"FILE", "DATASET"}

// dynamicDepth reads from the query how to compute a collection's size: by summing its files ("FILE"), by summing
// its datasets ("DATASET"), or not at all (""), in which case the stored size is used.
func dynamicDepth(req *edge.Request) (string, error) {
	if depth, given := req.GetQuery("dynamic_depth"); given {
		depth = strings.ToUpper(depth)
		return depth, rucio.OneOf("dynamic_depth", depth, dynamicDepths)
	}
	// A value that is no boolean counts as true, as in Rucio. WMCore sends dynamic=anything.
	if dynamic, notBool := req.QueryFlag("dynamic"); dynamic || notBool != nil {
		return "FILE", nil
	}
	return "", nil
}

// addDID serves POST /dids/<scope>/<name>.
func addDID(req *edge.Request) {
	body := req.BodyFields()
	scope, name := req.DID()
	n, err := body.Collection(scope, name, req.Limits().Items)
	body.Check(err)
	wanted, err := rules.ReadForDID(body, scope, name, req.Limits().Items)
	body.Check(err)
	proposeDIDs(req, &command.AddDIDs{Dids: []*command.NewCollection{n}}, wanted)
}

// addDIDs serves POST /dids.
func addDIDs(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeJSON); !ok {
		return
	}
	objects, ok := req.DecodeList("dids", req.Limits().Items)
	if !ok {
		return
	}
	items := req.Keys().OpenAll(objects)
	add, err := rucio.ReadCollections(items, req.Limits().Items)
	switch {
	case err != nil:
		req.Fail(err)
		return
	case len(add.Dids) == 0:
		req.WriteCreated()
		return
	}
	var wanted []*command.AddRules
	for i, item := range items {
		some, err := rules.ReadForDID(item, add.Dids[i].Scope, add.Dids[i].Name, req.Limits().Items-len(wanted))
		if err != nil {
			req.Fail(err)
			return
		}
		wanted = append(wanted, some...)
	}
	proposeDIDs(req, add, wanted)
}

// proposeDIDs creates collections and their rules in one command, and responds.
func proposeDIDs(req *edge.Request, add *command.AddDIDs, wanted []*command.AddRules) {
	t, message := command.TypeAddDIDs, proto.Message(add)
	if len(wanted) > 0 {
		t, message = command.TypeAddDIDsWithRules, &command.AddDIDsWithRules{Dids: add, Rules: wanted}
	}
	if req.ProposeFiles(t, message) {
		expireCreated(req, add.Dids...)
		req.WriteCreated()
	}
}

// setDIDStatus serves PUT /dids/<scope>/<name>/status.
func setDIDStatus(req *edge.Request) {
	body := req.BodyFields()
	scope, name := req.DID()
	for key := range body.Object {
		if key != "open" {
			body.Check(command.Errorf(command.CodeUnsupportedStatus,
				"The status %.64s is not a valid data identifier status: the status there is is open", key))
			break
		}
	}
	open, err := body.RequiredBool("open")
	body.Check(err)
	req.ProposeEmpty(command.TypeSetDIDStatus, &command.SetDIDStatus{Scope: scope, Name: name, Open: open})
}

// listScope serves GET /dids/<scope>/ with the scope's DIDs or, with ?name=, the contents of one DID.
func listScope(req *edge.Request) {
	recursive, err := req.QueryBool("recursive")
	if err != nil {
		req.Fail(err)
		return
	}
	if recursive {
		// A page cannot resume at a store key, because a recursive list is not in key order: children follow all
		// their parent's siblings. So each page reads the list from its start.
		req.PageByItem()
	}
	scope := req.Param("scope")
	req.ReadLines(func(v state.View, line func(any) error) error {
		rows := query.InScope(v, scope, recursive)
		if name, given := req.GetQuery("name"); given {
			rows = query.Under(v, scope, name, recursive)
		}
		for row, err := range rows {
			if err != nil {
				return err
			}
			out := map[string]any{"scope": row.Scope, "name": row.Name, "type": row.Type.String(), "parent": nil, "level": row.Level}
			switch {
			case row.Parent != nil:
				out["parent"] = map[string]any{"scope": row.Parent.Scope, "name": row.Parent.Name}
			case row.Type == command.TypeFile:
				out["bytes"] = row.Bytes
			default:
				out["bytes"] = nil
			}
			if err := line(out); err != nil {
				return err
			}
		}
		return nil
	})
}
