package rse

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

// AttributeKeepLastCopies is the attribute of an RSE at which movers destroy a stored file only if an account has
// emptied it from the trash, or if another copy has been read and found right.
const AttributeKeepLastCopies = rseattr.KeepLastCopies

// KeepsLastCopies reports whether the RSE has keep_last_copies=true. It returns false below feature level 14.
func (r *RSE) KeepsLastCopies(v kv.View) (bool, error) {
	if value, _ := r.Attribute(AttributeKeepLastCopies); value != "true" {
		return false, nil
	}
	return kv.Reached(v, kv.Level14)
}

// ProtectsLastCopies reports whether only a person can destroy a last copy at an RSE: it keeps last copies, or is a
// catalogued folder that allows no deletions. Apply uses it since feature level 15.
func ProtectsLastCopies(v kv.View, id uint32) (bool, error) {
	r, err := SharedByID(v, id)
	if err != nil {
		return false, err
	}
	if inPlace, _ := r.Attribute(rseattr.InPlace); inPlace == "true" && !r.AvailableDelete {
		return true, nil
	}
	return r.KeepsLastCopies(v)
}

// EvictsNoLastCopies reports whether a lack of space at the RSE evicts only the replicas that have a copy at an RSE
// that protects last copies. It returns false below feature level 15.
func (r *RSE) EvictsNoLastCopies(v kv.View) (bool, error) {
	if value, _ := r.Attribute(AttributeKeepLastCopies); value != "true" {
		return false, nil
	}
	return kv.Reached(v, kv.Level15)
}

// checkKeepLastCopies refuses a value for keep_last_copies that looks like a protection and gives none, such as
// "yes". Below feature level 14, it accepts any value.
func checkKeepLastCopies(v kv.View, key, value string) error {
	if key != AttributeKeepLastCopies || value == "true" || value == "false" {
		return nil
	}
	refuses, err := kv.Reached(v, kv.Level14)
	if err != nil {
		return err
	}
	if !refuses {
		return nil
	}
	return command.Errorf(command.CodeInvalidValue, "%s is '%.64s', and must be true or false", key, value)
}
