package importer

import "github.com/dapple-catalogue/dapple/tools/listing"

// warnOfAdler32 warns if a checksum must be of another algorithm with 8 digits.
func (r *importRun) warnOfAdler32(i *item) {
	if i.file.Adler32 != "" && i.unsized == nil && !i.dumped && !listing.CanBeAdler32(i.file.Adler32, i.file.Bytes) {
		r.warnOfLine(i.source, i.itemPosition, "checksums cannot be the Adler-32 of a file of that size: if they are CRC-32s, leave them out, or the files will count as damaged")
	}
}
