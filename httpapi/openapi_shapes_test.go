package httpapi

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// bodyPlace is a value that the schema of a request body describes.
type bodyPlace struct {
	at, name string // such as .files[].md5, and md5
	schema   *openapi3.Schema
	example  any // nil if the operation's example has no value here
	// with returns the operation's example with another value at this place.
	with func(value any) any
}

// placesOf returns all places of a body, also those that its example lacks.
func placesOf(e exampleRequest) []bodyPlace {
	if e.RequestBody == nil {
		return nil
	}
	schema := e.RequestBody.Value.Content.Get(edge.TypeJSON).Schema.Value
	return bodyPlace{schema: schema, example: e.body, with: func(value any) any { return value }}.andInside()
}

func (p bodyPlace) andInside() []bodyPlace {
	all := []bodyPlace{p}
	for _, part := range slices.Concat(p.schema.OneOf, p.schema.AnyOf, p.schema.AllOf) {
		all = append(all, bodyPlace{p.at, p.name, part.Value, p.example, p.with}.andInside()...)
	}
	if p.schema.Items != nil {
		all = append(all, p.item().andInside()...)
	}
	fields := openapi3.Schemas{}
	if free := p.schema.AdditionalProperties.Schema; free != nil {
		for name := range p.sampleObject() {
			fields[name] = free
		}
	}
	maps.Copy(fields, p.schema.Properties)
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		with := func(value any) any { return p.with(withKey(p.sampleObject(), name, value)) }
		all = append(all, bodyPlace{p.at + "." + name, name, fields[name].Value, objectAt(p.example)[name], with}.andInside()...)
	}
	return all
}

func (p bodyPlace) item() bodyPlace {
	item := bodyPlace{p.at + "[]", p.name, p.schema.Items.Value, nil, func(value any) any { return p.with([]any{value}) }}
	if list, _ := p.example.([]any); len(list) > 0 {
		item.example = list[0]
	}
	return item
}

// object is a decoded JSON object.
type object = map[string]any

// objectAt returns the object under a path of keys, or nil.
func objectAt(value any, keys ...string) object {
	o, _ := value.(object)
	for _, key := range keys {
		o, _ = o[key].(object)
	}
	return o
}

func withKey(o object, key string, value any) object {
	o = maps.Clone(o)
	o[key] = value
	return o
}

// sampleObject returns the example, or else an object with the required keys.
func (p bodyPlace) sampleObject() object {
	if example := objectAt(p.example); example != nil {
		return example
	}
	sample := object{}
	for _, name := range p.schema.Required {
		sample[name] = bodyPlace{name: name, schema: p.schema.Properties[name].Value}.samples()[0]
	}
	return sample
}

// sampleTexts has texts that mean something to the server, by a pattern of the field's name.
var sampleTexts = map[string]string{
	"scope": "example", "name": "run3.root", "account": "root", "rses?|stuck|folder_rses|.*expression": "EXAMPLE_A", "schemes?": "root",
	".*_at|tombstone|updated_after": "2025-01-01T00:00:00", ".*_id|id|guid|md5": "5d41402abc4b2a76b9719d911017c592", "adler32": "0cc737eb",
	"pfns?|replicas": "root://a.example.org:1094/data/example/new1.root", "activity": "Debug", "lfn2pfn_algorithm": "identity",
	"state": "STUCK", "email": "jdoe@example.org", "password|current": "a long password", "port|nbfiles|copies": "1", "folders": "/data",
	"sha256": "2cf24dba5fb0a30e26e83b2ac5b9e29e1b161e5c1fa7425e73043362938b9824",
}

func (p bodyPlace) sampleText() any {
	if text, given := cmp.Or(p.schema.Example, p.example).(string); given {
		return text
	}
	for names, text := range sampleTexts {
		if regexp.MustCompile("^(" + names + ")$").MatchString(p.name) {
			return text
		}
	}
	return "x"
}

