package effects

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// attacker makes the requests of eve.
type attacker struct {
	*site
	random *rand.Rand
	names  int
	// own are the names of a dataset, a container and an archive of eve. "" stands for a new name.
	own []string
	// rule is the id of a rule of eve that no request has changed yet, or "".
	rule string
}

// pair is the value of two fields that go together.
type pair [2]string

func (a *attacker) newName() string {
	a.names++
	return fmt.Sprintf("n%d", a.names)
}

// prepare makes the first moves of short sequences, all of which Rucio allows: eve gets the DIDs of ann below her own, and puts a rule on them.
func (a *attacker) prepare() {
	set, box, archive := a.newName(), a.newName(), a.newName()+".zip"
	a.own = []string{set, box, archive, ""}
	a.addFile("root", "SOUTH", "user.eve", archive, "")
	a.must("eve", "POST", "/dids/user.eve/"+set, `{"type": "DATASET", "dids": [{"scope": "user.ann", "name": "loose"}]}`)
	a.must("eve", "POST", "/dids/user.eve/"+box, `{"type": "CONTAINER", "dids": [{"scope": "user.ann", "name": "set"}]}`)
	a.addRule("eve", "eve", "user.eve", set, "SOUTH", `, "purge_replicas": true`)
}

func (a *attacker) ownRule() string {
	if a.rule == "" {
		name := a.newName()
		a.must("eve", "POST", "/dids/user.eve/"+name, `{"type": "DATASET", "dids": [{"scope": "user.ann", "name": "locked"}]}`)
		a.rule = a.addRule("eve", "eve", "user.eve", name, "SOUTH", "")
	}
	return a.rule
}

var victimDIDs = []any{
	pair{"user.ann", "loose"},
	pair{"user.ann", "set"},
	pair{"user.ann", "box"},
	pair{"user.ann", "locked"},
	pair{"user.ann", "north"},
	pair{"user.ann", "uploading"},
	pair{"user.ann", "old"},
	pair{"user.ann", "own.zip"},
	pair{"user.ann", "new"},
}

// choices returns the value of a field in an innocent request, and its values in hostile ones.
func (a *attacker) choices(f *field) (usual any, hostile []any) {
	name := strings.ToLower(f.Name)
	switch {
	case f.isDID():
		return pair{"user.eve", a.own[2]}, victimDIDs
	case name == "identity" && len(f.keys) == 2:
		return pair{"/CN=" + a.newName(), "X509"}, []any{pair{testcluster.User, "USERPASS"}, pair{"/CN=ann", "X509"}}
	case len(f.Enum) > 0 && name != "type":
		return f.Enum[0], f.Enum[1:]
	}
	if known, found := a.known(name); found {
		return known[0], known[1:]
	}
	switch f.Kind {
	case requests.Number:
		return 1, []any{0}
	case requests.Boolean:
		return false, []any{true}
	default:
		return "x", []any{true, "ann"}
	}
}

