package rucio

import (
	"slices"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// wellKnownSchemes are the URL schemes of common storage systems. An RSE's protocols may also use others.
var wellKnownSchemes = [...]string{
	"cs3s", "dav", "davs", "dcap", "file", "ftp", "gcs", "globus", "gsidcap", "gsiftp", "http", "https", "magnet", "mock", "rclone",
	"rfio", "root", "roots", "rsync", "s3", "s3s", "scp", "sftp", "srm", "srm+https", "ssh", "storm", "xroot", "xroots",
}

// CheckSchemes returns CodeInvalidValue for a scheme that is neither well known nor used by a
// protocol of any RSE.
func CheckSchemes(v kv.View, wanted []string) error {
	if len(wanted) == 0 {
		return nil
	}
	return checkSchemes(v, wanted)
}

func checkSchemes(v kv.View, wanted []string) error {
	var configured []string
	for _, scheme := range wanted {
		if slices.Contains(wellKnownSchemes[:], scheme) {
			continue
		}
		if configured == nil {
			configured = slices.Clone(wellKnownSchemes[:])
			for r, err := range rse.All(v) {
				if err != nil {
					return err
				}
				for i := range r.Protocols {
					configured = append(configured, r.Protocols[i].Scheme)
				}
			}
			slices.Sort(configured)
			configured = slices.Compact(configured)
		}
		if err := OneOf("schemes", scheme, configured); err != nil {
			return err
		}
	}
	return nil
}
