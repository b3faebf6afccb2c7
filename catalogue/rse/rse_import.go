package rse

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Import creates the RSE that an import document names, or updates the fields that the document sets. It
// continues after a validation error and collects all of them in mistakes. If there is any, the caller
// must roll back the whole import.
func Import(tx changes.Tx, at kv.Stamp, c *command.ImportedRSE, mistakes *command.Mistakes) error {
	r, found, err := findRSE(tx, c.Name)
	if err != nil {
		return err
	}
	if !found {
		if _, err := Add(tx, at, &command.AddRSE{Name: c.Name, Uuid: c.Uuid, Settings: c.Settings}); err != nil {
			return mistakes.Add(err, "rses", c.Name)
		}
		if r, err = Get(tx, c.Name); err != nil {
			return err
		}
	}
	before := *r
	before.Attributes = slices.Clone(r.Attributes)
	i := &rseImport{tx, at, r, &before, mistakes}
	for _, part := range [...]func(*command.ImportedRSE) error{i.setSettings, i.setProtocols, i.setAttributes, i.setLimits} {
		if err := part(c); err != nil {
			return err
		}
	}
	if r.Revision != before.Revision {
		putRSE(tx, r)
	}
	return nil
}

// rseImport changes an RSE in memory, and emits an event for each change.
type rseImport struct {
	tx  changes.Tx
	at  kv.Stamp
	rse *RSE
	// before is the RSE as it was before the import. Permission checks use its attributes, so that the imported
	// document cannot grant the importing account rights by setting attributes.
	before   *RSE
	mistakes *command.Mistakes
}

// collectMistake records a validation or permission error in i.mistakes and returns nil, so that the import can
// continue and report all of them. place locates the faulty field within the RSE's entry in the imported document.
// Any other error is returned.
func (i *rseImport) collectMistake(err error, place string) error {
	return i.mistakes.Add(err, "rses", i.rse.Name+place)
}

// authorizeAndEmit checks that the importing account may make a change to the RSE, and adds the change to the
// change feed. what and key identify the changed item, such as an attribute. old is its previous value, or "" if
// the item is new, and value is its new value as JSON.
func (i *rseImport) authorizeAndEmit(action account.Action, what, key, old, value string) error {
	if err := account.AuthorizeOn(i.tx, i.at.Issuer, action, i.before, i.rse.Name); err != nil {
		return err
	}
	change := rseChange(i.rse.Name, what, key, value)
	change.Old = old
	i.rse.Updated, i.rse.Revision = i.at.Time, i.tx.Note(i.at, change)
	return nil
}

// importedSettings are the RSE properties that an import document may set. Their changes appear in the change feed
// in this order.
var importedSettings = [...]string{
	"rse_type", "deterministic", "volatile", "staging_area", "availability_read", "availability_write", "availability_delete",
	"city", "region_code", "country_name", "continent", "time_zone", "ISP", "ASN", "qos_class", "longitude", "latitude",
}

func (i *rseImport) setSettings(c *command.ImportedRSE) error {
	var before [len(importedSettings)]string
	for n, key := range importedSettings {
		before[n], _ = propertyValue(i.rse, key)
	}
	back, err := i.rse.changeSettings(i.tx, c.Settings)
	if err != nil {
		return i.collectMistake(err, "")
	}
	if back {
		i.tx.Note(i.at, changes.Change{Kind: changes.RSEBack, RSE: i.rse.Name})
	}
	for n, key := range importedSettings {
		if now, _ := propertyValue(i.rse, key); now != before[n] {
			if err := i.authorizeAndEmit(account.ActionUpdateRSE, changes.ChangedSettings, key, before[n], kv.JSONText(now)); err != nil {
				return i.collectMistake(err, "."+key)
			}
		}
	}
	return nil
}

func (i *rseImport) setProtocols(c *command.ImportedRSE) error {
	for n, given := range c.Protocols {
		if err := i.collectMistake(i.setProtocol(given), fmt.Sprintf(".protocols[%d]", n)); err != nil {
			return err
		}
	}
	return nil
}

