package importer

import (
	"github.com/dapple-catalogue/dapple/tools/listing"
)

// setSHA256 gives an item the checksum in a column or JSON key sha256. isMeta is set if --meta stores the value too.
func (i *item) setSHA256(text string, isMeta bool) error {
	if isMeta && len(i.replicas) == 0 {
		return nil // the entry only describes a registered file
	}
	sum := listing.ParseSHA256(text)
	i.badSHA256 = sum == "" && !isMeta && !listing.IsUnknown(text)
	if sum != "" {
		i.calledSHA256, i.sha256IsMeta = true, isMeta && i.file.SHA256 == ""
	}
	return setIfConsistent(&i.file.SHA256, sum)
}
