package mutation

import (
	"math/rand/v2"
	"strings"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// known are values that the catalogue has, or could have, by the name of the field or parameter.
var known = map[string][]string{
	"scope": {"s", "joe", "mock", "none"}, "name": {"f1", "f2", "set", "box", "dir/f3", "new"}, "rse": {"DISK", "TAPE", "ND", "NONE"},
	"account": {"root", "joe", "ann", "unknown"}, "type": {"FILE", "DATASET", "CONTAINER", "USER", "ALL"}, "state": {"A", "U", "BAD", "SUSPICIOUS", "X"},
	"destination": {"TAPE", "DISK"}, "scheme": {"davs", "root"}, "hostname": {"h.example"}, "port": {"443", "0"}, "key": {"k0", "admin", "events"},
	"setting": {"name-schema", "resurrect-window", "path-algorithm/x", "none"}, "identity": {"/CN=x", "someone"}, "authtype": {"X509", "USERPASS", "OIDC"},
	"identity_key": {"/CN=x", "someone"}, "pfn": {"davs://h.example:443/p/s/f1", "srm://x/y"}, "pfns": {"davs://h.example:443/p/s/f1"},
	"lfn": {"s:f1"}, "guid": {"0123456789abcdef0123456789abcdef"}, "adler32": {"0cc737eb"}, "md5": {"d41d8cd98f00b204e9800998ecf8427e"},
	"rse_expression": {"DISK|TAPE", "*", "type=x\\DISK"}, "expression": {"DISK|TAPE", "*"}, "sort": {"random", "geoip"}, "since": {"0", "1"},
	"email": {"a@b.c"}, "reason": {"lost"}, "status": {"ACTIVE", "SUSPENDED"}, "source": {"storage"}, "lifetime": {"100000"}, "limit": {"1", "10"},
	"page_size": {"1", "100"}, "recursive": {"true"}, "consistency": {"local", "session", "linearizable", "bounded"}, "max_stale": {"1s"}, "follow": {"false"},
	"domain": {"wan", "lan", "all"}, "operation": {"read", "write"}, "select": {"random"}, "on_error": {"report", "fail"}, "plugin": {"JSON", "DID_COLUMN"},
	"token": {"none"}, "value": {"generic", "1h", "{scope}/{name}"}, "password": {"long enough"}, "expires_at": {"2099-01-01T00:00:00"}, "path": {"/p/s/f1"},
	"filters": {"{\"name\": \"f*\"}"},
}

// valueOf returns a value that fits a name, "x" where none is known.
func valueOf(r *rand.Rand, name string) string {
	values := known[strings.ToLower(name)]
	if len(values) == 0 {
		return "x"
	}
	return values[r.IntN(len(values))]
}

// maxDepth is the depth in a body below which a request has only required fields and empty arrays.
const maxDepth = 4

// randomFiller makes a valid request with the required parameters and fields, and some of the others.
func randomFiller(r *rand.Rand) requests.Filler {
	return requests.Filler{
		Include: func(p requests.Place) bool {
			if p.In == requests.InBody {
				return p.Required || p.Depth <= maxDepth && r.IntN(3) == 0
			}
			return p.In == requests.InQuery && p.Name != "follow" && (p.Required || r.IntN(5) == 0)
		},
		Count: func(p requests.Place) int {
			switch {
			case p.In != requests.InBody || p.Kind != requests.Array:
				return 1
			case p.Depth >= maxDepth:
				return 0
			}
			return r.IntN(4)
		},
		Value:  func(p requests.Place) any { return randomValue(r, p) },
		Choose: r.IntN,
	}
}

func randomValue(r *rand.Rand, p requests.Place) any {
	switch {
	case p.In != requests.InBody:
		return valueOf(r, p.Name)
	case p.IsFree():
		return r.IntN(5)
	case p.Kind == requests.Number:
		return r.IntN(1000)
	case p.Kind == requests.Boolean:
		return r.IntN(2) == 0
	case len(p.Enum) > 0:
		return p.Enum[r.IntN(len(p.Enum))]
	}
	return valueOf(r, p.Name)
}
