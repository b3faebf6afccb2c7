package backup

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"time"
)

// Named holds the fields that are encoded in the name of a backup.
type Named struct {
	Name string
	// Cluster is the beginning of the cluster's id.
	Cluster string
	Time    time.Time
	Index   uint64
	// Kind is empty in the names that releases up to 0.12.0 gave to backups of both kinds.
	Kind Kind
}

// Kind says who has made a backup.
type Kind string

// Both kinds have a suffix in their names, because the schedule of 0.12.0 removes the backups that have none.
const (
	// Scheduled is the kind of the backups that the leader makes, and removes when they are old.
	Scheduled Kind = "scheduled"
	// Manual is the kind of the backups that a client has requested.
	Manual Kind = "manual"
)

const (
	clusterDigits = 8
	nameTime      = "20060102T150405Z"
)

var validName = regexp.MustCompile(`^dapple-([0-9a-f]{8})-([0-9]{8}T[0-9]{6}Z)-([0-9]+)(?:-(scheduled|manual))?\.backup$`)

// Name returns the file name of a backup: dapple-CLUSTER-TIME-INDEX-KIND.backup.
func Name(h *Header, kind Kind) string {
	return fmt.Sprintf("dapple-%s-%s-%d-%s.backup", ClusterPart(h.Cluster), h.Time.UTC().Format(nameTime), h.Index, kind)
}

// IsScheduled reports whether a file name is that of a scheduled backup.
func IsScheduled(name string) bool {
	match := validName.FindStringSubmatch(name)
	return match != nil && Kind(match[4]) == Scheduled
}

// ClusterPart returns the prefix of a cluster's id that appears in file names.
func ClusterPart(id string) string { return id[:min(len(id), clusterDigits)] }

// Clusters returns the id prefixes of all clusters that have a backup among the file names.
func Clusters(names []string) (all []string) {
	for _, name := range names {
		if match := validName.FindStringSubmatch(name); match != nil {
			all = append(all, match[1])
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// Of returns a cluster's backups among the file names, the oldest first. They are ordered by log index, so a
// clock that was set back does not matter. Other files are ignored.
func Of(cluster string, names []string) (all []Named) {
	for _, name := range names {
		match := validName.FindStringSubmatch(name)
		if match == nil || match[1] != ClusterPart(cluster) {
			continue
		}
		at, errTime := time.Parse(nameTime, match[2])
		index, errIndex := strconv.ParseUint(match[3], 10, 64)
		if errTime == nil && errIndex == nil {
			all = append(all, Named{Name: name, Cluster: match[1], Time: at, Index: index, Kind: Kind(match[4])})
		}
	}
	slices.SortFunc(all, func(a, b Named) int { return cmp.Or(cmp.Compare(a.Index, b.Index), a.Time.Compare(b.Time)) })
	return all
}
