package main

import (
	"cmp"
	"context"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// routesWithoutCrowd says why some routes get no crowd. Each pattern spells its routes out, so that it matches no later
// one. A star stands for a parameter of the path.
var routesWithoutCrowd = map[string][]string{
	"it opens no view": {`OPTIONS /auth/(oidc(_code|_redirect|_refresh)?|revoke|userpass|validate|x509(/webui|_proxy)?)`},
	"it is a login, which has limits of its own, and needs a password, a certificate or an issuer": {
		`GET /auth/(oidc(_code|_redirect|_refresh)?|userpass|x509(/webui|_proxy)?)`,
	},
	"it always fails before it opens a view":                                       {`GET /dids/new`, `GET /replicas/*`, `GET /rules/*/history`},
	"it needs a client certificate, or waits in a queue of passwords":              {`PUT /identities/*/(userpass|x509)`, `POST /accounts/*/api-keys/*`},
	"it would end the crowd's tokens":                                              {`PUT /auth/password`, `POST /auth/revoke`, `(POST /cluster/signing-keys|DELETE /cluster/signing-keys/*)`},
	"it changes the members or the time of a cluster, which a single node refuses": {`PUT /cluster/(leader|time)`, `(PUT|DELETE) /cluster/members/*`},
}

func routePattern(pattern string) *regexp.Regexp {
	return regexp.MustCompile("^" + strings.ReplaceAll(pattern, "*", `\{\w+\}`) + "$")
}

func isExcused(o *requests.Operation) bool {
	for _, patterns := range routesWithoutCrowd {
		if slices.ContainsFunc(patterns, func(pattern string) bool { return routePattern(pattern).MatchString(o.String()) }) {
			return true
		}
	}
	return false
}

// usualPlaces are the optional places without which a request names nothing, never ends, or omits the large metadata.
var usualPlaces = []string{"?follow", "?plugin", "?lfn", ".plugin", ".dids", ".pfns", ".reason"}

// errorStatuses has the routes that may respond to this crowd with another error than a limit's refusal.
var errorStatuses = map[string]int{
	"GET /requests/history/{scope}/{name}/{rse}": http.StatusNotFound,           // no mover has finished a copy
	"GET /credentials/signurl":                   http.StatusConflict,           // the node has no keys of stores
	"GET /metrics":                               http.StatusServiceUnavailable, // four scrapes are running
	"POST /cluster/join-tokens":                  http.StatusBadRequest,         // a cluster has at most 1,000
	"POST /replicas/damaged":                     http.StatusPreconditionFailed, // the replica has changed
	"POST /trash/add":                            http.StatusConflict,           // the mover has no lease
}

// wholeBody is the key in ownValues for a body that is not generated.
const wholeBody = "body"

// ownValues returns a route's values that differ from usualValues, by their place. The request has these places, even if
// they are optional.
func ownValues(route string, user routeUser) object {
	transfers := object{"?request_states": "Q", "?src_rse": rseName(0), "?dst_rse": rseName(1)}
	file := object{"scope": user.name, "name": "file"}
	set := cmp.Or(user.subject, "set")

	return map[string]object{
		"GET /accounts/{account}/permissions/{action}": {"{action}": "add_rse"},
		"GET /changes":                       {"?since": 0, "?scope": user.name},
		"GET /completeness":                  {"?name": set},
		"GET /credentials/signurl":           {"?url": user.url("davs")},
		"GET /dids/{scope}/{name}/dids":      {"{name}": set},
		"GET /docs/{file}":                   {"{file}": "page.js"},
		"GET /requests/history/list":         transfers,
		"GET /requests/list":                 transfers,
		"GET /requests/{scope}/{name}/{rse}": {"{rse}": rseName(1)},
		"GET /subscriptions/id/{id}":         {"{id}": user.subscription},
		"POST /locks/bulk_locks_for_dids":    {".dids[].name": set},

		"POST /config":                                 {wholeBody: object{"site": object{"k": "1"}}},
		"POST /dids/sample":                            {".input_scope": user.name, ".input_name": "set", ".output_scope": user.name, ".output_name": "sample"},
		"POST /dirac/addfiles":                         {".lfns[].lfn": "/vo/" + user.name + "/folder/file"},
		"POST /import":                                 {"?dry_run": true, wholeBody: object{"rses": object{spareRSE: object{"city": "Oslo"}}}},
		"POST /replicas/bad":                           {wholeBody: object{"pfns": []string{user.url("https")}, "reason": "download failed"}},
		"POST /replicas/quarantine":                    {wholeBody: object{"rse": spareRSE, "replicas": []object{{"path": "/dark"}}}},
		"POST /rses/{rse}/distances/{destination}":     {".distance": 1},
		"POST /subscriptions/{account}/{subscription}": {wholeBody: idleSubscription()},
		"POST /trash/add":                              {".scope": user.name, ".name": "file", ".lease": 1},
		"PUT /cluster/settings/{setting}":              {".value": "2160h"},
		"PUT /replicas":                                {".files[].state": "A"},
		"PUT /rses/{rse}/distances/{destination}":      {".distance": 2},
		"DELETE /replicas":                             {wholeBody: object{"rse": rseName(0), "files": []object{file}}},
		"DELETE /rules/{rule}":                         {"{rule}": strings.Repeat("0", 32)}, // an earlier load has moved the user's rule
	}[route]
}

// usualValues returns the values of parameters and fields by their names.
func usualValues(o *requests.Operation, user routeUser) object {
	values := object{
		"account": user.name, "scope": user.name, "name": cmp.Or(user.subject, "file"), "rule": user.rule, "rule_id": user.rule, "lfn": user.name + ":file",
		"rse": rseName(0), "destination": rseName(1), "src_rse": rseName(0), "dst_rse": rseName(1), "expression": rseName(0), "rse_expression": rseName(0),
		"scheme": "davs", "hostname": routeHost(0), "port": 443, "pfn": user.url("davs"), "pfns": user.url("https"),
		"key": "k", "section": "site", "option": "k", "follow": false, "plugin": "ALL", "adler32": "0cc737eb", "email": "someone@example.org",
		"guid": user.guid(), "subscription": "idle", "setting": "history",
	}

	isAdministration := !isRead(o) && slices.ContainsFunc([]string{"/account", "/identities", "/rses", "/scopes"}, func(top string) bool {
		return strings.HasPrefix(o.Path, top)
	})
	if isAdministration { // later loads still need the users and their RSE
		values["account"], values["scope"], values["rse"], values["hostname"] = spare, spare, spareRSE, "spare.example.org"
	}
	return values
}

// ordinaryRequest returns a user's request with the required fields, and one item in each list.
func ordinaryRequest(o *requests.Operation, user routeUser) (routeRequest, error) {
	usual, own := usualValues(o, user), ownValues(o.String(), user)

	built := o.Build(requests.Filler{
		Include: func(p requests.Place) bool {
			for at := range own {
				if p.Contains(at) {
					return true
				}
			}
			return p.Required || slices.Contains(usualPlaces, p.At)
		},
		Count: func(requests.Place) int { return 1 },
		Value: func(p requests.Place) any { return valueAt(p, own, usual) },
	})

	if own[wholeBody] != nil {
		built.Body = own[wholeBody]
	}
	body, err := encodeBody(context.Background(), built.Body)
	return routeRequest{method: o.Method, target: built.Target(), token: user.token, body: body}, err
}

func valueAt(p requests.Place, own, usual object) any {
	name := p.Name
	if name == "" && p.Parent != nil { // an item of a list
		name = p.Parent.Name
	}

	switch {
	case own[p.At] != nil:
		return own[p.At]
	case usual[name] != nil:
		return usual[name]
	case len(p.Enum) > 0:
		return p.Enum[0]
	case p.Kind == requests.Boolean:
		return false
	case p.Kind == requests.Number:
		return 1
	}
	return "1"
}
