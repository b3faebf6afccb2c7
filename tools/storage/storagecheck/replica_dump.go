package storagecheck

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/dump"
)

const (
	// stateChanged is the pseudo-state of a replica that has changed since the storage was listed. The file may have been
	// written or deleted since then, so it counts neither as lost nor as dark (unknown to the catalogue).
	stateChanged = "?"
	// stateUpdated is the pseudo-state of an available replica that was updated after the storage was listed. The
	// stored file may be unchanged, because a rule that locks or releases a replica also updates it.
	stateUpdated = "~"
)

// dumpReader converts the lines of a replica dump to records: strings that a storage check sorts by path, to
// compare the catalogue with a listing of the storage.
type dumpReader struct {
	name string // the dump's name, for messages
	rse  string // the RSE being checked; the dump's lines for other RSEs are skipped
	from source
	// isFile is set if the dump comes from a file, and not from the live catalogue.
	isFile bool
	// cutoff is the time at which the storage's files were listed. The listing may be out of date for a replica
	// updated from then on, so its state is replaced by the marker stateChanged or stateUpdated. The zero time
	// disables the cutoff.
	cutoff time.Time
	// measures is set if the check also compares the sizes and checksums of files, and not only their paths.
	measures bool
	// pathless counts the available replicas without a path.
	pathless int64
}

// recordOf encodes a replica's path, state and DID as a record, the string that a storage check sorts by path. If
// the replica's path differs from its cleaned form, the record holds both.
func (r *dumpReader) recordOf(replica *dump.Replica) record {
	own := strings.TrimPrefix(replica.Path, "/")
	said := replicaRecord(r.from, cleanPath(own), replica.State, replica.Scope, replica.Name)
	if own != cleanPath(own) {
		said += record("\t" + own)
	}
	return said
}

// addReplica calls add with the records (strings sortable by path) that describe one replica to a storage check.
// The first has its size and checksum, and is omitted unless the check compares those. The second has its state.
func (r *dumpReader) addReplica(replica *dump.Replica, add func(record) error) error {
	if r.measures {
		if err := add(knownMeasure(replica.Bytes, replica.Checksum).toRecord(cleanPath(replica.Path), catalogued)); err != nil {
			return err
		}
	}
	return add(r.recordOf(replica))
}

// eachFilledLine visits the lines of a dump that have more than white space.
func eachFilledLine(name string, from io.Reader, visit func(line []byte) error) error {
	return dump.EachLine(name, from, func(_ int, line []byte) error {
		if len(bytes.TrimSpace(line)) == 0 {
			return nil
		}
		return visit(line)
	})
}

// readDump calls add with the records of a replica dump and returns the number of available replicas. doubtful is set
// if any of them was updated after the storage was listed.
func (r *dumpReader) readDump(from io.Reader, add func(record) error) (count int64, doubtful bool, err error) {
	limit := ""
	if !r.cutoff.IsZero() {
		limit = dump.FormatTime(r.cutoff)
	}
	found, other := false, "" // whether r.rse occurs, and the name of another RSE that does
	err = eachFilledLine(r.name, from, func(text []byte) error {
		replica, err := dump.ParseReplica(string(text))
		if err != nil {
			return err
		}
		if replica.RSE != r.rse {
			other = replica.RSE
			return nil
		}
		found = true
		if replica.State == "" { // old versions of Rucio dump no state, so assume that the replica is available
			replica.State = available
		}
		// Skip a replica without a path: it cannot be matched with a listed file.
		if replica.Path == "" {
			if replica.State == available {
				r.pathless++
			}
			return nil
		}
		if len(replica.State) != 1 || !command.IsReplicaState(uint32(replica.State[0])) {
			return fmt.Errorf("no state %q", replica.State)
		}
		if replica.State == available {
			count++
			switch {
			case limit == "" || replica.Updated < limit:
			case replica.Created >= limit:
				replica.State = stateChanged
			default:
				replica.State, doubtful = stateUpdated, true
			}
		}
		return r.addReplica(&replica, add)
	})
	switch {
	case err != nil:
	case !found && other != "":
		err = fmt.Errorf("%s has no replica at %s, but others, for example at %s: take a dump of %[2]s", r.name, r.rse, other)
	case count == 0 && r.pathless > 0 && r.isFile:
		err = fmt.Errorf("%s has no path for any of its %d replicas at %s, so all files would look dark: take the dump with dapple dump", r.name, r.pathless, r.rse)
	}
	return count, doubtful, err
}
