package listing

import (
	"regexp"
	"strings"
)

// Hashdeep is the name of the format that hashdeep writes.
const Hashdeep = "hashdeep"

// hashdeepHeader matches the first two lines of hashdeep's output. The second line names the algorithms.
var hashdeepHeader = regexp.MustCompile(`^\s*%%%% HASHDEEP-\S+\s*\n%%%% size,((?:[a-z0-9-]+,){1,20})filename\s*\n`)

// findHashdeep returns the format of a listing that begins with hashdeep's header. The path comes last, and is not
// quoted even if it has a comma.
func findHashdeep(head []byte) (f Form, found bool) {
	header := hashdeepHeader.FindSubmatch(head)
	if header == nil {
		return f, false
	}
	algorithms := strings.Split(strings.TrimSuffix(string(header[1]), ","), ",")
	sums := strings.Repeat(`[0-9a-fA-F]+,`, len(algorithms))
	f = Form{Name: Hashdeep, pattern: regexp.MustCompile(`^(?:%%%% .*|(?P<size>[0-9]+),(?P<more>` + sums + `)(?P<path>.+))$`)}
	f.finish = func(e *Entry, group func(string) string) {
		for n, sum := range strings.FieldsFunc(group("more"), func(r rune) bool { return r == ',' }) {
			e.setChecksum(algorithms[n], sum)
		}
		e.Unusable = e.Unusable && e.Adler32+e.MD5+e.SHA256 == ""
	}
	return f, true
}