func (i *rseImport) setProtocol(given *command.ProtocolSettings) error {
	key := Protocol{Scheme: given.GetScheme(), Hostname: cmp.Or(given.GetHostname(), defaultHostname), Port: int(given.GetPort())}
	stored, err := i.rse.storedHostname(i.tx, key)
	if err != nil {
		return err
	}

	key.Hostname = stored
	at, found := slices.BinarySearchFunc(i.rse.Protocols, key, compareProtocols)
	if given.GetHostname() == "" {
		if hostless, there, err := i.rse.findHostless(i.tx, key); err != nil {
			return err
		} else if there {
			at, found = hostless, true
		}
	}
	if !found {
		if given.GetImpl() == "" {
			return command.Errorf(command.CodeInvalidObject, "a new protocol needs 'impl'")
		}
		p, err := i.rse.addProtocol(i.tx, given)
		if err != nil {
			return err
		}
		return i.authorizeAndEmit(account.ActionAddProtocol, changes.ChangedProtocol, p.Scheme, "", "")
	}
	before := i.rse.Protocols[at]
	if err := i.rse.changeProtocol(i.tx, at, given); err != nil || i.rse.Protocols[at] == before {
		return err
	}
	return i.authorizeAndEmit(account.ActionUpdateProtocols, changes.ChangedProtocol, key.Scheme, "", "")
}

func (i *rseImport) setAttributes(c *command.ImportedRSE) error {
	for _, key := range slices.Sorted(maps.Keys(c.Attributes)) {
		if err := i.collectMistake(i.setAttribute(key, c.Attributes[key]), ".attributes."+key); err != nil {
			return err
		}
	}
	return nil
}

func (i *rseImport) setAttribute(key, value string) error {
	if err := validateAttribute(i.tx, key, value); err != nil || i.rse.hasEffectiveValue(key, names.NormalizeAttribute(value)) {
		return err
	}
	before, _ := i.rse.Attribute(key)
	value, err := i.rse.changeAttribute(i.tx, key, value)
	if err != nil {
		return err
	}
	return i.authorizeAndEmit(account.ActionAddRSEAttribute, changes.ChangedAttribute, key, before, kv.JSONText(value))
}

// hasEffectiveValue reports whether an attribute already has a value, explicitly or by default. Exported documents
// include the defaults of the path algorithm and of verify_checksum.
func (r *RSE) hasEffectiveValue(key, value string) bool {
	if held, found := r.Attribute(key); found {
		return held == value
	}
	return key == AttributePathAlgorithm && value == r.PathAlgorithm() || key == AttributeVerifyChecksum && value == "true"
}

func (i *rseImport) setLimits(c *command.ImportedRSE) error {
	if len(c.Limits) == 0 {
		return nil
	}
	held, err := ListLimits(i.tx, i.rse.ID)
	if err != nil {
		return err
	}
	for _, given := range c.Limits {
		if slices.Contains(held, Limit{given.Name, given.Value}) {
			continue
		}
		_, err := SetLimit(i.tx, i.at, &command.SetRSELimit{Rse: i.rse.Name, Name: given.Name, Value: given.Value})
		if err := i.collectMistake(err, "."+given.Name); err != nil {
			return err
		}
	}
	return nil
}

// ImportDistance creates or updates a distance from an import document, in one direction.
func ImportDistance(tx changes.Tx, at kv.Stamp, c *command.SetDistance) error {
	from, err := idOf(tx, c.Source)
	if err != nil {
		return err
	}
	to, err := idOf(tx, c.Destination)
	if err != nil {
		return err
	}
	d, found, err := GetDistance(tx, from, to)
	if err != nil || found && d.Distance == c.Distance {
		return err
	}
	action, old := account.ActionUpdateDistance, strconv.FormatUint(uint64(d.Distance), 10)
	if !found {
		action, old, d.Created = account.ActionAddDistance, "", at.Time
	}
	if err := account.Authorize(tx, at.Issuer, action); err != nil {
		return err
	}
	d.Distance, d.Updated = c.Distance, at.Time
	tx.Put(distanceKey(from, to), AppendDistance(nil, &d))
	change := rseChange(c.Source, changes.ChangedDistance, c.Destination, strconv.FormatUint(uint64(c.Distance), 10))
	change.Old = old
	tx.Note(at, change)
	return nil
}

// idOf returns the number of the RSE with a name, or CodeRSENotFound.
func idOf(v kv.View, name string) (uint32, error) {
	id, found, err := findID(v, name)
	if err == nil && !found {
		err = errNotFound(name)
	}
	return id, err
}
