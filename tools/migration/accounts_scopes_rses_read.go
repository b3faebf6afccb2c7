package migration

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/client"
)

// rootAccount exists on every server, and is never removed.
const rootAccount = "root"

// owners holds the accounts and RSEs of the server that is being migrated. The migration lists other items, such as
// identities, attributes and protocols, per account or per RSE.
type owners struct {
	accounts, rses []string
	// details has the active and suspended accounts, and status maps their names to their status.
	details  []client.Account
	status   map[string]string
	storages storages
	// parking is an RSE that accepts a replica of any file, or "" if there is none. The API cannot create a file
	// without a replica, so a lost file is migrated by adding a temporary replica there (see addLost).
	parking string
	// distances has the distances by source and destination RSE. It is nil if the source cannot export them all at once.
	distances map[string]map[string]distance
}

type distance struct {
	Distance int `json:"distance"`
}

// readOwners reads the source's RSEs and distances. readSourceAccounts adds the accounts.
func readOwners(ctx context.Context, source *client.Client) (o owners, err error) {
	if o.storages, err = readStorages(ctx, source); err != nil {
		return o, err
	}
	o.rses = o.storages.names()
	for _, name := range o.rses {
		if rse := o.storages[name]; rse.Deterministic && !rse.Volatile {
			o.parking = name
		}
	}
	var export struct {
		Distances map[string]map[string]distance `json:"distances"`
	}
	err = source.Call(ctx, http.MethodGet, []string{"export"}, nil, &export)
	// A refusal is not an error: the source may lack the export route, and the distances then stay nil.
	if err != nil && !isItemRefused(err) {
		return o, err
	}
	if err == nil && export.Distances == nil {
		export.Distances = map[string]map[string]distance{}
	}
	o.distances = export.Distances
	return o, nil
}

func accountsOf(o *owners) []string { return o.accounts }
func rsesOf(o *owners) []string     { return o.rses }

const (
	kindRSE          = "RSE"
	kindRSEAttribute = "RSE attribute"
	kindProtocol     = "protocol"

	whyNoValue = "it has no value"
)

// referenceKinds lists the kinds of reference data (accounts, scopes, RSEs and their parts) in the order in which
// the migration copies them. Each kind comes after the kinds that it refers to.
var referenceKinds = []referenceKind{
	{kind: kindAccount, list: listAccounts},
	{kind: "account attribute", list: listAccountAttributes, owners: accountsOf},
	{kind: "identity", list: listIdentities, owners: accountsOf},
	{kind: "scope", list: listScopes},
	{kind: kindRSE, list: listRSEs},
	{kind: kindRSEAttribute, list: listRSEAttributes, owners: rsesOf},
	{kind: kindProtocol, list: listProtocols, owners: rsesOf},
	{kind: "RSE limit", list: listRSELimits, owners: rsesOf},
	{kind: "distance", list: listDistances, owners: rsesOf},
	{kind: "account limit", list: listAccountLimits, owners: accountsOf},
	{kind: "global account limit", list: listGlobalLimits, owners: accountsOf},
	{kind: kindOption, list: listOptions, optional: true},
	{kind: kindTransferLimit, list: listTransferLimits, optional: true},
}

func listAccountAttributes(ctx context.Context, r *run, api *client.Client, account string) (list []reference, err error) {
	type attribute struct {
		Key   string          `json:"key"`
		Value json.RawMessage `json:"value"`
	}
	answers, err := client.Collect(client.Lines[[]attribute](ctx, api, []string{"accounts", account, "attr"}, includeSuspended(), nil))
	for _, a := range slices.Concat(answers...) {
		path, value := []string{"accounts", account, "attr", a.Key}, string(a.Value)
		_ = json.Unmarshal(a.Value, &value) // if the value is not a string, its JSON text is used
		one := reference{
			name: account + " " + a.Key, value: value, owner: account,
			add: request{http.MethodPost, path, map[string]string{"value": value}},
		}
		if account != r.self && account != rootAccount {
			one.remove = request{http.MethodDelete, path, nil}
		}
		list = append(list, one)
	}
	return list, err
}

