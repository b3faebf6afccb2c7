package rse

import (
	"encoding/binary"
	"fmt"
	"iter"
	"strconv"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// Distance is the distance from a source to a destination, in a unit that the operator chooses.
type Distance struct {
	Distance uint32
	// Created and Updated are log times in microseconds.
	Created, Updated int64
}

const distanceFormat = 1

// AppendDistance appends the record of a distance, which ParseDistance reads.
func AppendDistance(b []byte, d *Distance) []byte {
	b = binary.AppendUvarint(append(b, distanceFormat), uint64(d.Distance))
	return binary.AppendVarint(binary.AppendVarint(b, d.Created), d.Updated)
}

// ParseDistance decodes the record of a distance.
func ParseDistance(b []byte) (Distance, error) {
	r := kv.NewRecordReader(b, distanceFormat)
	d := Distance{Distance: r.Uint32(), Created: r.Varint(), Updated: r.Varint()}
	return d, r.Done()
}

func distanceKey(source, destination uint32) []byte {
	return kv.AppendID(kv.IDKey(kv.TableRSEDistance, source), destination)
}

// GetDistance returns the distance between two RSEs, or false if none is set.
func GetDistance(v kv.View, source, destination uint32) (Distance, bool, error) {
	b, found, err := v.Get(distanceKey(source, destination))
	if err != nil || !found {
		return Distance{}, false, err
	}
	d, err := ParseDistance(b)
	if err != nil {
		err = fmt.Errorf("distance from RSE %d to %d: %w", source, destination, err)
	}
	return d, err == nil, err
}

// DistanceBetween is a distance with the numbers of its RSEs.
type DistanceBetween struct {
	Source, Destination uint32
	Distance
}

// Distances returns the distances from an RSE, or from all if source is 0, by source and destination.
func Distances(v kv.View, source uint32) iter.Seq2[DistanceBetween, error] {
	low := []byte{kv.TableRSEDistance}
	if source != 0 {
		low = kv.IDKey(kv.TableRSEDistance, source)
	}
	return kv.Records(v, low, kv.PrefixEnd(low), func(key, value []byte) (d DistanceBetween, err error) {
		if len(key) != 9 {
			return d, kv.ErrKey
		}
		d.Source, d.Destination = binary.BigEndian.Uint32(key[1:]), binary.BigEndian.Uint32(key[5:])
		d.Distance, err = ParseDistance(value)
		return d, err
	})
}

// SetDistance executes command.SetDistance: it sets the distance between two RSEs in one or both directions.
func SetDistance(tx changes.Tx, at kv.Stamp, c *command.SetDistance) ([]byte, error) {
	action := account.ActionAddDistance
	if c.Update {
		action = account.ActionUpdateDistance
	}
	if err := account.Authorize(tx, at.Issuer, action); err != nil {
		return nil, err
	}
	ways, err := directionsBetween(tx, c.Source, c.Destination, c.Bidirectional)
	if err != nil {
		return nil, err
	}
	changed := make(map[[2]uint32]Distance, len(ways))
	for _, way := range ways {
		d, found, err := GetDistance(tx, way[0], way[1])
		switch {
		case err != nil:
			return nil, err
		case found && !c.Update:
			return nil, command.Errorf(command.CodeDistanceExists, "The distance from RSE '%s' to RSE '%s' is known already", c.Source, c.Destination)
		case !found && c.Update:
			continue
		case !found:
			d.Created = at.Time
		}
		d.Distance, d.Updated = c.Distance, at.Time
		changed[way] = d
	}
	for _, way := range ways {
		if d, found := changed[way]; found {
			tx.Put(distanceKey(way[0], way[1]), AppendDistance(nil, &d))
			emitDistanceChange(tx, at, c.Source, c.Destination, way != ways[0], strconv.FormatUint(uint64(d.Distance), 10))
		}
	}
	return nil, nil
}

// DeleteDistance executes command.DeleteDistance, in one or both directions.
func DeleteDistance(tx changes.Tx, at kv.Stamp, c *command.DeleteDistance) ([]byte, error) {
	if err := account.Authorize(tx, at.Issuer, account.ActionDeleteDistance); err != nil {
		return nil, err
	}
	ways, err := directionsBetween(tx, c.Source, c.Destination, c.Bidirectional)
	if err != nil {
		return nil, err
	}
	for _, way := range ways {
		tx.Delete(distanceKey(way[0], way[1]))
		emitDistanceChange(tx, at, c.Source, c.Destination, way != ways[0], "")
	}
	return nil, nil
}

// emitDistanceChange adds an event to the change feed that gives the new distance between two RSEs, or "" if the
// distance was deleted. If back is set, source and destination are swapped.
func emitDistanceChange(tx changes.Tx, at kv.Stamp, source, destination string, back bool, distance string) {
	if back {
		source, destination = destination, source
	}
	tx.Note(at, rseChange(source, changes.ChangedDistance, destination, distance))
}

// directionsBetween returns the numbers of source and destination and, if bidirectional is set, the opposite direction.
func directionsBetween(v kv.View, source, destination string, bidirectional bool) ([][2]uint32, error) {
	from, err := Get(v, source)
	if err != nil {
		return nil, err
	}
	to, err := Get(v, destination)
	if err != nil {
		return nil, err
	}
	ways := [][2]uint32{{from.ID, to.ID}}
	if bidirectional && from.ID != to.ID {
		ways = append(ways, [2]uint32{to.ID, from.ID})
	}
	return ways, nil
}

func deleteDistances(tx changes.Tx, rse uint32) error {
	next, err := kv.NextID(tx, kv.IDRSE)
	if err != nil {
		return err
	}
	for other := uint32(1); other < next; other++ {
		for _, key := range [...][]byte{distanceKey(rse, other), distanceKey(other, rse)} {
			_, found, err := tx.Get(key)
			if err != nil {
				return err
			}
			if found {
				tx.Delete(key)
			}
		}
	}
	return nil
}
