package rse

import (
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

// AttributeKeepLastCopies is the attribute by which an RSE gets another Protection than the default.
const AttributeKeepLastCopies = rseattr.KeepLastCopies

// Protection says when movers may destroy the last copy of a file at an RSE. A higher value protects more.
type Protection int

const (
	// Unprotected is for scratch space and caches. Only the last copy of a file that is still wanted stays.
	Unprotected Protection = iota
	// UntilDeleted keeps a last copy until an account empties it from the trash, or its deliberate deletion expires.
	UntilDeleted
	// UntilEmptied keeps a last copy until an account empties it from the trash.
	UntilEmptied
)

// ProtectionAt returns the protection that the RSE has at a feature level. It is computed only here, and never stored.
func (r *RSE) ProtectionAt(level uint64) Protection {
	value, _ := r.Attribute(AttributeKeepLastCopies)

	switch {
	case value == "true" && level >= kv.Level14:
		return UntilEmptied
	case value == "false" || r.Volatile || level < kv.Level20:
		return Unprotected
	default:
		return UntilDeleted
	}
}

// Protection returns the protection that the RSE has now.
func (r *RSE) Protection(v kv.View) (Protection, error) {
	level, err := kv.FeatureLevel(v)
	return r.ProtectionAt(level), err
}

// KeepsLastCopies reports whether the RSE has any protection.
func (r *RSE) KeepsLastCopies(v kv.View) (bool, error) {
	protection, err := r.Protection(v)
	return protection != Unprotected, err
}

// EvictsNoLastCopies reports whether a lack of space at the RSE evicts only the replicas whose other copy it can rely
// on. It returns false below feature level 15.
func (r *RSE) EvictsNoLastCopies(v kv.View) (bool, error) {
	level, err := kv.FeatureLevel(v)
	return level >= kv.Level15 && r.ProtectionAt(level) != Unprotected, err
}

// ReliesOn reports whether a copy at the RSE with the given id may take the place of a copy at r. That RSE must protect
// its last copies at least as well as r, so that no file loses protection when the copy at r is purged. A catalogued
// folder that allows no deletions always does. Apply uses ReliesOn since feature level 15.
func (r *RSE) ReliesOn(v kv.View, id uint32) (bool, error) {
	other, err := SharedByID(v, id)
	if err != nil {
		return false, err
	}
	level, err := kv.FeatureLevel(v)
	if err != nil {
		return false, err
	}

	if other.Volatile && level >= kv.Level20 {
		return false, nil
	}
	if inPlace, _ := other.Attribute(rseattr.InPlace); inPlace == "true" && !other.AvailableDelete {
		return true, nil
	}
	return other.ProtectionAt(level) >= max(r.ProtectionAt(level), UntilDeleted), nil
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
