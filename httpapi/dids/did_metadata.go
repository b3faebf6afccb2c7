package dids

import (
	"cmp"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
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

// metadataPlugin selects the metadata in a response: the built-in keys (fixed), the users' keys (own), or both.
type metadataPlugin struct{ fixed, own bool }

func parsePlugin(name string) (metadataPlugin, error) {
	switch strings.ToUpper(name) {
	case "DID_COLUMN":
		return metadataPlugin{fixed: true}, nil
	case "JSON":
		return metadataPlugin{own: true}, nil
	case "ALL":
		return metadataPlugin{fixed: true, own: true}, nil
	}
	return metadataPlugin{}, command.Errorf(command.CodeUnknownPlugin,
		"Metadata plugin \"%.60s\" is not enabled on the server: the plugins are DID_COLUMN, JSON and ALL", name)
}

const defaultPlugin = "DID_COLUMN"

// readMetadata returns the metadata of a DID in the API's format. If p selects only users' keys, a missing DID has
// empty metadata and causes no error.
func (p metadataPlugin) readMetadata(v state.View, scope, name string) (map[string]any, error) {
	answer := map[string]any{}
	d, err := did.Get(v, scope, name)
	if command.CodeOf(err) == command.CodeDIDNotFound && !p.fixed {
		return answer, nil
	}
	if err != nil {
		return nil, err
	}
	meta, err := did.MetadataOf(v, scope, name, d)
	if err != nil {
		return nil, err
	}
	if p.fixed {
		account, err := did.OwnerOf(v, d)
		if err != nil {
			return nil, err
		}
		addFixed(answer, d, meta)
		answer["scope"], answer["name"], answer["account"] = scope, name, account
	}
	if p.own {
		for _, e := range meta {
			if !did.IsFixedMetadata(e.Key) {
				answer[e.Key] = json.RawMessage(e.Value)
			}
		}
	}
	return answer, nil
}

// addFixed adds the built-in keys of a DID, except for its scope, name and owner.
func addFixed(answer map[string]any, d *did.DID, meta []did.MetadataEntry) {
	for _, f := range did.ShownFields() {
		answer[f.Key] = rucio.ShownValue(f, d, meta)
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

// getMetadata serves GET /dids/<scope>/<name>/meta.
func getMetadata(req *edge.Request) {
	plugin, err := parsePlugin(req.DefaultQuery("plugin", defaultPlugin))
	if err != nil {
		req.Fail(err)
		return
	}
	scope, name := req.DID()
	req.ReadJSON(func(v state.View) (any, error) { return plugin.readMetadata(v, scope, name) })
}

// setMetadata serves POST and PUT /dids/<scope>/<name>/meta.
func setMetadata(req *edge.Request) {
	body := req.Fields()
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
	body, key := req.Fields(), req.Param("key")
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
	body := req.Fields()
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

// getMetadataOfMany serves POST /dids/bulkmeta. DIDs that do not exist are omitted or, if the body sets the option
// inherit, listed without metadata.
func getMetadataOfMany(req *edge.Request) {
	body := req.Fields()
	dids, err := body.DIDs(req.Limits().Items, true)
	body.Check(err)
	inherit := body.FlexibleBool("inherit", false)
	plugin, err := parsePlugin(cmp.Or(body.OptionalString("plugin"), defaultPlugin))
	body.Check(err)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	req.ReadLines(func(v state.View, line func(any) error) error {
		if inherit {
			return plugin.writeInherited(v, dids, line)
		}
		return plugin.writeMany(v, dids, line)
	})
}

// writeMany passes the metadata of each DID to line, which writes one response line. It skips duplicates and DIDs
// that do not exist.
func (p metadataPlugin) writeMany(v state.View, dids []did.FullName, line func(any) error) error {
	for _, file := range rucio.Unique(dids) {
		if _, err := did.Get(v, file.Scope, file.Name); command.CodeOf(err) == command.CodeDIDNotFound {
			continue
		}
		answer, err := p.readMetadata(v, file.Scope, file.Name)
		if err != nil {
			return err
		}
		answer["scope"], answer["name"] = file.Scope, file.Name
		if err := line(answer); err != nil {
			return err
		}
	}
	return nil
}

// maxInheritance is the maximum number of ancestor levels from which metadata is inherited.
const maxInheritance = 20

// writeInherited writes the metadata of each DID. It takes missing keys from the first collection that contains the
// DID, then from the first one that contains that collection, and so on.
func (p metadataPlugin) writeInherited(v state.View, dids []did.FullName, line func(any) error) error {
	for _, did := range rucio.Unique(dids) {
		answer := map[string]any{"scope": did.Scope, "name": did.Name}
		for at, depth := did, 0; depth <= maxInheritance; depth++ {
			meta, err := p.readMetadata(v, at.Scope, at.Name)
			if err != nil && command.CodeOf(err) != command.CodeDIDNotFound {
				return err
			}
			for key, value := range meta {
				if _, known := answer[key]; !known {
					answer[key] = value
				}
			}
			parent, found, err := firstParent(v, at)
			if err != nil {
				return err
			}
			if !found {
				break
			}
			at = parent
		}
		if err := line(answer); err != nil {
			return err
		}
	}
	return nil
}

func firstParent(v state.View, file did.FullName) (parent did.FullName, found bool, err error) {
	for parent, err := range did.Parents(v, file.Scope, file.Name) {
		if command.CodeOf(err) == command.CodeDIDNotFound {
			break
		}
		return parent.FullName, err == nil, err
	}
	return did.FullName{}, false, nil
}
