package importer

import (
	"fmt"
	"path/filepath"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// checkAlgorithm refuses a checksum that is said to be only of an algorithm that the catalogue does not keep, and
// reports whether it is called a SHA-256. renamed is the entry of Config.Columns for its column, or nil.
func checkAlgorithm(sum listing.LabelledChecksum, renamed *renaming) (calledSHA256 bool, err error) {
	if renamed != nil {
		sum.Meaning = renamed.meaning
	}

	switch other, isKnown := sum.OtherAlgorithm(); {
	case other == "":
		return sum.IsCalledSHA256(), nil
	case isKnown:
		return false, fmt.Errorf("the checksum is a %s, which the catalogue does not keep: leave it out with %s", other, columnFlag(sum.Title, ""))
	default:
		return false, fmt.Errorf("the type of the checksum is %.100q, and the catalogue keeps only adler32, md5 and sha256: leave it out with %s, or name its algorithm, as in %s",
			other, columnFlag(sum.Title, ""), columnFlag(sum.Title, listing.KindMD5))
	}
}

// warnOfUnnamedSHA256 warns once per list if only the number of digits shows that its checksums are SHA-256s.
func (r *importRun) warnOfUnnamedSHA256(i *item) {
	list := r.sources[i.source].Name
	if i.file.SHA256 != "" && !i.calledSHA256 && !listing.NamesSHA256(filepath.Base(list)) {
		r.addWarning(i, list+" does not name its algorithm, so its checksums of 64 digits are stored as SHA-256: "+
			"if they are of another algorithm, such as BLAKE2 or SHA-3, the files will count as damaged", "")
	}
}
