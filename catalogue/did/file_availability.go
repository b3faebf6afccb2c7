package did

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

// HasGoodCopy reports whether a file has a replica that a trusted account has confirmed, and that is available
// or only temporarily unavailable.
func (d *DID) HasGoodCopy() bool {
	return slices.ContainsFunc(d.Replicas, func(r Replica) bool { return r.IsPresent() && r.Claimant == 0 })
}

// Withdrawn is the availability that the API shows for a file whose content is being replaced. Such a file stays in
// its datasets, but rules ignore it.
const Withdrawn = "WITHDRAWN"

// Availability returns the DID's availability as the API shows it. It is LOST for a file without a good copy.
func (d *DID) Availability() string {
	switch {
	case d.Lost || d.BadSince != 0:
		return "LOST"
	case d.Withdrawn:
		return Withdrawn
	}
	return "AVAILABLE"
}

// IsBeyondRules reports whether rules ignore a file, because it is lost or its content is being replaced.
func (d *DID) IsBeyondRules() bool { return d.Lost || d.Withdrawn }

// SetBadSince records the log time at which a file lost its last good copy, or 0 if it has one again. The caller stores d.
func SetBadSince(tx kv.Writer, ref kv.Ref, d *DID, at int64) {
	if d.BadSince != 0 {
		tx.Delete(BadSinceKey(d.BadSince, ref))
	}
	if d.BadSince = at; at != 0 {
		tx.Put(BadSinceKey(at, ref), nil)
	}
}

// BadSinceKey returns the entry of a file in the index of files without any good copy.
func BadSinceKey(at int64, ref kv.Ref) []byte {
	return kv.AppendRef(kv.TimeKey(kv.TableBadSince, at), ref)
}

// maxExaminedArchives limits the search for a readable archive file, such as a zip, that contains a given file. It
// is the maximum number of archives that are examined per file.
const maxExaminedArchives = 100

// InGoodArchive reports whether a file can be read from an archive file, such as a zip, that contains it. After
// examining maxExaminedArchives archives, it stops and assumes true.
func InGoodArchive(v kv.View, ref kv.Ref, d *DID) (bool, error) {
	if !d.Constituent {
		return false, nil
	}
	good, looked := false, 0
	err := ScanArchiveRefs(v, ref, func(archive kv.Ref) (bool, error) {
		a, err := MustLoad(v, archive)
		if err != nil {
			return false, err
		}
		looked++
		good = a.HasGoodCopy() || looked == maxExaminedArchives
		return !good, nil
	})
	return good, err
}
