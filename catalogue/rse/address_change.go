package rse

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

const relocationFormat = 1

func relocationKey(rse uint32) []byte { return kv.SystemKey(fmt.Sprintf("relocation/%d", rse)) }

// noteRelocation records the current catalogue revision if the running command has removed or changed the address
// of one of the RSE's protocols. before lists the previous protocols. It does nothing below feature level 11.
func (r *RSE) noteRelocation(tx kv.Writer, at kv.Stamp, before ...Protocol) error {
	isGone := func(old Protocol) bool {
		return !slices.ContainsFunc(r.Protocols, func(p Protocol) bool { return p.PFN("") == old.PFN("") })
	}
	reached, err := kv.Reached(tx, kv.Level11)
	if reached && slices.ContainsFunc(before, isGone) {
		tx.Put(relocationKey(r.ID), binary.AppendUvarint([]byte{relocationFormat}, at.Revision))
	}
	return err
}

// IsRelocatedSince reports whether the address of one of an RSE's protocols was removed or changed after a
// catalogue revision. A mover that leased a copy job before that change may have written to the old address.
func IsRelocatedSince(v kv.View, element *RSE, revision uint64) (bool, error) {
	b, found, err := v.Get(relocationKey(element.ID))
	if err != nil || !found {
		return false, err
	}
	r := kv.NewRecordReader(b, relocationFormat)
	return r.Uvarint() > revision, kv.RecordError(r.Done(), "relocation of", element.Name)
}