// identityTypes are the identity types that Dapple supports.
var identityTypes = [...]string{typePassword, "X509", "OIDC"}

const typePassword = "USERPASS"

// listIdentities lists the identities that may log in to an account.
func listIdentities(ctx context.Context, r *run, api *client.Client, account string) (list []reference, err error) {
	type identity struct {
		client.Identity
		Default *bool `json:"default"`
	}
	query := includeSuspended()
	query.Set("long", "true")
	all, err := client.Collect(client.Lines[identity](ctx, api, []string{"accounts", account, "identities"}, query, nil))
	for _, i := range all {
		isDefault := i.Default != nil && *i.Default
		path := []string{"accounts", account, "identities"}
		body := map[string]any{"identity": i.Identity.Identity, "authtype": i.Type, "email": i.Email, "default": isDefault}
		one := reference{
			name: i.Identity.Identity + " for " + account, value: map[bool]string{true: "default", false: "not default"}[isDefault],
			secret: i.Type == typePassword, owner: account, add: request{http.MethodPost, path, body},
		}
		switch {
		case account == rootAccount:
			one.leftOut = "an identity of root: who is root at the source need not be root at the target"
		case !slices.Contains(identityTypes[:], i.Type):
			one.leftOut = "Dapple has no identities of the type " + i.Type
			one.name = i.Type + " " + one.name
		case !one.secret && account != r.self:
			one.remove = request{http.MethodDelete, path, map[string]any{"identity": i.Identity.Identity, "authtype": i.Type}}
		}
		one.unknown = i.Default == nil || one.remove.method == ""
		list = append(list, one)
	}
	return list, err
}

func listScopes(ctx context.Context, r *run, api *client.Client, _ string) (list []reference, err error) {
	scopes, err := api.ScopeOwners(ctx)
	for _, s := range scopes {
		one := reference{
			name: s.Scope, value: s.Account, owner: s.Account,
			add:    request{http.MethodPost, []string{"accounts", s.Account, "scopes", s.Scope}, nil},
			update: request{http.MethodPut, []string{"scopes", s.Account, s.Scope}, nil},
		}
		if s.PathNames && !r.system.rucio {
			one.add.path[2] = "path_scopes"
		}
		list = append(list, one)
	}
	return list, err
}

// rseSettings are the settings of an RSE that an update can change.
type rseSettings struct {
	Type          string `json:"rse_type"`
	Deterministic bool   `json:"deterministic"`
	Volatile      bool   `json:"volatile"`
	StagingArea   bool   `json:"staging_area"`
	Readable      bool   `json:"availability_read"`
	Writable      bool   `json:"availability_write"`
	Deletable     bool   `json:"availability_delete"`
	client.RSEPlace
	QoS *string `json:"qos_class"`
}

func listRSEs(ctx context.Context, _ *run, api *client.Client, _ string) (list []reference, err error) {
	type whole struct {
		Name string `json:"rse,omitempty"`
		rseSettings
		ISP *string `json:"ISP,omitempty"`
		ASN *string `json:"ASN,omitempty"`
	}
	for rse, err := range client.Lines[whole](ctx, api, []string{"rses"}, nil, nil) {
		if err != nil {
			return nil, err
		}
		value, err := json.Marshal(rse.rseSettings)
		if err != nil {
			return nil, err
		}
		path := []string{"rses", rse.Name}
		one := reference{
			name: rse.Name, value: string(value), fixed: fmt.Sprintf("ISP %q and ASN %q", stringOrEmpty(rse.ISP), stringOrEmpty(rse.ASN)),
			update: request{http.MethodPut, path, rse.rseSettings}, remove: request{http.MethodDelete, path, nil}, partial: true,
		}
		// Set the QoS class with a second request, because Rucio ignores qos_class when it creates an RSE.
		if rse.QoS != nil {
			one.finish = request{http.MethodPut, path, map[string]any{"qos_class": rse.QoS}}
		}
		rse.Name = ""
		one.add = request{http.MethodPost, path, rse}
		list = append(list, one)
	}
	return list, nil
}

