package main

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"net/http"

	"golang.org/x/sync/errgroup"
)

// The size of the catalogue in which each route meets its crowd.
const (
	routeRSEs, routeScopes, routeAccounts = 1000, 3000, 1200
	routeMetadataKeys                     = 5000
)

// spare is the name of the account, scope and RSE that administrators' requests change or delete.
const spare, spareRSE = "spare", "SPARE"

// routeUser is an ordinary account. Its scope has the same name, and holds the dataset "set" with the file "file".
type routeUser struct {
	name, token string
	// rule and subscription are the ids of the dataset's rule, and of a subscription that matches nothing.
	rule, subscription string
	// subject, if set, is the DID that requests name instead of the dataset and the file.
	subject string
}

func (u routeUser) guid() string {
	return fmt.Sprintf("%016x%016x", 1, crc32.ChecksumIEEE([]byte(u.name)))
}

// routeProtocols are the schemes and ports of each RSE.
var routeProtocols = []struct {
	scheme string
	port   int
}{{"davs", 443}, {"root", 1094}, {"gsiftp", 2811}}

func routeHost(rse int) string { return fmt.Sprintf("se%03d.example.org", rse) }

// url returns the PFN of the user's file at the first RSE for davs, and its link for https.
func (u routeUser) url(scheme string) string {
	return fmt.Sprintf("%s://%s:443/data/%s/file", scheme, routeHost(0), u.name)
}

func (c *routeCrowd) fillCatalogue(ctx context.Context) error {
	names := make([]string, crowdAccounts)
	for i := range names {
		names[i] = fmt.Sprint("user", i)
	}
	callers, err := c.node.fleet.addAccounts(ctx, append(names, spare)...)
	if err != nil {
		return err
	}
	c.root = callers["root"]

	if err := c.addReferenceData(ctx); err != nil {
		return err
	}

	for _, name := range names {
		user := routeUser{name: name, token: callers[name].token}
		if err := c.addFilesOf(ctx, user, callers[name]); err != nil {
			return fmt.Errorf("add the files of %s: %w", name, err)
		}
		if user.rule, err = c.root.findID(ctx, "/accounts/"+name+"/rules"); err != nil {
			return err
		}
		if user.subscription, err = c.root.findID(ctx, "/subscriptions/"+name+"/idle"); err != nil {
			return err
		}
		c.users = append(c.users, user)
	}
	return nil
}

func (c *routeCrowd) addReferenceData(ctx context.Context) error {
	var adding errgroup.Group
	adding.SetLimit(64)

	adding.Go(func() error { return c.addRSE(ctx, spareRSE, "spare.example.org") })
	for i := range routeRSEs {
		adding.Go(func() error { return c.addRSE(ctx, rseName(i), routeHost(i)) })
	}
	for i := range routeScopes {
		adding.Go(func() error { return c.root.post(ctx, 0, fmt.Sprint("/accounts/root/scopes/scope", i), nil) })
	}
	for i := range routeAccounts {
		adding.Go(func() error {
			return c.root.post(ctx, 0, fmt.Sprint("/accounts/account", i), object{"type": "USER", "email": "someone@example.org"})
		})
	}
	if err := adding.Wait(); err != nil {
		return err
	}

	return c.root.postAll(ctx, []posting{
		{"/rses/" + rseName(0) + "/attr/k", object{"value": "1"}},
		{"/rses/" + rseName(0) + "/distances/" + rseName(1), object{"distance": 1}},
		{"/config", object{"site": object{"k": "1"}}},
	})
}

func (c *routeCrowd) addRSE(ctx context.Context, name, host string) error {
	all := object{"read": 1, "write": 1, "delete": 1}
	postings := []posting{{"/rses/" + name, object{"lfn2pfn_algorithm": "identity"}}}
	for _, p := range routeProtocols {
		postings = append(postings, posting{"/rses/" + name + "/protocols/" + p.scheme, object{
			"hostname": host, "port": p.port, "prefix": "/data", "impl": "rucio.rse.protocols.gfal.Default", "domains": object{"lan": all, "wan": all},
		}})
	}
	return c.root.postAll(ctx, postings)
}

// addFilesOf fills an account's scope. Its rule waits for a copy at the second RSE.
func (c *routeCrowd) addFilesOf(ctx context.Context, user routeUser, own *caller) error {
	name, metadata := user.name, object{"guid": user.guid()}
	for i := range routeMetadataKeys {
		metadata[fmt.Sprint("k", i)] = i
	}
	file, set := []object{{"scope": name, "name": "file"}}, []object{{"scope": name, "name": "set"}}

	err := c.root.postAll(ctx, []posting{
		{"/subscriptions/" + name + "/idle", idleSubscription()},
		{"/accounts/" + name + "/attr/k", object{"value": "1"}},
		{"/accounts/" + name + "/limits/local/" + rseName(0), object{"bytes": 1 << 40}},
		{"/accounts/" + name + "/limits/local/" + rseName(1), object{"bytes": 1 << 40}},
		{"/replicas", object{"rse": rseName(0), "files": []object{{"scope": name, "name": "file", "bytes": 1, "adler32": "0cc737eb"}}}},
		{"/dids/" + name + "/file/meta", object{"meta": metadata}},
	})
	if err != nil {
		return err
	}

	return own.postAll(ctx, []posting{
		{"/dids/" + name + "/set", object{"type": "DATASET", "dids": file}},
		{"/rules", object{"dids": set, "account": name, "copies": 1, "rse_expression": rseName(1)}},
	})
}

func idleSubscription() object {
	return object{"options": object{
		"filter": object{"scope": []string{spare}}, "comments": "", "lifetime": nil, "retroactive": false, "dry_run": false,
		"replication_rules": []object{{"copies": 1, "rse_expression": spareRSE, "activity": "Debug"}},
	}}
}

// findID returns the field "id" of the first object in the response to a GET.
func (c *caller) findID(ctx context.Context, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, c.fleet.nodes[0].URL()+path, nil)
	if err != nil {
		return "", err
	}
	request.Header.Set("X-Rucio-Auth-Token", c.token)

	response, err := c.web.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("GET %s: %s", path, response.Status)
	}

	var first struct {
		ID string `json:"id"`
	}
	err = json.NewDecoder(response.Body).Decode(&first)
	return first.ID, err
}

type posting struct {
	path string
	body object
}

// postAll sends requests one after the other, until one fails.
func (c *caller) postAll(ctx context.Context, all []posting) error {
	for _, p := range all {
		if err := c.post(ctx, 0, p.path, p.body); err != nil {
			return err
		}
	}
	return nil
}
