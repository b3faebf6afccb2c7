package dids

import (
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

func metadataRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/dids/bulkmeta", getMetadataOfMany).Reading().Long(),
		edge.Post("/dids/bulkdidsmeta", setMetadataOfMany),
		edge.Get("/dids/:scope/*name/meta", getMetadata),
		edge.Post("/dids/:scope/*name/meta", setMetadata),
		edge.Put("/dids/:scope/*name/meta", setMetadata),
		edge.Delete("/dids/:scope/*name/meta", deleteMetadata),
		edge.Post("/dids/:scope/*name/meta/:key", setMetadataKey),
	}
}

// timeOf returns a time from the metadata in the API's format, or nil if the key is not set.
func timeOf(meta []did.MetadataEntry, key string) any {
	text, found := did.FindMetadata(meta, key)
	if micros, err := strconv.ParseInt(text, 10, 64); found && err == nil {
		return rucio.FormatTime(micros)
	}
	return nil
}

// setMetadata serves POST and PUT /dids/<scope>/<name>/meta.
func setMetadata(req *edge.Request) {
	body := req.BodyFields()
	body.Require("meta")
	if raw := body.Object["meta"]; len(raw) > 0 && raw[0] != '{' {
		body.Check(command.Errorf(command.CodeInvalidObject, "'meta' must be an object, not %s", rucio.Abridge(raw)))
	}
	meta, err := rucio.ReadMetadata(body.Use("meta"))
	body.Check(err)
	proposeMetadata(req, body, meta)
}

// setMetadataKey serves POST /dids/<scope>/<name>/meta/<key>.
func setMetadataKey(req *edge.Request) {
	body, key := req.BodyFields(), req.Param("key")
	body.Require("value")
	value, err := rucio.CompactJSON(body.Raw("value"))
	body.Check(err)
	if body.Err == nil && key == "lifetime" {
		value, err = lifetimeOf(value)
		body.Check(err)
	}

	meta, err := rucio.MetadataWithKey(key, value)
	body.Check(err)
	proposeMetadata(req, body, meta)
}

// proposeMetadata sets metadata on the DID in the request's path, and responds.
func proposeMetadata(req *edge.Request, body *rucio.Fields, meta command.Metadata) {
	set := &command.DIDMetadata{SetRecord: meta}
	set.Scope, set.Name = req.DID()
	change := &command.SetMetadata{Dids: []*command.DIDMetadata{set}, Recursive: body.FlexibleBool("recursive", false)}
	change.Deliberate = body.OptionalBool("deliberate", false)
	if _, ok := req.Propose(command.TypeSetMetadata, change); ok {
		expireUpdated(req, change.Dids)
		req.WriteCreated()
	}
}

// deleteMetadata serves DELETE /dids/<scope>/<name>/meta?key=<key>.
func deleteMetadata(req *edge.Request) {
	key := req.Query("key")
	if key == "" {
		req.Fail(command.Errorf(command.CodeKeyNotFound, "No key provided to remove"))
		return
	}
	take := &command.DIDMetadata{Delete: []string{key}}
	take.Scope, take.Name = req.DID()
	req.ProposeEmpty(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{take}})
}

// setMetadataOfMany serves POST /dids/bulkdidsmeta.
func setMetadataOfMany(req *edge.Request) {
	body := req.BodyFields()
	change, err := newSetMetadata(body, req.Limits().Items)
	body.Check(err)
	if body.Err == nil && len(change.Dids) == 0 {
		req.WriteCreated()
		return
	}
	if _, ok := req.Propose(command.TypeSetMetadata, change); ok {
		expireUpdated(req, change.Dids)
		req.WriteCreated()
	}
}

func newSetMetadata(body *rucio.Fields, limit int) (*command.SetMetadata, error) {
	items, err := rucio.RequiredItems[rucio.Object](body.Use("dids"), "dids", limit)
	if err != nil {
		return nil, err
	}
	change := &command.SetMetadata{Deliberate: body.OptionalBool("deliberate", false)}
	for _, object := range items {
		item, set := body.Open(object), &command.DIDMetadata{}
		if set.Scope, set.Name, err = item.DID(); err != nil {
			return nil, err
		}
		if _, err := item.Required("meta"); err != nil {
			return nil, err
		}
		if set.SetRecord, err = rucio.ReadMetadata(item.Object); err != nil {
			return nil, err
		}
		change.Dids = append(change.Dids, set)
	}
	return change, nil
}
