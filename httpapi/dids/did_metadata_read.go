package dids

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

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

// shownMetadata collects the members of a JSON object. If a key is added twice, its first value counts. It is not a map,
// because every DID shows dozens of keys, and building and encoding a map of them would take most of a request's time.
type shownMetadata struct{ members []shownMember }

type shownMember struct {
	key   string
	value any
}

func (m *shownMetadata) add(key string, value any) {
	m.members = append(m.members, shownMember{key, value})
}

// settle sorts the members by key, and keeps the first of each key.
func (m *shownMetadata) settle() {
	slices.SortStableFunc(m.members, func(a, b shownMember) int { return strings.Compare(a.key, b.key) })
	m.members = slices.CompactFunc(m.members, func(a, b shownMember) bool { return a.key == b.key })
}

// appendJSON appends the object as compact JSON, with sorted keys.
func (m *shownMetadata) appendJSON(b []byte) ([]byte, error) {
	m.settle()

	b = append(b, '{')
	for i, member := range m.members {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(rucio.AppendJSONString(b, member.key), ':')

		switch value := member.value.(type) {
		case nil:
			b = append(b, "null"...)
		case string:
			b = rucio.AppendJSONString(b, value)
		default:
			encoded, err := json.Marshal(value)
			if err != nil {
				return nil, err
			}
			b = append(b, encoded...)
		}
	}
	return append(b, '}'), nil
}

// MarshalJSON implements json.Marshaler.
func (m *shownMetadata) MarshalJSON() ([]byte, error) { return m.appendJSON(nil) }

// addMetadata adds the metadata of a DID to shown, in the API's format.
func (p metadataPlugin) addMetadata(shown *shownMetadata, v state.View, of did.FullName) error {
	d, err := did.Get(v, of.Scope, of.Name)
	if err != nil {
		return err
	}
	meta, err := did.MetadataOf(v, of.Scope, of.Name, d)
	if err != nil {
		return err
	}

	if p.own {
		for _, e := range meta {
			if !did.IsFixedMetadata(e.Key) {
				shown.add(e.Key, json.RawMessage(e.Value))
			}
		}
	}
	if !p.fixed {
		return nil
	}

	account, err := did.OwnerOf(v, d)
	if err != nil {
		return err
	}
	shown.add("account", account)
	shown.add("name", of.Name)
	shown.add("scope", of.Scope)
	for _, f := range did.ShownFields() {
		shown.add(f.Key, rucio.ShownValue(f, d, meta))
	}
	return nil
}

// getMetadata serves GET /dids/<scope>/<name>/meta. If the plugin selects only users' keys, a missing DID has empty metadata.
func getMetadata(req *edge.Request) {
	plugin, err := parsePlugin(req.DefaultQuery("plugin", defaultPlugin))
	if err != nil {
		req.Fail(err)
		return
	}

	scope, name := req.DID()
	req.ReadJSON(func(v state.View) (any, error) {
		shown := &shownMetadata{}
		err := plugin.addMetadata(shown, v, did.FullName{Scope: scope, Name: name})
		if command.CodeOf(err) == command.CodeDIDNotFound && !plugin.fixed {
			return shown, nil
		}
		return shown, err
	})
}

// getMetadataOfMany serves POST /dids/bulkmeta. DIDs that do not exist are omitted or, if the body sets the option
// inherit, listed without metadata.
func getMetadataOfMany(req *edge.Request) {
	body := req.BodyFields()
	dids, err := body.DIDs(req.Limits().Items, true)
	body.Check(err)
	inherit := body.FlexibleBool("inherit", false)
	plugin, err := parsePlugin(cmp.Or(body.OptionalString("plugin"), defaultPlugin))
	body.Check(err)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}

	add := plugin.addMetadata
	if inherit {
		add = plugin.addInherited
	}
	req.ReadRows(func(v state.View, st *edge.Stream) error { return writeMetadata(st, v, dids, add) })
}

// writeMetadata writes a line with the metadata that add finds for each DID. It skips duplicates, and DIDs that add does not find.
func writeMetadata(st *edge.Stream, v state.View, dids []did.FullName, add func(*shownMetadata, state.View, did.FullName) error) error {
	var shown shownMetadata
	var compact []byte
	for _, of := range rucio.Unique(dids) {
		shown.members = shown.members[:0]
		shown.add("name", of.Name)
		shown.add("scope", of.Scope)

		err := add(&shown, v, of)
		if command.CodeOf(err) == command.CodeDIDNotFound {
			continue
		}
		if err != nil {
			return err
		}

		if compact, err = shown.appendJSON(compact[:0]); err != nil {
			return err
		}
		if err := st.Line(rucio.AppendSpaced(st.Open(), compact)); err != nil {
			return err
		}
	}
	return nil
}

// maxInheritance is the maximum number of ancestor levels from which metadata is inherited.
const maxInheritance = 20

// addInherited is addMetadata, but takes missing keys from the first collection that contains the DID, then from the
// first one that contains that collection, and so on. A missing DID adds nothing.
func (p metadataPlugin) addInherited(shown *shownMetadata, v state.View, of did.FullName) error {
	for range maxInheritance + 1 {
		err := p.addMetadata(shown, v, of)
		if err != nil && command.CodeOf(err) != command.CodeDIDNotFound {
			return err
		}
		shown.settle() // so that the keys that ancestors repeat do not pile up

		parent, found, err := firstParent(v, of)
		if err != nil {
			return err
		}
		if !found {
			break
		}
		of = parent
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
