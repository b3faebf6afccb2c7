package nodefile

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"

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

// publicPrefix begins the name of a cluster that nodes outside it may see.
const publicPrefix = "#"

// PublicName returns a name that tells clusters apart and does not give the id away.
func PublicName(id transport.ClusterID) string {
	digest := sha256.Sum256(append([]byte("dapple cluster "), id[:]...))
	return publicPrefix + hex.EncodeToString(digest[:8])
}

// PublicNameOf returns the public name of a cluster from the field in a hello: earlier versions send
// the id itself.
func PublicNameOf(text string) string {
	id, err := ParseClusterID(text)
	if err != nil || strings.HasPrefix(text, publicPrefix) {
		return text
	}
	return PublicName(id)
}