// samples returns values of each type that the place allows, an ordinary one first.
func (p bodyPlace) samples() (all []any) {
	if p.schema.Enum != nil {
		return p.schema.Enum
	}
	for _, kind := range p.schema.Type.Slice() {
		switch kind {
		case "string":
			all = append(all, p.sampleText())
		case "integer", "number":
			all = append(all, 1, 0, -1, 1.5)
		case "boolean":
			all = append(all, false, true)
		case "null":
			all = append(all, nil)
		case "array":
			if p.schema.Items != nil {
				all = append(all, []any{p.item().samples()[0]})
			}
			all = append(all, []any{})
		case "object":
			sample := p.sampleObject()
			all = append(all, sample, object{}, withKey(sample, "unknown", "x"))
			for key := range sample {
				smaller := maps.Clone(sample)
				delete(smaller, key)
				all = append(all, smaller)
			}
		}
	}
	return all
}

// refusedForMeaning matches the refusals that depend on the catalogue or on the content of a text, not on the shape.
var refusedForMeaning = regexp.MustCompile(`does not match the expected PFNs|a new protocol needs 'impl'|needs a valid client certificate|belongs to no protocol|` +
	`accounts.root: (READER|CONFINED)|deliberate deletion of .* needs a lifetime`)

// refusedBySetting matches the refusals of unknown names. A schema cannot state them, because a cluster setting allows such names.
var refusedBySetting = regexp.MustCompile(`unknown key 'unknown' for |an RSE has no setting 'unknown'`)

// Each example is varied at each place of its schema. If the server calls a body malformed, the schema must refuse it too.
func TestAllowedShapesAreAccepted(t *testing.T) {
	testrun.Slow(t)
	document, sent := loadDocument(t), 0
	for _, e := range exampleRequests(t) {
		places := placesOf(e)
		for _, p := range places {
			for _, sample := range p.samples() {
				sent++
				body := jsonText(t, p.with(sample))
				got := e.send(body)
				if refusedBySetting.MatchString(got.Body.String()) {
					continue
				}
				if got.Code != 400 && got.Code != 500 || refusedForMeaning.MatchString(got.Body.String()) {
					continue
				}
				var value any
				require.NoError(t, json.Unmarshal([]byte(body), &value))
				if document.ValidateSchemaJSON(places[0].schema, value, openapi3.EnableJSONSchema2020()) == nil {
					t.Errorf("%s allows %s = %.100s: %d %s", e.OperationID, p.at, jsonText(t, sample), got.Code, got.Raw("ExceptionMessage"))
				}
			}
		}
	}
	t.Logf("%d bodies", sent)
	require.Greater(t, sent, 2000)
}

// A request without a body needs no parameter that the document calls optional.
func TestRequiredParametersSuffice(t *testing.T) {
	testrun.Slow(t)
	ts := newExampleServer(t)
	start := ts.Store.Tx
	values := map[string]string{
		"by": "project", "did_type": "dataset", "request_states": "Q", "rule": strings.Repeat("1", 32), "destination": "EXAMPLE_B",
		"action": "add_rse", "setting": "history", "url": "https://a.example.org/f",
	}
	for id, o := range operationsByID(t) {
		if o.RequestBody != nil && o.RequestBody.Value.Required || strings.HasPrefix(o.Summary, "Always ") || needsRealNode.MatchString(o.path) {
			continue
		}
		path, query := o.path, url.Values{}
		// OpenAPI cannot require one of several parameters, so the descriptions of these say it.
		for _, name := range map[string][]string{"/completeness": {"name"}, "/requests/list": {"src_rse", "dst_rse"}, "/requests/history/list": {"src_rse", "dst_rse"}}[path] {
			query.Set(name, "EXAMPLE_A")
		}
		var headers []apitest.Option
		for _, ref := range o.Parameters {
			p := ref.Value
			value := cmp.Or(values[p.Name], fmt.Sprint(bodyPlace{name: p.Name, schema: p.Schema.Value}.samples()[0]))
			switch {
			case p.In == "path":
				path = strings.Replace(path, "{"+p.Name+"}", value, 1)
			case p.Required && p.In == "query":
				query.Set(p.Name, value)
			case p.Required:
				headers = append(headers, apitest.Header(p.Name, value))
			}
		}
		ts.Store.Tx = start.Clone()
		if got := ts.Do(o.method, path+"?"+query.Encode(), "", headers...); got.Code == 400 && !refusedForMeaning.MatchString(got.Body.String()) {
			t.Errorf("%s: %s", id, got.Raw("ExceptionMessage"))
		}
	}
}

// needsRealNode matches the paths that wait for other nodes or for new events.
var needsRealNode = regexp.MustCompile(`^/(changes|cluster/(digest|verify))`)