func listRSEAttributes(ctx context.Context, r *run, api *client.Client, rse string) (list []reference, err error) {
	attributes, err := api.RSEAttributes(ctx, rse)
	r.rseAttributes.put(rseAt{api, rse}, attributes)

	for key, value := range attributes {
		path := []string{"rses", rse, "attr", key}
		one := reference{
			name: rse + " " + key, value: fmt.Sprint(value),
			add: request{http.MethodPost, path, map[string]any{"value": value}}, remove: request{http.MethodDelete, path, nil},
		}
		switch why, ignored := rseattr.NoEffect(key); {
		// Each RSE has an attribute with its own name, which lets RSE expressions select it. Never remove that
		// attribute.
		case key == rse:
			one.implied, one.remove = true, request{}
		case value == nil:
			one.leftOut, one.value = whyNoValue, ""
		// Dapple's own attributes guard stored files, and a source that lacks one knows nothing against it.
		case rseattr.IsOwn(key):
			one.update, one.remove = one.add, request{}
			one.protection = protectionOf(key, one.value)
		case ignored:
			one.noEffect = []string{why}
		}
		list = append(list, one)
	}
	return list, err
}

// protectionOf rates the value of an RSE attribute. A higher number keeps deleted files for longer. It is 0 for all
// values of other attributes.
func protectionOf(key, value string) float64 {
	switch {
	case key == rseattr.KeepLastCopies && value == "true":
		return 1
	case key == rseattr.TrashDays:
		days, _ := strconv.ParseFloat(value, 64) // an invalid value is the weakest
		return days
	}
	return 0
}

// webServicePath is the extended attribute that a new SRM protocol must have.
const webServicePath = "web_service_path"

// protocol holds all settable fields of an RSE's protocol.
type protocol struct {
	Scheme   string                     `json:"scheme"`
	Hostname string                     `json:"hostname"`
	Port     int                        `json:"port"`
	Prefix   string                     `json:"prefix"`
	Impl     string                     `json:"impl"`
	Domains  map[string]map[string]*int `json:"domains"`
	Extended any                        `json:"extended_attributes"`
}

func listProtocols(ctx context.Context, r *run, api *client.Client, rse string) (list []reference, err error) {
	var details struct {
		Protocols []protocol `json:"protocols"`
	}
	err = api.Call(ctx, http.MethodGet, []string{"rses", rse}, nil, &details)
	if api == r.source {
		r.zeroPriority.translateToDapple(details.Protocols)
	} else {
		r.system.zeroPriority.translateToDapple(details.Protocols)
	}
	for _, p := range details.Protocols {
		for _, priorities := range p.Domains {
			for operation, priority := range priorities {
				// Drop an operation, such as read or write, whose priority is null. Some servers omit it instead,
				// and the same protocol must compare equal at the migration's source and target.
				if priority == nil {
					delete(priorities, operation)
				}
			}
		}
		if attributes, ok := p.Extended.(map[string]any); ok && len(attributes) == 0 {
			// Treat empty extended attributes as null. Rucio distinguishes the two, which would make equal protocols
			// differ.
			p.Extended = nil
		}
		value, err := json.Marshal(p)
		if err != nil {
			return nil, err
		}
		if r.system.rucio {
			p.dropZeros()
		}
		port := strconv.Itoa(p.Port)
		path := []string{"rses", rse, "protocols", p.Scheme, p.Hostname, port}
		one := reference{
			name: rse + " " + p.Scheme + "://" + p.Hostname + ":" + port, value: string(value),
			add: request{http.MethodPost, path[:4], p}, remove: request{http.MethodDelete, path, nil},
		}
		if extended, ok := p.Extended.(map[string]any); ok {
			one.noEffect = rseattr.ProtocolNotes(extended)
		}
		if p.Scheme == "srm" && !strings.Contains(string(value), webServicePath) {
			// Adding an SRM protocol requires the extended attribute web_service_path, which the source's protocol lacks.
			// So add the protocol with an empty value, and then remove the attribute with an update.
			one.finish = request{http.MethodPut, path, map[string]any{"extended_attributes": p.Extended}}
			p.Extended = map[string]string{webServicePath: ""}
			one.add.body = p
		}
		list = append(list, one)
	}
	return list, err
}

