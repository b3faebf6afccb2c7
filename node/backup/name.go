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
}

const (
	clusterDigits = 8
	nameTime      = "20060102T150405Z"
)

var validName = regexp.MustCompile(`^dapple-([0-9a-f]{8})-([0-9]{8}T[0-9]{6}Z)-([0-9]+)\.backup$`)

// Name returns the file name of a backup: dapple-CLUSTER-TIME-INDEX.backup.
func Name(h *Header) string {
	return fmt.Sprintf("dapple-%s-%s-%d.backup", ClusterPart(h.Cluster), h.Time.UTC().Format(nameTime), h.Index)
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
			all = append(all, Named{Name: name, Cluster: match[1], Time: at, Index: index})
		}
	}
	slices.SortFunc(all, func(a, b Named) int { return cmp.Or(cmp.Compare(a.Index, b.Index), a.Time.Compare(b.Time)) })
	return all
}
