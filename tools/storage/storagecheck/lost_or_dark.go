package storagecheck

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/command"
)

// source says where a record about a file's path comes from: the storage's listing, or a read of the catalogue.
type source byte

const (
	before source = 'b' // the catalogue before the storage was listed
	stored source = 's' // a record from the storage's listing
	after  source = 'a' // the catalogue after the storage was listed
	// both marks a record from a check that reads the catalogue only once, and not both before and after it lists the
	// storage. The record counts for both times.
	both source = 'c'

	foreign source = 'f' // a record from the catalogue about a replica or a trash entry of another RSE
	trashed source = 't' // a record from the catalogue about a trash entry whose file lies at its path

	possible source = 'p' // a record from the storage's listing about a path that an ambiguous row may mean

	listedMeasure source = 'l' // a record of a file's size and checksums according to the storage's listing
	catalogued    source = 'k' // a record of a file's size and checksums according to the catalogue
)

// available is the one-letter code of the replica state AVAILABLE, in which the storage must have the file.
const available = string(rune(command.StateAvailable))

// record encodes what the storage's listing or the catalogue says about one file path. It consists of the path, a
// zero byte, a byte that names that source, and then
//
//   - from the catalogue: the letter of the replica's state, the scope, the name, and the replica's own path, if it
//     is written differently
//   - from the storage: notDark, if the file cannot be dark, and after a tab the storage's own path, if
//     it is written differently
//   - about size and checksums: the parts of a measure
//
// No path contains a zero byte, so the records of a path follow each other when they are sorted.
type record string

const notDark = "n"

func storageRecord(path, own string, canBeDark bool) record {
	said := path + "\x00" + string(rune(stored))
	if !canBeDark {
		said += notDark
	}
	if own != path {
		said += "\t" + own
	}
	return record(said)
}

func replicaRecord(from source, path, state, scope, name string) record {
	return record(path + "\x00" + string(rune(from)) + state + "\t" + scope + "\t" + name)
}

// useRecord says that a path is in use, although the checked RSE may have no replica there.
func useRecord(by source, path string) record { return record(path + "\x00" + string(rune(by))) }

// entry combines what the storage's listing and the catalogue say about one path.
type entry struct {
	path    string
	stored  []string // the storage's own paths: an object store may have several that differ in slashes
	notDark bool
	foreign bool // another RSE has a replica or a trash entry at this path
	trashed bool // the file of a trash entry lies at this path
	// mayBeStored is set if an ambiguous row of the listing may mean this path.
	mayBeStored bool
	// before and after are the one-letter codes of the replica's state before and after the storage was listed, or
	// "" for no replica.
	before      string
	after       string
	scope, name string // the DID of the replica at this path
	own         string // path of the replica as the catalogue writes it

	// listed has the size and checksums from all rows of the path. Where rows contradict each other, rival has a second
	// value. Further values need no place, because one of two already differs from the catalogue's.
	listed, rival measure
	known         measure
}

// add merges a record into the entry. said is the part of the record after the path and the zero
// byte.
func (e *entry) add(said string) error {
	if said == "" {
		return fmt.Errorf("damaged record of %s", e.path)
	}
	from := source(said[0])
	switch from {
	case foreign:
		e.foreign = true
		return nil
	case trashed:
		e.trashed = true
		return nil
	case possible:
		e.mayBeStored = true
		return nil
	case listedMeasure:
		e.listed.merge(parseMeasure(said[1:]), &e.rival)
		return nil
	case catalogued:
		e.known = parseMeasure(said[1:])
		return nil
	case stored:
		flag, own, differs := strings.Cut(said[1:], "\t")
		if !differs {
			own = e.path
		}
		if !slices.Contains(e.stored, own) { // a listing may repeat itself
			e.stored = append(e.stored, own)
		}
		e.notDark = e.notDark || flag == notDark
		return nil
	}
	state, file, _ := strings.Cut(said[1:], "\t")
	e.scope, e.name, _ = strings.Cut(file, "\t")
	e.name, e.own, _ = strings.Cut(e.name, "\t")
	e.own = cmp.Or(e.own, e.path)
	if from != after {
		e.before = state
	}
	if from != before {
		e.after = state
	}
	return nil
}

// resolveUpdated decides whether an available replica whose catalogue record was updated after the storage was
// listed can still be compared with that listing. It cannot (stateChanged) if the change feed shows a change of its
// state, path or existence. Otherwise it counts as available.
func (e *entry) resolveUpdated(changed *changedFiles) {
	if e.after != stateUpdated {
		return
	}
	e.after = available
	if changed.has(e.scope, e.name) {
		e.after = stateChanged
	}
	e.before = e.after
}

// isLost reports whether the storage lacks the file, although its replica was available both before
// and after the listing. A replica that was added, deleted or declared bad in between does not
// count.
func (e *entry) isLost() bool {
	return len(e.stored) == 0 && !e.mayBeStored && e.before == available && e.after == available
}

// isUnregistered reports whether the storage has the file, although it had no replica before or after the
// listing.
func (e *entry) isUnregistered() bool {
	return len(e.stored) > 0 && e.before == "" && e.after == ""
}

// isDark reports whether an unregistered file is old enough to be reported, and does not belong to the trash.
func (e *entry) isDark() bool { return e.isUnregistered() && !e.notDark && !e.trashed }
