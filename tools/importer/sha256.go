package importer

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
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

// checkSHA256 removes an item's SHA-256 if the cluster cannot store it yet.
func (r *importRun) checkSHA256(i *item) error {
	if i.badSHA256 {
		r.warnOfLine(i.source, i.itemPosition, "values of sha256 are not imported, because they are not 64 hexadecimal digits")
	}
	if i.file.SHA256 == "" || r.storesSHA256 {
		return nil
	}
	reason := fmt.Sprintf("the catalogue keeps a SHA-256 only from feature level %d", client.SHA256Level)
	if i.needsSHA256 {
		return fmt.Errorf("%s: raise the level, or leave the checksum out with --column 'TITLE='", reason)
	}
	i.file.SHA256 = ""
	r.addWarning(i, "checksums are not imported: "+reason, "")
	return nil
}
