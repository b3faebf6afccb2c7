package growth

import (
	"fmt"
	"strings"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// known has values that a filled world accepts, by the name of the field or parameter.
var known = map[string]string{
	"scope": "s", "name": "set", "rse": "DISK", "account": "ann", "destination": "TAPE", "scheme": "davs", "hostname": "disk.example", "port": "443",
	"rse_expression": "DISK", "expression": "DISK", "source_replica_expression": "DISK", "src_rse": "DISK", "dst_rse": "TAPE", "request_states": "Q",
	"key": "k", "setting": "history", "identity": "/CN=x", "identity_key": "/CN=x", "authtype": "X509", "lfn": "s:f0", "did": "s:set", "kind": "rule",
	"guid": "0123456789abcdef0123456789abcdef", "adler32": "0cc737eb", "md5": "d41d8cd98f00b204e9800998ecf8427e", "email": "a@b.example", "q": "in1",
	"pfn": "davs://disk.example:443/p/s/f", "pfns": "davs://disk.example:443/p/s/f", "path": "/p/f", "filters": `{"name": "in*"}`, "subscription": "sub0",
	"input_scope": "s", "input_name": "set", "output_scope": "s", "action": "add-rule", "did_type": "dataset", "by": "project", "value": "2160h",
	"activity": "Debug", "expires_at": "2099-01-01T00:00:00",
}

// usual returns a value for a text.
func usual(p requests.Place) string {
	if len(p.Enum) > 0 && p.Name != "authtype" && p.Name != "kind" {
		return fmt.Sprint(p.Enum[0])
	}
	if example, _ := p.Default.(string); example != "" && p.In == requests.InBody {
		return example
	}
	if value, found := known[p.Name]; found {
		return value
	}
	return "x"
}

// lengthened returns a text of about that length which means the same, as far as that is possible.
func lengthened(name, value string, length int) string {
	if strings.Contains(name, "expression") {
		return value + strings.Repeat("|"+value, length/(1+len(value)))
	}
	return value + strings.Repeat("x", max(length-len(value), 0))
}

// creating are the routes whose names must be new.
var creating = map[string]bool{
	"POST /replicas": true, "POST /dids": true, "POST /dids/{scope}/{name}": true, "POST /accounts/{account}": true, "POST /rses/{rse}": true,
	"POST /subscriptions/{account}/{subscription}": true,
}

// builder makes one request of a route, with the required fields and those that grow.
type builder struct {
	world *world
	route *route
	sizes map[[2]string]int // by kind and place
}

func (r *route) request(w *world, sizes map[[2]string]int) request {
	b := &builder{world: w, route: r, sizes: sizes}
	if r.fields != nil {
		return b.submit()
	}
	built := r.Build(requests.Filler{Include: b.includes, Count: b.countAt, Value: b.value})
	if r.isPage() {
		built.Query.Set("whole", "true") // else a search depends on the clock
	}
	if r.Path == "/changes" {
		built.Query.Set("follow", "false")
		if !built.Query.Has("since") {
			built.Query.Set("since", "0")
		}
	}
	return newRequest("root", r.Method, strings.ReplaceAll(built.Target(), "%2C", ","), built.Body)
}

func (b *builder) count(kind, at string) int { return max(b.sizes[[2]string{kind, at}], 1) }

// countAt returns the size of a list. Only the first item of a list has the parts that grow, so the body is as large as
// the sum of its dimensions.
func (b *builder) countAt(p requests.Place) int {
	switch {
	case p.In == requests.InQuery:
		return b.count(repeated, p.At)
	case p.Index > 0:
		return 1
	}
	return b.count(items, p.At)
}

func (b *builder) includes(p requests.Place) bool {
	return p.In != requests.InHeader && (p.Required || p.In == requests.InBody && b.needs(p) || p.Index == 0 && b.grows(p))
}

// grows reports whether a dimension is at a place or inside it.
func (b *builder) grows(p requests.Place) bool {
	for place := range b.sizes {
		if p.Contains(place[1]) {
			return true
		}
	}
	return false
}

// needs reports whether a request needs a field that its schema does not require.
func (b *builder) needs(p requests.Place) bool {
	switch p.Name {
	case "dids", "rse":
		return b.route.Path == "/replicas" && p.Depth == 1 || !creating[b.route.String()]
	case "bytes", "type", "email", "options", "filter", "replication_rules", "reason", "pfns", "replicas", "files", "value", "meta":
		return p.Name != "meta" || strings.Contains(b.route.Path, "meta")
	}
	return false
}

// text returns the text at a place.
func (b *builder) text(p requests.Place) string {
	at, name, index, value := p.At, p.Name, p.Index, usual(p)
	switch isNew := creating[b.route.String()]; {
	case isNew && (at != "" && strings.HasSuffix(b.route.Path, at) || name == "name" && strings.Count(at, "[]") == 1), name == "output_name":
		if value = b.world.fresh(); name == "rse" {
			value = strings.ToUpper(value)
		}
	case at == ".attachments[].name":
	case name == "lfn" && b.route.Body != nil:
		value += b.world.fresh()
	case name == "rule" || name == "rule_id":
		value = b.world.rule
	case name == "name" && strings.Contains(at, "[]"):
		value = fmt.Sprint("f", index)
	case name == "pfns" || name == "path":
		value = fmt.Sprint(value, index)
	case name == "rse_expression" && b.route.String() == "POST /rules":
		value = "DISK|k=" + b.world.fresh() // else the rule exists
	case name == "type" && strings.HasPrefix(b.route.Path, "/dids") && isNew:
		value = "DATASET"
	}
	if length := b.sizes[[2]string{text, at}]; length > 0 && index == 0 {
		return lengthened(name, value, length)
	}
	return value
}

// value returns the value at a place.
func (b *builder) value(p requests.Place) any {
	switch {
	case p.In != requests.InBody:
		value := b.text(p)
		return value + strings.Repeat(","+value, b.sizes[[2]string{commas, p.At}])
	case p.Kind == requests.Number:
		return 1
	case p.Kind == requests.Boolean:
		return p.Default == true
	}
	return b.text(p)
}
