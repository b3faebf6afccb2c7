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
	// CreatedAfter and CreatedBefore are log times in microseconds. The range includes only its beginning.
	CreatedAfter, CreatedBefore *int64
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
	if matches && m.RSE != 0 {
		matches, err = m.isAtRSE()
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
		(m.MD5 == nil || m.file.HasMD5(m.MD5)) &&
		(m.SHA256 == nil || m.file.HasSHA256(m.SHA256))
}

func (m *fileMatcher) isAtRSE() (bool, error) {
	replicas, err := m.file.Replicas()
	for i := range replicas {
		if replicas[i].RSE == m.RSE {
			return replicas[i].State == command.StateAvailable, err
		}
	}
	return false, err
}
