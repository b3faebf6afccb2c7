package rse

import (
	"math"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Add executes command.AddRSE: it creates an RSE.
func Add(tx changes.Tx, at kv.Stamp, c *command.AddRSE) ([]byte, error) {
	schema, err := names.SchemaOf(tx)
	if err != nil {
		return nil, err
	}
	if err := schema.CheckRSE(c.Name); err != nil {
		return nil, err
	}
	if len(c.Uuid) != 16 {
		return nil, command.Errorf(command.CodeInvalidObject, "the id of an RSE has 16 bytes, not %d", len(c.Uuid))
	}
	r := &RSE{
		Name: c.Name, UUID: [16]byte(c.Uuid), Created: at.Time, Updated: at.Time,
		Type: TypeDisk, Deterministic: true, AvailableRead: true, AvailableWrite: true, AvailableDelete: true,
	}
	if err := r.applySettings(c.Settings); err != nil {
		return nil, err
	}
	if err := account.Authorize(tx, at.Issuer, account.ActionAddRSE); err != nil {
		return nil, err
	}
	if err := requireRSENameFree(tx, c.Name); err != nil {
		return nil, err
	}
	if _, found, err := tx.Get(append([]byte{kv.TableRSEUUID}, c.Uuid...)); err != nil {
		return nil, err
	} else if found {
		return nil, command.Errorf(command.CodeRSEExists, "RSE with id '%x' already exists!", c.Uuid)
	}
	if c.Settings != nil && c.Settings.Lfn2PfnAlgorithm != nil {
		if err := checkPathAlgorithmKnown(tx, AttributePathAlgorithm, *c.Settings.Lfn2PfnAlgorithm); err != nil {
			return nil, err
		}
		r.setAttribute(AttributePathAlgorithm, *c.Settings.Lfn2PfnAlgorithm)
	}
	id, err := kv.NextID(tx, kv.IDRSE)
	if err != nil {
		return nil, err
	}
	r.ID = id
	kv.PutNextID(tx, kv.IDRSE, id+1)
	r.Revision = tx.Note(at, changes.Change{Kind: changes.RSEAdded, RSE: r.Name})
	putRSE(tx, r)
	return nil, nil
}

func requireRSENameFree(v kv.View, name string) error {
	_, found, err := v.Get(kv.TextKey(kv.TableRSEName, name))
	if err == nil && found {
		err = command.Errorf(command.CodeRSEExists, "RSE '%s' already exists!", name)
	}
	return err
}

// Update executes command.UpdateRSE: it changes the given properties of an RSE and its name.
func Update(tx changes.Tx, at kv.Stamp, c *command.UpdateRSE) ([]byte, error) {
	r, err := findRSEToChange(tx, at, c.Name, account.ActionUpdateRSE)
	if err != nil {
		return nil, err
	}
	back, err := r.changeSettings(tx, c.Settings)
	if err != nil {
		return nil, err
	}
	if c.NewName != "" && c.NewName != c.Name {
		schema, err := names.SchemaOf(tx)
		if err != nil {
			return nil, err
		}
		if err := schema.CheckRSE(c.NewName); err != nil {
			return nil, err
		}
		if err := requireRSENameFree(tx, c.NewName); err != nil {
			return nil, err
		}
		r.Name = c.NewName
		tx.Delete(kv.TextKey(kv.TableRSEName, c.Name))
		tx.Note(at, changes.Change{Kind: changes.RSEChanged, RSE: c.Name, Type: changes.ChangedName, Old: c.Name, New: c.NewName})
	}
	if back {
		tx.Note(at, changes.Change{Kind: changes.RSEBack, RSE: r.Name})
	}
	storeRSE(tx, at, r, changes.ChangedSettings, "", "")
	return nil, nil
}

// changeSettings sets the given properties, and reports whether the RSE has been reopened for reading or
// writing.
func (r *RSE) changeSettings(v kv.View, s *command.RSESettings) (back bool, err error) {
	deterministic, read, write := r.Deterministic, r.AvailableRead, r.AvailableWrite
	if err := r.applySettings(s); err != nil {
		return false, err
	}
	if r.Deterministic != deterministic {
		if err := checkEmpty(v, r); err != nil {
			return false, err
		}
	}
	return r.AvailableRead && !read || r.AvailableWrite && !write, nil
}

// checkEmpty refuses to change whether an RSE with files is deterministic, since feature level 8: the files would
// have other paths.
func checkEmpty(v kv.View, r *RSE) error {
	if refuses, err := kv.Reached(v, kv.Level8); err != nil || !refuses {
		return err
	}
	if err := checkNoTrash(v, r); err != nil {
		return err
	}
	held, err := GetCounters(v, r.ID)
	if err != nil || held.Total().Files == 0 {
		return err
	}
	return command.Errorf(command.CodeRSENotEmpty,
		"RSE '%s' holds %d files, whose paths depend on 'deterministic': delete their replicas first, or add another RSE", r.Name, held.Total().Files)
}

// Delete executes command.DeleteRSE: it deletes an RSE that holds no files. A new RSE may reuse its name, but never
// gets its internal number.
func Delete(tx changes.Tx, at kv.Stamp, c *command.DeleteRSE) ([]byte, error) {
	r, err := findRSEToChange(tx, at, c.Name, account.ActionDeleteRSE)
	if err != nil {
		return nil, err
	}
	held, err := GetCounters(tx, r.ID)
	if err != nil {
		return nil, err
	}
	if held.Total().Files != 0 {
		return nil, command.Errorf(command.CodeRSENotEmpty, "RSE '%s' is not empty", c.Name)
	}
	if err := checkNoTrash(tx, r); err != nil {
		return nil, err
	}
	if err := deleteDistances(tx, r.ID); err != nil {
		return nil, err
	}
	if err := deleteUsage(tx, r.ID); err != nil {
		return nil, err
	}
	if err := held.endHistory(tx, r.ID); err != nil {
		return nil, err
	}
	r.Deleted = at.Time
	tx.Delete(kv.TextKey(kv.TableRSEName, r.Name))
	tx.Delete(kv.IDKey(kv.TableRSECounter, r.ID))
	r.Updated, r.Revision = at.Time, tx.Note(at, changes.Change{Kind: changes.RSEDeleted, RSE: r.Name})
	putRSE(tx, r)
	return nil, nil
}

// maxRSEParts is the maximum number of attributes, of protocols and of limits of one RSE.
const maxRSEParts = 256

// findRSEToChange returns the RSE with a name if the issuer may perform the action on it.
func findRSEToChange(v kv.View, at kv.Stamp, name string, action account.Action) (*RSE, error) {
	r, err := Get(v, name)
	if err == nil {
		err = account.AuthorizeOn(v, at.Issuer, action, r, name)
	}
	return r, err
}

// rseChange returns the change feed's event for a change to an RSE. The parameter what names the aspect that has
// changed, such as the RSE's settings or a limit. value is the new value of key, as JSON.
func rseChange(rse, what, key, value string) changes.Change {
	return changes.Change{Kind: changes.RSEChanged, RSE: rse, Type: what, Key: key, Value: value}
}

func storeRSE(tx changes.Tx, at kv.Stamp, r *RSE, what, key, value string) {
	r.Updated, r.Revision = at.Time, tx.Note(at, rseChange(r.Name, what, key, value))
	putRSE(tx, r)
}

// applySettings checks and sets the given properties. Those of the location, such as the city, are also stored as attributes.
func (r *RSE) applySettings(s *command.RSESettings) error {
	if s == nil {
		return nil
	}
	setFlags(r, s)
	if s.RseType != nil {
		if *s.RseType != TypeDisk && *s.RseType != TypeTape {
			return command.Errorf(command.CodeInvalidObject, "Invalid rse_type: %.64s", *s.RseType)
		}
		r.Type = *s.RseType
	}
	if s.QosClass != nil {
		if err := names.ValidateText("qos_class", *s.QosClass); err != nil {
			return err
		}
		r.QoSClass = *s.QosClass
	}
	for _, place := range [...]struct {
		key     string
		value   *string
		longest int
	}{
		{"city", s.City, names.MaxText},
		{"region_code", s.RegionCode, 2},
		{"country_name", s.CountryName, names.MaxText},
		{"continent", s.Continent, 2},
		{"time_zone", s.TimeZone, names.MaxText},
		{"ISP", s.Isp, names.MaxText},
		{"ASN", s.Asn, names.MaxText},
	} {
		if place.value == nil {
			continue
		}
		if len(*place.value) > place.longest {
			return command.Errorf(command.CodeInvalidObject, "'%s' is longer than %d characters", place.key, place.longest)
		}
		if err := names.ValidateText(place.key, *place.value); err != nil {
			return err
		}
		r.setLocation(place.key, *place.value)
	}
	return r.setCoordinates(s)
}

func setFlags(r *RSE, s *command.RSESettings) {
	for _, f := range [...]struct{ field, value *bool }{
		{&r.Deterministic, s.Deterministic},
		{&r.Volatile, s.Volatile},
		{&r.Staging, s.StagingArea},
		{&r.AvailableRead, s.AvailabilityRead},
		{&r.AvailableWrite, s.AvailabilityWrite},
		{&r.AvailableDelete, s.AvailabilityDelete},
	} {
		if f.value != nil {
			*f.field = *f.value
		}
	}
}

func (r *RSE) setLocation(key, value string) {
	*r.locationField(key) = value
	if value == "" {
		r.deleteAttribute(key)
		return
	}
	r.setAttribute(key, names.NormalizeAttribute(value))
}

func (r *RSE) setCoordinates(s *command.RSESettings) error {
	for _, c := range [...]struct {
		field **float64
		value *float64
		clear bool
		name  string
		limit float64
	}{
		{&r.Longitude, s.Longitude, s.ClearLongitude, "longitude", 180},
		{&r.Latitude, s.Latitude, s.ClearLatitude, "latitude", 90},
	} {
		if c.clear {
			*c.field = nil
		}
		if c.value == nil {
			continue
		}
		if math.IsNaN(*c.value) || math.Abs(*c.value) > c.limit {
			return command.Errorf(command.CodeInvalidObject, "'%s' is not between -%g and %g", c.name, c.limit, c.limit)
		}
		degrees := *c.value
		*c.field = &degrees
	}
	return nil
}
