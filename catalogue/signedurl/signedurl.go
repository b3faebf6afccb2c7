// Package signedurl recognizes the signed URLs of S3, Google Cloud Storage and Swift.
package signedurl

import (
	"regexp"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// query names the parameters of object stores, where the path alone selects the object. A general test for "sig"
// would also cut get.php?id=7&sig=1. Feature level 16 depends on the pattern, so it must never change.
var query = regexp.MustCompile(`\?(?:X-Amz|GoogleAccessId|` +
	`(?:[^?]*&)?(?:(?i:X-Amz-Signature|X-Goog-Signature)|AWSAccessKeyId|GoogleAccessId|temp_url_sig)=)`)

// Strip removes the query of a signed URL. It returns other addresses unchanged.
func Strip(address string) string {
	if at := query.FindStringIndex(address); at != nil {
		return address[:at[0]]
	}
	return address
}

// StripAtLevel is Strip for apply. Below feature level 16, it removes only the signatures that Rucio removes.
func StripAtLevel(v kv.View, address string) (string, error) {
	level16, err := kv.Reached(v, kv.Level16)
	if level16 {
		return Strip(address), err
	}
	return rse.WithoutSignature(address), err
}
