package rses

import (
	"encoding/json"
	"fmt"
	"maps"
	"uuid"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/auth"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

const (
	// distancesPerItem limits the number of distances between RSEs in an import document. The limit is this factor
	// times the maximum number of items in a request (Limits.Items).
	distancesPerItem = 32
	// maxImportedKeys is the maximum number of JSON keys in an import document. An export has 7 keys per distance,
	// so it stays below this limit even at the default maximum body size of 64 MB.
	maxImportedKeys = 4 * rucio.MaxKeys
)

// importReader builds a command from a document, and collects the document's mistakes. Missing and null fields
// leave existing values unchanged. Keys that only describe an RSE, such as created_at, are ignored.
type importReader struct {
	req       *edge.Request
	logins    *auth.ImportedLogins
	command   command.Import
	mistakes  command.Mistakes
	distances int
}

// readDocument reads the document. Its error names every mistake that can be found without the catalogue.
func (r *importReader) readDocument(document rucio.Object) error {
	for _, key := range document.SortedKeys() {
		var err error
		switch key {
		case "rses":
			err = r.eachObject(document, key, r.readRSE)
		case "distances":
			err = r.eachObject(document, key, r.readDistances)
		case "accounts":
			err = r.readAccounts(document)
		default:
			err = command.Errorf(command.CodeInvalidObject, "this is not a part of a document: its parts are rses, distances and accounts")
		}
		if err := r.mistakes.Add(err, key); err != nil {
			return err
		}
	}
	return r.mistakes.Err()
}

// eachObject calls read for each member of the object under key, in the order of their names. It drops null
// fields, and collects errors as mistakes.
func (r *importReader) eachObject(from rucio.Object, key string, read func(name string, item rucio.Object) error) error {
	all, err := from.OptionalObject(key)
	if err != nil {
		return err
	}
	for _, name := range all.SortedKeys() {
		item, err := all.OptionalObject(name)
		if err == nil && item != nil {
			err = read(name, item)
		}
		if err := r.mistakes.Add(err, key, name); err != nil {
			return err
		}
	}
	return nil
}

func (r *importReader) readRSE(name string, object rucio.Object) (err error) {
	if err = r.mistakes.Add(r.refuseUnknownSetting(object), "rses", name); err != nil {
		return err
	}

	item := r.req.Keys().Open(object)
	dropNulls(object)
	id := uuid.NewV4()
	imported := &command.ImportedRSE{Name: name, Uuid: id[:]}
	r.command.Rses = append(r.command.Rses, imported)
	if string(item.Raw("rse_type")) == `"UNKNOWN"` { // Rucio's exports may give this RSE type; treat it as not set
		delete(item.Object, "rse_type")
	}
	// The RSE's autonomous system number (ASN) is stored as a string, but grid information systems export it as a
	// JSON number.
	if item.Has("ASN") {
		item.Object["ASN"] = quotedNumber(item.Raw("ASN"))
	}
	if imported.Settings, err = rseSettings(item); err != nil {
		return err
	}
	if imported.Attributes, err = importedAttributes(item); err != nil {
		return err
	}
	if imported.Limits, err = importedLimits(item); err != nil {
		return err
	}
	protocols, err := item.OptionalItems("protocols", r.req.Limits().Items)
	if err != nil {
		return err
	}
	for i, p := range protocols {
		protocol := item.Open(p)
		dropNulls(p)
		if p.Has("port") {
			p["port"] = unquotedNumber(p["port"])
		}
		settings, err := protocolSettings(protocol)
		if missing := p.Require("scheme", "hostname", "port"); missing != nil {
			err = missing
		}
		err = firstError(r.refuseMisspeltKey(p, protocolKeys), err)
		if err := r.mistakes.Add(err, "rses", name, fmt.Sprintf("protocols[%d]", i)); err != nil {
			return err
		}
		imported.Protocols = append(imported.Protocols, settings)
	}
	return nil
}

// subObject returns the object under key in an imported RSE, without its null fields. beside lists top-level
// fields of the RSE to copy into the result, because Rucio exports them outside that object.
func subObject(item *rucio.Fields, key string, beside ...string) (rucio.Object, error) {
	given, err := item.OptionalObject(key)
	part := rucio.Object{}
	maps.Copy(part, given)
	for _, key := range beside {
		if item.Has(key) {
			part[key] = item.Raw(key)
		}
	}
	dropNulls(part)
	return part, err
}

// dropNulls removes the keys whose value is null, because in an import, null changes nothing.
func dropNulls(object rucio.Object) {
	maps.DeleteFunc(object, func(key string, _ json.RawMessage) bool { return !object.Has(key) })
}

// importedAttributes reads the attributes of an imported RSE. It skips a location attribute if the RSE has a
// top-level field of the same name.
func importedAttributes(item *rucio.Fields) (map[string]string, error) {
	given, err := subObject(item, "attributes", rse.AttributePathAlgorithm, rse.AttributeVerifyChecksum)
	attributes := map[string]string{}
	for key, raw := range given {
		if err != nil || rse.IsPlace(key) && item.Has(key) {
			continue
		}
		if attributes[key], err = attributeText(raw); err != nil {
			err = command.Errorf(command.CodeInvalidObject, "attributes.%s: %v", key, err)
		}
	}
	return attributes, err
}

func importedLimits(item *rucio.Fields) (limits []*command.RSELimit, err error) {
	given, err := subObject(item, "limits", limitMinFreeSpace)
	for _, name := range given.SortedKeys() {
		if err == nil {
			var value int64
			given[name] = unquotedNumber(given[name])
			value, err = given.OptionalInt(name, 0)
			limits = append(limits, &command.RSELimit{Name: name, Value: value})
		}
	}
	return limits, err
}

func (r *importReader) readDistances(source string, destinations rucio.Object) error {
	dropNulls(destinations)
	if r.distances += len(destinations); r.distances > distancesPerItem*r.req.Limits().Items {
		return command.Errorf(command.CodeTooManyItems, "a document may have %d distances: send the others in another one (%d times --max-items)",
			distancesPerItem*r.req.Limits().Items, distancesPerItem)
	}
	for _, name := range destinations.SortedKeys() {
		item, err := destinations.OptionalObject(name)
		var distance uint32
		if err == nil {
			for key, value := range item {
				item[key] = unquotedNumber(value)
			}
			distance, err = distanceOf(r.req.Keys().Open(item))
		}
		if err := r.mistakes.Add(err, "distances", source, name); err != nil {
			return err
		}
		r.command.Distances = append(r.command.Distances, &command.SetDistance{Source: source, Destination: name, Distance: distance})
	}
	return nil
}

func (r *importReader) readAccounts(document rucio.Object) error {
	items, err := rucio.OptionalItems(document, "accounts", r.req.Limits().Items)
	if err == nil && len(items) > 0 {
		// Bring this node's state up to date before the accounts' login identities are looked up, because other
		// nodes may just have created some of them.
		err = catchUp(r.req)
	}
	if err != nil {
		return err
	}
	for n, item := range items {
		if err := r.mistakes.Add(r.readAccount(r.req.Keys().Open(item)), fmt.Sprintf("accounts[%d]", n)); err != nil {
			return err
		}
	}
	return nil
}

func (r *importReader) readAccount(item *rucio.Fields) error {
	item.Check(r.refuseMisspeltKey(item.Object, accountKeys))
	name := item.RequiredString("account")
	if item.Err != nil {
		return item.Err
	}
	c := &command.UpdateAccount{Name: name}
	for key, field := range map[string]**string{"email": &c.Email, "account_type": &c.Type} {
		if item.Has(key) {
			text := item.RequiredString(key)
			if item.Err != nil {
				return item.Err
			}
			*field = &text
		}
	}
	r.command.Accounts = append(r.command.Accounts, c)
	identities, err := item.OptionalItems("identities", r.req.Limits().Items)
	if err != nil {
		return err
	}
	for _, identity := range identities {
		add, err := r.readIdentity(identity, c)
		if err != nil {
			return err
		}
		r.command.Identities = append(r.command.Identities, add)
	}
	return nil
}

func (r *importReader) readIdentity(item rucio.Object, owner *command.UpdateAccount) (*command.AddIdentity, error) {
	fields := r.req.Keys().Open(item)
	fields.Check(r.refuseMisspeltKey(item, identityKeys))
	add := &command.AddIdentity{
		Account: owner.Name, Type: fields.RequiredString("type"), Identity: fields.RequiredString("identity"), Email: owner.GetEmail(),
	}
	if fields.Has("email") {
		add.Email = fields.RequiredString("email")
	}
	secret := fields.OptionalString("password")
	if fields.Err != nil {
		return nil, fields.Err
	}
	kind, err := account.ParseIdentityType(add.Type)
	if err != nil || kind != account.IdentityUserpass {
		return add, rucio.WithList(err, account.IdentityTypes())
	}
	return add, r.logins.SetPassword(add, secret)
}