func listRSELimits(ctx context.Context, r *run, api *client.Client, rse string) (list []reference, err error) {
	var limits map[string]json.Number
	path := []string{"rses", rse, "limits"}
	err = api.Call(ctx, http.MethodGet, path, nil, &limits)
	if api == r.source {
		bytes, _ := limits["MinFreeSpace"].Int64() // 0 if there is no such limit
		r.minFreeSpace.put(rse, bytes)
	}

	for name, value := range limits {
		set := request{http.MethodPut, path, map[string]any{"name": name, "value": value}}
		list = append(list, reference{
			name: rse + " " + name, value: value.String(),
			add: set, update: set, remove: request{http.MethodDelete, path, map[string]string{"name": name}},
		})
	}
	return list, err
}

func listDistances(ctx context.Context, r *run, api *client.Client, source string) (list []reference, err error) {
	for _, destination := range r.owners.rses {
		if destination == source {
			continue
		}
		path := []string{"rses", source, "distances", destination}
		var answer []distance
		if api == r.source && r.owners.distances != nil {
			if d, known := r.owners.distances[source][destination]; known {
				answer = append(answer, d)
			}
		} else if err := api.Call(ctx, http.MethodGet, path, nil, &answer); err != nil && !errors.Is(err, client.ErrNotFound) {
			return nil, err
		}
		for _, d := range slices.Clip(answer) {
			list = append(list, reference{
				name: source + " to " + destination, value: strconv.Itoa(d.Distance),
				add: request{http.MethodPost, path, d}, update: request{http.MethodPut, path, d}, remove: request{http.MethodDelete, path, nil},
			})
		}
	}
	return list, nil
}

// listAccountLimits lists the limits of an account. Limits at deleted RSEs, which Rucio keeps, are left out.
func listAccountLimits(ctx context.Context, r *run, api *client.Client, account string) (list []reference, err error) {
	limits, err := readLimits[client.ByteLimit](ctx, api, account, "local")
	for rse, limit := range limits {
		one := limitOf(account, rse, "local", limit)
		if api == r.source && !slices.Contains(r.owners.rses, rse) {
			one.leftOut = "at a deleted RSE"
		}
		list = append(list, one)
	}
	return list, err
}

func listGlobalLimits(ctx context.Context, _ *run, api *client.Client, account string) (list []reference, err error) {
	limits, err := readLimits[struct {
		Limit client.ByteLimit `json:"limit"`
	}](ctx, api, account, "global")
	for expression, limit := range limits {
		list = append(list, limitOf(account, expression, "global", limit.Limit))
	}
	return list, err
}

// readLimits reads an account's quotas. kind is "local" or "global". Dapple reports a suspended account as unknown,
// so readLimits then repeats the request with the query parameter that includes suspended accounts.
func readLimits[T any](ctx context.Context, api *client.Client, account, kind string) (limits map[string]T, err error) {
	path := []string{"accounts", account, "limits", kind}
	if err = api.Call(ctx, http.MethodGet, path, nil, &limits); !isUnknown(err) {
		return limits, err
	}
	for limits, err = range client.Lines[map[string]T](ctx, api, path, includeSuspended(), nil) {
		break
	}
	return limits, err
}

func limitOf(account, rses, kind string, limit client.ByteLimit) reference {
	path := []string{"accountlimits", kind, account, rses}
	set := request{http.MethodPost, path, map[string]client.ByteLimit{"bytes": limit}}
	return reference{
		name: account + " at " + rses, value: strconv.FormatInt(int64(limit), 10), owner: account,
		add: set, update: set, remove: request{http.MethodDelete, path, nil},
	}
}
