package nodefile

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"

	"github.com/dapple-catalogue/dapple/transport"
)

var validName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._-]{0,62}$`)

// ValidateName returns an error if a node cannot have that name.
func ValidateName(name string) error {
	if !validName.MatchString(name) {
		return fmt.Errorf("node id %q: 1 to 63 letters, digits, dots, underscores and hyphens are allowed", name)
	}
	return nil
}

// HexOf returns the id of a cluster in hexadecimal, empty for the zero id.
func HexOf(id transport.ClusterID) string {
	if (id == transport.ClusterID{}) {
		return ""
	}
	return hex.EncodeToString(id[:])
}

// publicPrefix begins a cluster's public name: a hash of its id that may be shown to nodes outside the cluster.
const publicPrefix = "#"

// PublicName returns a hash of a cluster's id, for showing to nodes outside the cluster. It distinguishes clusters
// without revealing the id.
func PublicName(id transport.ClusterID) string {
	digest := sha256.Sum256(append([]byte("dapple cluster "), id[:]...))
	return publicPrefix + hex.EncodeToString(digest[:8])
}
