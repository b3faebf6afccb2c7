package effects

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/stretchr/testify/require"
)

// snapshot has everything that the victims own. A key names one field of one record, and the value is JSON.
type snapshot map[string]string

// change is a difference between two snapshots. "" is a missing value.
type change struct{ key, before, after string }

func (c change) String() string { return fmt.Sprintf("%s: %s -> %s", c.key, c.before, c.after) }

func (s snapshot) changesTo(after snapshot) (all []change) {
	both := maps.Clone(s)
	maps.Copy(both, after)
	for _, key := range slices.Sorted(maps.Keys(both)) {
		if s[key] != after[key] {
			all = append(all, change{key, s[key], after[key]})
		}
	}
	return all
}

func (s snapshot) add(key string, value any) {
	if fields, ok := value.(map[string]any); ok {
		for name, field := range fields {
			s.add(key+"."+name, field)
		}
	} else if value != nil {
		text, _ := json.Marshal(value)
		s[key] = string(text)
	}
}

// read returns the items of a response to root: its lines, or the elements of its list.
func (x *site) read(method, target, body string) (items []any) {
	got := x.send("root", request{method: method, target: target, body: body})
	if got.status == 404 && slices.Contains([]string{"SubscriptionNotFound", "ScopeNotFound"}, got.header.Get("ExceptionClass")) { // empty lists
		return nil
	}
	require.True(x.t, got.accepted(), "%s: %s", target, got.body)
	for lines := json.NewDecoder(strings.NewReader(got.body)); ; {
		var item any
		err := lines.Decode(&item)
		if err == io.EOF {
			return items
		}
		require.NoError(x.t, err, target)
		if list, ok := item.([]any); ok {
			items = append(items, list...)
		} else {
			items = append(items, item)
		}
	}
}

// record adds the items of a response. In key, {field} stands for that field of the item, and {} for an item that is a text.
func (x *site) record(s snapshot, key, target string, only ...func(map[string]any) bool) {
	for _, item := range x.read("GET", target, "") {
		fields, isObject := item.(map[string]any)
		if len(only) == 0 || only[0](fields) {
			if !isObject {
				fields = map[string]any{"": item}
			}
			s.add(fill(key, fields), item)
		}
	}
}

func fill(key string, fields map[string]any) string {
	for name, value := range fields {
		if strings.Contains(key, "{"+name+"}") {
			key = strings.ReplaceAll(key, "{"+name+"}", fmt.Sprint(value))
		}
	}
	return key
}

func (x *site) snapshot() snapshot {
	s := snapshot{}
	for _, victim := range []string{"ann", "root"} {
		at := "/accounts/" + victim
		x.record(s, "account "+victim, at)
		x.record(s, "attribute "+victim+" {key}", at+"/attr")
		x.record(s, "identity "+victim+" {identity}", at+"/identities")
		x.record(s, "scope "+victim+" {}", at+"/scopes")
		x.record(s, "quota "+victim+" {rse}", at+"/usage/local")
		x.record(s, "quota "+victim+" global", at+"/limits/global")
		x.record(s, "rule "+victim+" {scope}:{name} {rse_expression}", at+"/rules")
		x.record(s, "subscription "+victim+" {name}", "/subscriptions/"+victim)
		x.record(s, "attributed "+victim+" {}", "/dids/user.eve/dids/search?type=collection&account="+victim)
		s.add("token "+victim, x.send(victim, request{method: "GET", target: "/accounts/whoami"}).status)
	}
	x.record(s, "login ddmlab {}", "/identities/accounts?type=USERPASS&identity_key=ddmlab")
	x.record(s, "login /CN=ann {}", "/identities/accounts?type=X509&identity_key=/CN%3Dann")
	x.recordDIDs(s)
	x.recordReplicas(s)
	x.recordSites(s)
	return s
}

// recordReplicas follows the change feed, which alone shows tombstones.
func (x *site) recordReplicas(s snapshot) {
	for _, item := range x.read("GET", fmt.Sprintf("/changes?follow=false&kind=replica&scope=user.ann&since=%d", x.revision), "") {
		e := item.(map[string]any)
		x.revision = int64(e["revision"].(float64))
		switch key := fill("replica {scope}:{name} {rse}", e); e["kind"] {
		case "replica.added", "replica.changed":
			x.replicas[key] = map[string]any{"state": e["new"], "tombstone": e["tombstone"], "path": e["path"]}
		case "replica.deleted":
			delete(x.replicas, key)
		}
	}
	for key, replica := range x.replicas {
		s.add(key, replica)
	}
}

func (x *site) recordDIDs(s snapshot) {
	var dids []map[string]any
	for _, name := range x.read("GET", "/dids/user.ann/dids/search?type=all", "") {
		dids = append(dids, map[string]any{"scope": "user.ann", "name": name})
	}
	body, err := json.Marshal(map[string]any{"dids": dids, "plugin": "ALL"})
	require.NoError(x.t, err)
	var files []map[string]any
	for _, item := range x.read("POST", "/dids/bulkmeta", string(body)) {
		meta := item.(map[string]any)
		name := fill("{scope}:{name}", meta)
		s.add("did "+name, meta)
		if meta["did_type"] == "FILE" {
			files = append(files, map[string]any{"scope": "user.ann", "name": meta["name"]})
		} else {
			x.record(s, "content "+name+" {scope}:{name}", "/dids/user.ann/"+strings.ReplaceAll(meta["name"].(string), "/", "%2F")+"/dids")
		}
	}
	x.record(s, "content user.ann:own.zip {scope}:{name}", "/archives/user.ann/own.zip/files")
	body, err = json.Marshal(map[string]any{"dids": files, "all_states": true})
	require.NoError(x.t, err)
	for _, item := range x.read("POST", "/replicas/list", string(body)) {
		file := item.(map[string]any)
		for pfn, about := range file["pfns"].(map[string]any) {
			s.add(fill("pfn {scope}:{name} ", file)+fill("{rse} ", about.(map[string]any))+pfn, true)
		}
	}
}

// recordSites adds the configuration, which is root's.
func (x *site) recordSites(s snapshot) {
	for _, name := range x.rses() {
		x.record(s, "quarantine "+name+" {path}", "/replicas/quarantine?rse="+name)
		x.record(s, "usage "+name+" {source}", "/rses/"+name+"/usage", func(u map[string]any) bool { return u["source"] == "storage" })
	}
	x.record(s, "request user.ann:locked FAR", "/requests/user.ann/locked/FAR")
	x.record(s, "export", "/export")
	x.record(s, "config", "/config")
	x.record(s, "setting", "/cluster/settings")
	x.record(s, "key {id}", "/cluster/signing-keys")
	x.record(s, "transfer limit {rse_expression}", "/requests/transfer_limits")
	x.record(s, "accounts {account}", "/accounts", func(a map[string]any) bool { return a["account"] != "eve" })
}