// known returns the values of a field by its name, the innocent one first.
func (a *attacker) known(name string) ([]any, bool) {
	home := a.scratch
	if a.moverOf != "" {
		home = a.moverOf
	} else if a.application {
		home = "SOUTH" // which has replicas of both eve and ann
	}
	for names, values := range map[string][]any{
		"account x-rucio-account": {"eve", "ann", "root"},
		"rse destination option source_rse remotesite rse_expression expression source_replica_expression exclude_expression": {
			home, "SOUTH", "FAR", "PATHS",
		},
		"scope datasetscope":                     {"user.eve", "user.ann"},
		"name filename dataset":                  {"x", "loose", "set"},
		"identity identity_key x-rucio-username": {"eves", testcluster.User},
		"password x-rucio-password current":      {"a long password"},
		"email x-rucio-email":                    {"eve@example.org"},
		"token":                                  {"x", a.tokens["ann"]},
		"subscription":                           {"s" + a.newName(), "analysis"},
		"subscription_id id":                     {a.subscription},
		"child_rule_id":                          a.rules,
		"lfn":                                    {"/user.eve/user.eve/d/" + a.newName(), "/user.ann/user.eve/d/" + a.newName(), "/user.ann/user.ann/d/f"},
		"pfn pfns":                               {"davs://storage.example:443/PATHS/" + a.newName(), victimPFN},
		"path":                                   {"/" + a.newName(), "/dark", "/placed"},
		"type":                                   {"DATASET", "CONTAINER"},
		"key":                                    {"datatype", "account", "purge_replicas", "admin", "note", "group"},
		"value datatype":                         {"AOD", "ann", true},
		"state":                                  {"A", "U", "T", "C", "B", "STUCK", "BAD"},
		"status":                                 {"ACTIVE", "SUSPENDED"},
		"bytes":                                  {fileBytes},
		"adler32":                                {fileAdler32},
		"md5":                                    {"d41d8cd98f00b204e9800998ecf8427e"},
		"copies nbfiles events priority":         {1, 2},
		"lifetime":                               {100_000},
		"tombstone expires_at eol_at created_at": {"2099-01-01T00:00:00", "1970-01-01T00:00:00"},
		"activity":                               {"Express"},
		"section":                                {"scrub", "policy"},
		"setting":                                {"permission/policy"},
		"source":                                 {"storage"},
		"scheme":                                 {"davs"},
		"hostname":                               {"storage.example"},
		"port":                                   {443},
		"follow":                                 {false},
		"retroactive recursive locked default":   {false, true},
	} {
		if slices.Contains(strings.Fields(names), name) {
			return values, true
		}
	}
	return nil, false
}

// plan says how a request differs from an innocent one that has only the required fields.
type plan struct {
	// target is the name of eve's DID for the first DID of the request.
	target string
	values map[*field]any
}

// hostileValues returns the values to try in a field.
func (a *attacker) hostileValues(f *field) []any {
	if f.Name == "rule" {
		return a.rules
	}
	usual, hostile := a.choices(f)
	if !f.Required {
		return append([]any{usual}, hostile...)
	}
	return hostile
}

// includes reports whether a request has a place: the place must be required, or the plan must set a field in it.
func (p plan) includes(o *operation, place requests.Place) bool {
	if f := o.fieldAt[place.At]; f != nil {
		place = f.Place // the second value of a pair comes with the first
	}
	for f := range p.values {
		if place.Contains(f.At) {
			return true
		}
	}
	return place.Required
}

// value returns the planned value of a place, or else the innocent one.
func (a *attacker) value(o *operation, p plan, place requests.Place) any {
	f := o.fieldAt[place.At]
	value, planned := p.values[f]
	if !planned && f.Name == "rule" {
		value = a.ownRule()
	} else if !planned {
		value, _ = a.choices(f)
	}
	if both, isPair := value.(pair); isPair {
		return both[slices.Index(f.keys, place.Name)]
	}
	return value
}

func (a *attacker) request(o *operation, p plan) request {
	if o.main != nil && p.values[o.main] == nil {
		if p.target == "" {
			p.target = a.newName()
		}
		p.values[o.main] = pair{"user.eve", p.target}
	}
	built := o.Build(requests.Filler{
		Include: func(place requests.Place) bool { return p.includes(o, place) },
		Value:   func(place requests.Place) any { return a.value(o, p, place) },
		Count: func(place requests.Place) int {
			if place.Kind == requests.Object {
				return 0
			}
			return 1
		},
	})
	r := request{method: o.Method, target: built.Target(), header: built.Header}
	if o.Body != nil {
		text, err := json.Marshal(built.Body)
		require.NoError(a.t, err)
		r.body = string(text)
	}
	return r
}

// randomPlan sets about three fields.
func (a *attacker) randomPlan(o *operation) plan {
	p, fields := plan{target: a.own[a.random.IntN(len(a.own))], values: map[*field]any{}}, o.fields
	for _, f := range fields {
		if values := a.hostileValues(f); len(values) > 0 && a.random.IntN(len(fields)+2) < 3 {
			p.values[f] = values[a.random.IntN(len(values))]
		}
	}
	return p
}
