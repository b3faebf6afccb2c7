package rses

import (
	"bytes"
	"encoding/json"
	"math"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func rseAttributeRoutes() []edge.Route {
	return []edge.Route{
		edge.Get("/rses/:rse/attr", listRSEAttributes),
		edge.Get("/rses/:rse/attr/:key", getRSEAttribute),
		edge.Post("/rses/:rse/attr/:key", setRSEAttribute),
		edge.Delete("/rses/:rse/attr/:key", deleteRSEAttribute),
	}
}

func listRSEAttributes(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		return rseAttributes(r), nil
	})
}

// rseAttributes returns the attributes of an RSE as JSON values, including its own name with the value true.
func rseAttributes(r *rse.RSE) map[string]any {
	attributes := map[string]any{r.Name: true}
	for _, a := range r.Attributes {
		attributes[a.Key] = rucio.AttributeValue(a.Value)
	}
	return attributes
}

func getRSEAttribute(req *edge.Request) {
	req.ReadJSON(func(v state.View) (any, error) {
		r, err := rse.Get(v, req.Param("rse"))
		if err != nil {
			return nil, err
		}
		key := req.Param("key")
		value, found := r.Attribute(key)
		if !found {
			return nil, command.Errorf(command.CodeRSEAttributeNotFound, "RSE attribute '%s' cannot be found", key)
		}
		return map[string]any{key: rucio.AttributeValue(value)}, nil
	})
}

func setRSEAttribute(req *edge.Request) {
	body := req.BodyFields()
	raw, err := body.Required("value")
	body.Check(err)
	value, err := attributeText(raw)
	body.Check(err)
	set := &command.SetRSEAttribute{Rse: req.Param("rse"), Key: req.Param("key"), Value: value}
	req.ProposeCreated(command.TypeSetRSEAttribute, set)
}

// attributeText reads the value of an attribute, a text, number or boolean, as a text.
func attributeText(raw json.RawMessage) (string, error) {
	var value any
	decoder := json.NewDecoder(bytes.NewReader(raw))
	decoder.UseNumber()
	if !rucio.IsNested(raw) && decoder.Decode(&value) != nil {
		return "", command.Errorf(command.CodeInvalidObject, "'value' can not be read")
	}
	switch value := value.(type) {
	case string:
		return value, nil
	case bool:
		return strconv.FormatBool(value), nil
	case json.Number:
		return numberText(value.String()), nil
	default:
		return "", command.Errorf(command.CodeInvalidObject,
			"'value' must be a string, a number or a boolean, not %s", rucio.Abridge(raw))
	}
}

// numberText formats a JSON number as an attribute's text. An integer is unchanged. Other numbers get a decimal
// point and no exponent, unless they are very large or small.
func numberText(literal string) string {
	if !strings.ContainsAny(literal, ".eE") {
		return literal
	}
	n, err := strconv.ParseFloat(literal, 64)
	if err != nil || math.Abs(n) >= 1e16 || n != 0 && math.Abs(n) < 1e-4 {
		return literal
	}
	text := strconv.FormatFloat(n, 'f', -1, 64)
	if !strings.Contains(text, ".") {
		text += ".0"
	}
	return text
}

func deleteRSEAttribute(req *edge.Request) {
	unset := &command.DeleteRSEAttribute{Rse: req.Param("rse"), Key: req.Param("key")}
	req.ProposeEmpty(command.TypeDeleteRSEAttribute, unset)
}
