package rse

import (
	"encoding/binary"
	"fmt"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

// A marker is a file in an RSE's trash folder that identifies the storage. If a mover does not find the marker, the
// storage counts as away: its disk may be unmounted or replaced.

const (
	// AttributeMarker is the attribute with the id that the marker file of an RSE must have.
	AttributeMarker = rseattr.StorageMarker
	// AttributeAway is the attribute of an RSE whose storage seems unmounted or replaced, because the marker file
	// that identifies the storage was missing when a mover last looked.
	AttributeAway = rseattr.StorageAway

	// sightingLife is the time, in microseconds, for which a storage counts as mounted after a mover has seen its marker file.
	sightingLife = 3600 * 1_000_000
	// markerDigits is the length of a marker's id, which is hexadecimal.
	markerDigits   = 32
	sightingFormat = 1
	// maxMarkers is the maximum number of storage marker files that a mover may report as seen or missing in one
	// command.
	maxMarkers = 100
)

// Marker returns the id that the marker file of the RSE must have, or "" if the RSE has no marker.
func (r *RSE) Marker() string {
	id, _ := r.Attribute(AttributeMarker)
	return id
}

// IsAway reports whether the RSE's storage seems unmounted or replaced, because its marker file was missing when a
// mover last looked. Movers record that since feature level 11.
func (r *RSE) IsAway() bool {
	away, _ := r.Attribute(AttributeAway)
	return away == "true" && r.Marker() != ""
}

func sightingKey(rse uint32) []byte { return kv.SystemKey(fmt.Sprintf("marker/%d", rse)) }

// MarkerSeen returns the log time at which a mover last saw the marker file on an RSE's storage, or 0 for never.
func MarkerSeen(v kv.View, element *RSE) (int64, error) {
	b, found, err := v.Get(sightingKey(element.ID))
	if err != nil || !found {
		return 0, err
	}
	r := kv.NewRecordReader(b, sightingFormat)
	id, seen := r.Text(), r.Varint()
	if id != element.Marker() {
		seen = 0
	}
	return seen, kv.RecordError(r.Done(), "marker of", element.Name)
}

// IsPresent reports whether an RSE's storage counts as mounted, so that its replicas can be relied on when other
// copies of their files are permanently deleted. It does if the RSE has no marker file to identify its storage, or
// if a mover has seen that file within the last hour. Below feature level 11, movers report no marker files, and
// every storage counts as mounted.
func IsPresent(v kv.View, rse uint32, now int64) (bool, error) {
	element, err := SharedByID(v, rse)
	if err != nil || element.Marker() == "" {
		return err == nil, err
	}
	if reported, err := kv.Reached(v, kv.Level11); err != nil || !reported {
		return err == nil, err
	}
	seen, err := MarkerSeen(v, element)
	return !element.IsAway() && seen != 0 && seen <= now && now-seen <= sightingLife, err
}

// RecordMarkers records the storage markers that a mover reports as seen or missing. An RSE without a
// marker gets the reported one, unless another RSE has it. A report whose id differs from the recorded one
// is stale and is ignored.
func RecordMarkers(tx changes.Tx, at kv.Stamp, reports []*command.MarkerReport) error {
	if len(reports) > maxMarkers {
		return command.Errorf(command.CodeTooManyItems, "one request can report at most %d markers", maxMarkers)
	}
	for _, report := range reports {
		if !names.IsHex(report.Id, markerDigits) {
			return command.Errorf(command.CodeInvalidValue, "the id of a marker has %d hexadecimal digits, unlike '%.64s'", markerDigits, report.Id)
		}
		if err := AuthorizeMover(tx, at.Issuer, "report markers", report.Rse); err != nil {
			return err
		}
		r, err := Get(tx, report.Rse)
		if err != nil {
			return err
		}
		if r.Marker() == "" && !report.Missing {
			err = r.adoptMarker(tx, at, report.Id)
		}
		if err == nil && r.Marker() == report.Id {
			err = r.recordSighting(tx, at, report.Missing)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (r *RSE) adoptMarker(tx changes.Tx, at kv.Stamp, id string) error {
	all, err := kv.Collect(AllShared(tx))
	for _, other := range all {
		if other.Marker() == id {
			return nil
		}
	}
	if err != nil {
		return err
	}
	return r.storeAttribute(tx, at, AttributeMarker, id)
}

func (r *RSE) recordSighting(tx changes.Tx, at kv.Stamp, missing bool) error {
	if missing && !r.IsAway() {
		return r.storeAttribute(tx, at, AttributeAway, "true")
	}
	if missing {
		return nil
	}
	tx.Put(sightingKey(r.ID), binary.AppendVarint(kv.AppendString([]byte{sightingFormat}, r.Marker()), at.Time))
	if r.deleteAttribute(AttributeAway) {
		storeRSE(tx, at, r, changes.ChangedAttribute, AttributeAway, "")
	}
	return nil
}
