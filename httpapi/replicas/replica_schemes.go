package replicas

import (
	"strings"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

// The schemes that a response lists if the client names none.
var (
	metalinkSchemes         = []string{"root", "davs", "http", "https", "file", "storm", "srm+https", "scp", "rsync", "rclone", "magnet"}
	redirectMetalinkSchemes = []string{"http", "https", "root", "davs"}
	redirectSchemes         = []string{"davs", "https", "s3", "http"}
)

// browserURL returns a PFN as an https URL if its scheme is another name for HTTPS.
func browserURL(pfn string) string {
	for _, scheme := range [...]string{"davs://", "s3://"} {
		if rest, found := strings.CutPrefix(pfn, scheme); found {
			return "https://" + rest
		}
	}
	return pfn
}

// listedSchemes reads the URL schemes in the field "schemes" of a request body: a JSON array, or one
// comma-separated string.
func listedSchemes(fields rucio.Object, limit int) ([]string, error) {
	const key = "schemes"
	text, err := fields.OptionalString(key)
	switch {
	case err != nil:
		return fields.OptionalStrings(key, limit)
	case text == "":
		return nil, nil
	case strings.Count(text, ",") >= limit:
		return nil, command.Errorf(command.CodeTooManyItems, "'%s' has more than %d items (--max-items)", key, limit)
	}
	return strings.Split(text, ","), nil
}
