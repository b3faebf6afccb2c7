package copycmd

import (
	"fmt"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
	"github.com/dapple-catalogue/dapple/internal/storage"
	"github.com/dapple-catalogue/dapple/tools/storage/locations"
)

// compareSums returns storage.ErrDamaged unless got has the size and every checksum of want.
func compareSums(got, want checksum.Sums) error {
	if mismatch := checksum.Compare(got, want); mismatch != nil {
		return fmt.Errorf("%w: %s", storage.ErrDamaged, mismatch)
	}
	return nil
}

// hasherFor returns a hasher that computes the checksums that the catalogue has for a file to download. If the
// catalogue has none, it computes all three, so that the download can be compared with an existing file
// in the target folder.
func hasherFor(want checksum.Sums) *checksum.Hasher {
	if !want.HasChecksum() {
		return checksum.NewHasher()
	}
	return checksum.NewHasherFor(want)
}

// hasContent reports whether a file of the catalogue, which may be nil, agrees with the sums of a local file.
func hasContent(f *client.Replicas, local checksum.Sums) bool {
	return f != nil && compareSums(local, locations.SumsOf(f)) == nil
}

func hasChecksum(f *client.Replicas) bool { return locations.SumsOf(f).HasChecksum() }
