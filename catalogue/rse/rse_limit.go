package rse

import (
	"encoding/binary"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

// Limit is a named limit of an RSE. The catalogue interprets LimitMinFree and LimitTotal.
type Limit struct {
	Name  string
	Value int64
}

func limitKey(rse uint32, name string) []byte {
	return append(kv.IDKey(kv.TableRSELimit, rse), name...)
}

// ListLimits returns the limits of an RSE in ascending order of name.
func ListLimits(v kv.View, rse uint32) ([]Limit, error) {
	low := limitKey(rse, "")
	return kv.List(v, low, func(key, value []byte) (Limit, error) {
		r := kv.NewRecordReader(value, LimitFormat)
		l := Limit{string(key[len(low):]), r.Varint()}
		return l, kv.RecordError(r.Done(), "limit", l.Name)
	})
}

// getLimit returns a limit of an RSE, or 0 if there is none.
func getLimit(v kv.View, rse uint32, name string) (int64, error) {
	value, _, err := FindLimit(v, rse, name)
	return value, err
}

// FindLimit returns a limit of an RSE, or false if there is none.
func FindLimit(v kv.View, rse uint32, name string) (value int64, found bool, err error) {
	b, found, err := v.Get(limitKey(rse, name))
	if err != nil || !found {
		return 0, false, err
	}
	r := kv.NewRecordReader(b, LimitFormat)
	value = r.Varint()
	return value, true, kv.RecordError(r.Done(), "limit", name)
}

// LimitFormat is the format number of records of limits.
const LimitFormat = 1

// SetLimit executes command.SetRSELimit: it sets a limit of an RSE.
func SetLimit(tx changes.Tx, at kv.Stamp, c *command.SetRSELimit) ([]byte, error) {
	if c.Name == "" {
		return nil, command.Errorf(command.CodeInvalidObject, "a limit needs a name")
	}
	if err := names.ValidateText("name", c.Name); err != nil {
		return nil, err
	}
	r, err := findRSEToChange(tx, at, c.Rse, account.ActionSetRSELimit)
	if err != nil {
		return nil, err
	}
	limits, err := ListLimits(tx, r.ID)
	if err != nil {
		return nil, err
	}
	key := limitKey(r.ID, c.Name)
	if _, found, err := tx.Get(key); err != nil {
		return nil, err
	} else if !found && len(limits) >= maxRSEParts {
		return nil, command.Errorf(command.CodeTooManyItems, "RSE '%s' has %d limits already", c.Rse, maxRSEParts)
	}
	tx.Put(key, binary.AppendVarint([]byte{LimitFormat}, c.Value))
	tx.Note(at, rseChange(r.Name, changes.ChangedLimit, c.Name, strconv.FormatInt(c.Value, 10)))
	return nil, nil
}

// DeleteLimit executes command.DeleteRSELimit: it deletes a limit of an RSE, if there is one.
func DeleteLimit(tx changes.Tx, at kv.Stamp, c *command.DeleteRSELimit) ([]byte, error) {
	schema, err := names.SchemaOf(tx)
	if err != nil {
		return nil, err
	}
	if schema.Enforced() && !names.ValidName(c.Name, names.MaxText) {
		return nil, command.Errorf(command.CodeInvalidObject, "'%.64s' is no name of a limit", c.Name)
	}
	r, err := findRSEToChange(tx, at, c.Rse, account.ActionSetRSELimit)
	if err != nil {
		return nil, err
	}
	tx.Delete(limitKey(r.ID, c.Name))
	tx.Note(at, rseChange(r.Name, changes.ChangedLimit, c.Name, ""))
	return nil, nil
}
