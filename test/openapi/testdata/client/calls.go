package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"reflect"
	"regexp"
	"strings"
)

// call is an operation with its arguments.
type call struct {
	ID          string
	Path        []string
	Query, Body json.RawMessage
}

// typed decodes JSON into a generated type, which must have a field for each key.
func typed(text []byte, kind reflect.Type) reflect.Value {
	value, decoder := reflect.New(kind), json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(value.Interface()); err != nil {
		log.Fatalf("%s cannot hold %s: %v", kind, text, err)
	}
	return value.Elem()
}

// callAll makes the calls on standard input through the generated methods and types, and stops at the first failure.
func callAll(ctx context.Context, api *ClientWithResponses) {
	ruleID, rule := regexp.MustCompile(`[0-9a-f]{32}`), ""
	for _, c := range decode[[]call](must(io.ReadAll(os.Stdin))) {
		method := reflect.ValueOf(api).MethodByName(strings.ToUpper(c.ID[:1]) + c.ID[1:] + "WithResponse")
		args := []reflect.Value{reflect.ValueOf(ctx)}
		for _, segment := range c.Path {
			args = append(args, reflect.ValueOf(strings.Replace(segment, "RULE", rule, 1)))
		}
		for _, text := range [][]byte{c.Query, c.Body} {
			if text != nil {
				args = append(args, typed(text, method.Type().In(len(args))))
			}
		}
		results := method.Call(args)
		if !results[1].IsNil() {
			log.Fatalf("%s: %v", c.ID, results[1])
		}
		got := results[0].Elem()
		response, body := got.FieldByName("HTTPResponse").Interface().(*http.Response), got.FieldByName("Body").Bytes()
		if response.StatusCode >= 300 {
			log.Fatalf("%s: %s", c.ID, body)
		}
		if response.StatusCode == 201 && strings.HasPrefix(response.Request.URL.Path, "/rules") {
			rule = string(ruleID.Find(body))
		}
		fmt.Println("called", c.ID)
	}
}

// useRulesAndQuotas shows that unset fields change nothing, and that large numbers stay exact.
func useRulesAndQuotas(ctx context.Context, api *ClientWithResponses) {
	added := must(api.AddRulesWithResponse(ctx, nil, NewRules{
		Dids: []DIDName{{Scope: "example", Name: "run1.root"}}, Copies: 1, RseExpression: "EXAMPLE_A", Lifetime: new(86400.0),
	}))
	id := decode[[]string](added.Body)[0]
	must(api.UpdateRuleWithResponse(ctx, id, nil, UpdateRuleJSONRequestBody{Options: RuleUpdate{Priority: new(int64(5))}}))
	rule := must(api.GetRuleWithResponse(ctx, id, nil)).JSON200
	fmt.Println("priority:", *rule.Priority, "expires:", rule.ExpiresAt != nil)

	must(api.SetLocalAccountLimitWithResponse(ctx, "root", "EXAMPLE_C", nil, AccountLimit{Bytes: 5_000_000_000_001}))
	must(api.SetLocalAccountLimitWithResponse(ctx, "root", "EXAMPLE_A", nil, AccountLimit{Bytes: -1}))
	quotas := *must(api.ListLocalAccountLimitsWithResponse(ctx, "root", nil)).JSON200
	usage := decode[LocalAccountUsage](must(api.GetLocalAccountUsageWithResponse(ctx, "root", "EXAMPLE_A", nil)).Body)
	fmt.Println("quotas:", quotas["EXAMPLE_A"], quotas["EXAMPLE_C"], usage.BytesRemaining)
}
