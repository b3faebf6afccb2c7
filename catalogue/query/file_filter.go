package query

import (
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// FileFilter selects the files that meet all of its conditions. A field with the zero value sets no condition.
type FileFilter struct {
	// FewerCopiesThan selects the files with fewer good copies than this.
	FewerCopiesThan int
	// RSE is the number of an RSE at which a file must have an available replica.
	RSE uint32
	// NotRSE is the number of an RSE at which a file must have no available replica.
	NotRSE uint32
	// CreatedAfter and CreatedBefore are log times in microseconds. The range includes only its beginning.
	CreatedAfter, CreatedBefore *int64
	// UpdatedAfter selects the files whose own record has changed at this log time or later. Replicas do not count.
	UpdatedAfter *int64
	// MD5 and SHA256 are checksums in binary form.
	MD5, SHA256 []byte
}

// fileMatcher applies a FileFilter to the DIDs of a scope, which it must get in ascending order of name.
type fileMatcher struct {
	*FileFilter
	copies *did.CopyCounter
	// file is the file that matches has examined last.
	file did.FileSummary
}

// matches reports whether a DID is a file that passes the filter. It tests the cheapest conditions first, and
// decodes the replicas only if a condition needs them.
func (m *fileMatcher) matches(name, record []byte) (matches bool, err error) {
	if t := did.TypeOf(record); t == command.TypeDataset || t == command.TypeContainer {
		return false, nil
	}
	err = m.file.Parse(record)
	matches = err == nil && m.matchesSummary()
	if matches && (m.RSE != 0 || m.NotRSE != 0) {
		matches, err = m.matchesRSEs()
	}
	if matches && err == nil && m.FewerCopiesThan > 0 {
		// An error of the view, such as its time limit, must reach the client unchanged.
		return m.copies.HasFewer(m.FewerCopiesThan, name, &m.file)
	}
	if err != nil {
		return false, kv.RecordError(err, "DID", string(name))
	}
	return matches, nil
}

func (m *fileMatcher) matchesSummary() bool {
	return (m.CreatedAfter == nil || m.file.Created >= *m.CreatedAfter) &&
		(m.CreatedBefore == nil || m.file.Created < *m.CreatedBefore) &&
		(m.UpdatedAfter == nil || m.file.Updated >= *m.UpdatedAfter) &&
		(m.MD5 == nil || m.file.HasMD5(m.MD5)) &&
		(m.SHA256 == nil || m.file.HasSHA256(m.SHA256))
}

func (m *fileMatcher) matchesRSEs() (bool, error) {
	replicas, err := m.file.Replicas()
	return (m.RSE == 0 || isAvailableAt(replicas, m.RSE)) && (m.NotRSE == 0 || !isAvailableAt(replicas, m.NotRSE)), err
}

func isAvailableAt(replicas []did.Replica, rse uint32) bool {
	for i := range replicas {
		if replicas[i].RSE == rse {
			return replicas[i].State == command.StateAvailable
		}
	}
	return false
}
