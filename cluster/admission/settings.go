package admission

import (
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/transport"
)

// Digests returns a short digest of each setting, so that members can compare settings without revealing
// them.
func Digests(settings map[string]string) map[string]string {
	all := make(map[string]string, len(settings))
	for name, value := range settings {
		sum := sha256.Sum256([]byte(value))
		all[name] = hex.EncodeToString(sum[:6])
	}
	return all
}

// Differing returns the names of the settings whose digests differ, in order. A setting that one side
// does not report is not compared, because that side runs another version.
func Differing(here, there map[string]string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(here)) {
		if other, told := there[name]; told && other != here[name] {
			names = append(names, name)
		}
	}
	return names
}

// Flags returns the command-line flags that a new node needs to connect to the members and to have the same
// settings. In the result, NAME is a placeholder for the new node's id, also in the names of its certificate
// files.
func Flags(settings map[string]string, tls *transport.TLSFiles, key *transport.KeyFile, insecure bool) (all []string) {
	switch {
	case tls != nil:
		all = append(all, "--cluster-tls-cert=NAME.pem", "--cluster-tls-key=NAME-key.pem", "--cluster-tls-ca="+tls.CA)
		if len(tls.Names) > 0 {
			all = append(all, "--cluster-tls-names="+strings.Join(tls.Names, ","))
		}
	case key != nil:
		all = append(all, "--cluster-key-file="+key.Path())
	case insecure:
		all = append(all, "--cluster-insecure")
	}
	for _, name := range slices.Sorted(maps.Keys(settings)) {
		switch value := settings[name]; value {
		case "":
		case "true":
			all = append(all, "--"+name)
		default:
			all = append(all, "--"+name+"="+value)
		}
	}
	return all
}
