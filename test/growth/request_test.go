package growth

import (
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/getkin/kin-openapi/openapi3"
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
func usual(name string, s *openapi3.Schema) string {
	if example, _ := s.Extensions[exampleKey].(string); example != "" {
		return example
	}
	if s = resolved(s); len(s.Enum) > 0 && name != "authtype" && name != "kind" {
		return fmt.Sprint(s.Enum[0])
	}
	if value, found := known[name]; found {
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
	target, query := r.path, url.Values{}
	for _, p := range r.parameters {
		value := b.text(p.at(), p.name, p.schema, 0)
		switch {
		case p.inPath:
			target = strings.Replace(target, p.at(), url.PathEscape(value), 1)
		case p.required || b.grows(p.at()):
			query[p.name] = slices.Repeat([]string{value + strings.Repeat(","+value, b.sizes[[2]string{commas, p.at()}])}, b.count(repeated, p.at()))
		}
	}
	if r.isPage() {
		query.Set("whole", "true") // else a search depends on the clock
	}
	if r.path == "/changes" {
		query.Set("follow", "false")
		if !query.Has("since") {
			query.Set("since", "0")
		}
	}
	if len(query) > 0 {
		target += "?" + strings.ReplaceAll(query.Encode(), "%2C", ",")
	}
	var body any
	if r.body != nil {
		body = b.value("", "", r.body, 0)
	}
	return newRequest("root", r.method, target, body)
}

func (b *builder) count(kind, at string) int { return max(b.sizes[[2]string{kind, at}], 1) }

// grows reports whether a dimension is at a place or below it.
func (b *builder) grows(at string) bool {
	for place := range b.sizes {
		if rest, below := strings.CutPrefix(place[1], at); below && (rest == "" || rest[0] == '.' || rest[0] == '[') {
			return true
		}
	}
	return false
}

// needs reports whether a request needs a field that its schema does not require.
func (b *builder) needs(at, key string) bool {
	switch key {
	case "dids", "rse":
		return b.route.path == "/replicas" && at == "" || !creating[b.route.String()]
	case "bytes", "type", "email", "options", "filter", "replication_rules", "reason", "pfns", "replicas", "files", "value", "meta":
		return key != "meta" || strings.Contains(b.route.path, "meta")
	}
	return false
}

// text returns the text at a place, for the item of a list with that index.
func (b *builder) text(at, name string, s *openapi3.Schema, index int) string {
	value := usual(name, s)
	switch isNew := creating[b.route.String()]; {
	case isNew && (at != "" && strings.HasSuffix(b.route.path, at) || name == "name" && strings.Count(at, "[]") == 1), name == "output_name":
		if value = b.world.fresh(); name == "rse" {
			value = strings.ToUpper(value)
		}
	case at == ".attachments[].name":
	case name == "lfn" && b.route.body != nil:
		value += b.world.fresh()
	case name == "rule" || name == "rule_id":
		value = b.world.rule
	case name == "name" && strings.Contains(at, "[]"):
		value = fmt.Sprint("f", index)
	case name == "pfns" || name == "path":
		value = fmt.Sprint(value, index)
	case name == "rse_expression" && b.route.String() == "POST /rules":
		value = "DISK|k=" + b.world.fresh() // else the rule exists
	case name == "type" && strings.HasPrefix(b.route.path, "/dids") && isNew:
		value = "DATASET"
	}
	if length := b.sizes[[2]string{text, at}]; length > 0 && index == 0 {
		return lengthened(name, value, length)
	}
	return value
}

// value returns the value at a place. Only the first item of a list has what grows, so the body is as large as the sum of
// its dimensions.
func (b *builder) value(at, name string, s *openapi3.Schema, index int) any {
	count := 1
	if index == 0 {
		count = b.count(items, at)
	}
	switch s = resolved(s); kindOf(s) {
	case "array":
		list := []any{}
		for i := 0; i < count && s.Items != nil; i++ {
			list = append(list, b.value(at+"[]", name, s.Items.Value, index+i))
		}
		return list
	case "object":
		fields := object{}
		for i := 0; i < count && len(s.Properties) == 0; i++ {
			fields[fmt.Sprint("k", i)] = b.text(at+".*", "", openapi3.NewStringSchema(), index+i)
		}
		for _, key := range slices.Sorted(maps.Keys(s.Properties)) {
			if slices.Contains(s.Required, key) || b.needs(at, key) || index == 0 && b.grows(at+"."+key) {
				fields[key] = b.value(at+"."+key, key, s.Properties[key].Value, index)
			}
		}
		return fields
	case "integer", "number":
		return 1
	case "boolean":
		return s.Default == true
	}
	return b.text(at, name, s, index)
}
