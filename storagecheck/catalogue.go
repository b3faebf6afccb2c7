package storagecheck

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/dump"
)

const (
	// unsettled stands for the state of a replica that has changed since the storage was listed. The file may have
	// been written or deleted since then, so it counts neither as lost nor as dark.
	unsettled = "?"
	// updated stands for that of an available replica that has been updated since then: perhaps only a rule has
	// locked or released it. See changedFiles.
	updated = "~"
)

// replicas reads a replica dump.
type replicas struct {
	name string // of the dump, for messages
	rse  string // whose lines count
	from source
	// isFile is set if the dump does not come from the catalogue itself.
	isFile bool
	// changed is the time from which on a change makes a replica unsettled; the zero time is never.
	changed time.Time
	// measures is set if the sizes and checksums are needed too.
	measures bool
	// pathless counts the available replicas without a path.
	pathless int64
}

// recordOf returns the record of a replica, with the replica's own spelling of the path if that is not the clean one.
func (r *replicas) recordOf(replica *dump.Replica) record {
	own := strings.TrimPrefix(replica.Path, "/")
	said := replicaRecord(r.from, cleanPath(own), replica.State, replica.Scope, replica.Name)
	if own != cleanPath(own) {
		said += record("\t" + own)
	}
	return said
}

// add passes on the records of a replica.
func (r *replicas) add(replica *dump.Replica, add func(record) error) error {
	if r.measures {
		if err := add(knownMeasure(replica.Bytes, replica.Checksum).record(cleanPath(replica.Path), catalogued)); err != nil {
			return err
		}
	}
	return add(r.recordOf(replica))
}

// read passes on the records of a dump, and returns how many replicas are available. doubtful is set if the state
// of one of them is updated.
func (r *replicas) read(from io.Reader, add func(record) error) (count int64, doubtful bool, err error) {
	limit := ""
	if !r.changed.IsZero() {
		limit = dump.FormatTime(r.changed)
	}
	found, other := false, "" // RSEs
	err = dump.EachLine(r.name, from, func(_ int, text []byte) error {
		replica, err := dump.ParseReplica(string(text))
		if err != nil {
			return err
		}
		if replica.RSE != r.rse {
			other = replica.RSE
			return nil
		}
		found = true
		if replica.State == "" { // dumps of old versions of Rucio
			replica.State = available
		}
		if replica.Path == "" { // it is unknown where that file would be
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
				replica.State = unsettled
			default:
				replica.State, doubtful = updated, true
			}
		}
		return r.add(&replica, add)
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
