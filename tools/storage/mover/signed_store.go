package mover

import (
	"context"
	"slices"
	"strings"
	"sync"

	"github.com/dapple-catalogue/dapple/internal/storage"
)

// withoutUnsigned returns a function that leaves out the HTTP PFNs of an RSE with the attribute sign_url,
// if the mover can use S3 there: such a store refuses HTTP requests without a signature. The function
// asks the catalogue once for each RSE that has both kinds of PFNs, and is safe for concurrent use.
func (c *Config) withoutUnsigned(ctx context.Context) func(rse string, pfns []string) []string {
	var signs sync.Map // caches, by RSE name, whether the RSE requires signed URLs (attribute sign_url)
	isS3 := func(pfn string) bool { return strings.HasPrefix(pfn, "s3://") || strings.HasPrefix(pfn, "s3s://") }
	isWeb := func(pfn string) bool { return strings.HasPrefix(pfn, "http") || strings.HasPrefix(pfn, "dav") }
	return func(rse string, pfns []string) []string {
		if !slices.ContainsFunc(pfns, isS3) || !slices.ContainsFunc(pfns, isWeb) || !storage.HasKeys() {
			return pfns
		}
		signed, known := signs.Load(rse)
		if !known {
			attributes, err := c.Client.RSEAttributes(ctx, rse)
			// If the RSE's attributes cannot be read, keep all PFNs and cache nothing. At worst the store refuses
			// an unsigned request, and the job's next attempt reads the attributes again.
			if err != nil {
				return pfns
			}
			signed = attributes["sign_url"] != nil && attributes["sign_url"] != false
			signs.Store(rse, signed)
		}
		if signed == true {
			return slices.DeleteFunc(pfns, isWeb)
		}
		return pfns
	}
}
