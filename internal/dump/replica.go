package dump

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// TimeLayout is the format of times in replica dumps, in UTC. Times in this format sort chronologically.
const TimeLayout = "2006-01-02 15:04:05"

// Replica is a line of a replica dump: nine columns separated by tabs, as
// rucio.common.dumper.data_models.Replica has them.
type Replica struct {
	RSE, Scope, Name string
	// Checksum is the Adler-32 of the file, "" if it is not known.
	Checksum string
	Bytes    uint64
	// Created and Updated are times in TimeLayout.
	Created string
	// Path is relative to the prefix of the RSE's protocols.
	Path    string
	Updated string
	// State is the letter of the replica's state; A is AVAILABLE. Old dumps have none.
	State string
}

// Append appends the line of the replica, with its line break.
func (r *Replica) Append(b []byte) []byte {
	for _, text := range [...]string{r.RSE, r.Scope, r.Name, r.Checksum} {
		b = append(append(b, text...), '\t')
	}
	b = append(strconv.AppendUint(b, r.Bytes, 10), '\t')
	for _, text := range [...]string{r.Created, r.Path, r.Updated} {
		b = append(append(b, text...), '\t')
	}
	return append(append(b, r.State...), '\n')
}

// FormatTime returns a time in TimeLayout.
func FormatTime(t time.Time) string { return t.UTC().Format(TimeLayout) }

const (
	columns = 9
	// oldColumns is the number of columns in older dumps, which have no state column.
	oldColumns = 8
)

// ParseReplica parses one line of a replica dump, without its line break. Like Rucio's auditor, it ignores any
// columns after the one with the replica's state.
func ParseReplica(line string) (r Replica, err error) {
	var column [columns]string
	count, rest, more := 0, line, true
	for more && count < columns {
		column[count], rest, more = strings.Cut(rest, "\t")
		count++
	}
	if more && len(column[8]) != 1 || count < oldColumns {
		return r, fmt.Errorf("not a line of a replica dump: it must have %d columns separated by tabs", columns)
	}
	r = Replica{
		RSE: column[0], Scope: column[1], Name: column[2], Checksum: column[3],
		Created: column[5], Path: column[6], Updated: column[7], State: strings.TrimSpace(column[8]),
	}
	if r.Bytes, err = strconv.ParseUint(column[4], 10, 64); err != nil {
		return r, fmt.Errorf("not a line of a replica dump: the size is %q", column[4])
	}
	return r, nil
}
