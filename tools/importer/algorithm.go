package importer

import (
	"path/filepath"

	"github.com/dapple-catalogue/dapple/tools/listing"
)

// doubtAdler32 notes a checksum that must be of another algorithm with 8 digits. In a dump, it only causes a warning,
// because a catalogue has it, and every dump must be restorable.
func (r *importRun) doubtAdler32(i *item) {
	if i.file.Adler32 == "" || i.unsized != nil || len(i.replicas) == 0 || listing.CanBeAdler32(i.file.Adler32, i.file.Bytes) {
		return
	}

	// The server refuses a text that is no checksum at all.
	if adler32, _, _ := listing.ParseChecksum("", i.file.Adler32); adler32 == "" {
		return
	}

	const cause = "the checksum cannot be the Adler-32 of a file of that size: if it is a CRC-32, leave it out, or the file will count as damaged"
	if i.dumped || i.listsReplicas {
		r.addWarning(i, cause, i.formatDID())
	} else {
		i.doubts = append(i.doubts, cause)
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
