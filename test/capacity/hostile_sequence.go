package main

import (
	"context"
	"crypto/rand"
	"fmt"
	"maps"
	"strings"
	"sync"
)

type object = map[string]any

const (
	hostileRSE = "SITE_SCRATCHDISK"
	// victimFiles is how many files the other account has.
	victimFiles = 1000
)

// sequence is a costly series of requests of the account eve. New names begin with the prefix.
type sequence struct {
	name string
	run  func(send func(method, path string, body any), prefix string)
}

var sequences = []sequence{
	{"waiting rules above files", func(send func(string, string, any), prefix string) { rulesAbove(send, prefix, true) }},
	{"active rules above files", func(send func(string, string, any), prefix string) { rulesAbove(send, prefix, false) }},
	{"one file in many datasets", func(send func(string, string, any), prefix string) {
		file := named("ann", "f", 1, nil)
		send("POST", "/dids", named("eve", prefix, 1000, object{"type": "DATASET", "dids": file}))
		for i := range 3 {
			send("POST", "/rules", rulesOf("eve", named("eve", prefix, 1000, nil), fmt.Sprint(i), false))
		}
		send("DELETE", "/dids/eve/"+prefix+"0/dids", object{"dids": file})
	}},
	{"long metadata for subscriptions", func(send func(string, string, any), prefix string) {
		note := object{"note": strings.Repeat("calib", 12_000)}
		for _, n := range []int{74, 100} { // the most that an account may store at once, and too much
			send("POST", "/dids", named("eve", fmt.Sprint(prefix, n, "."), n, object{"type": "DATASET", "meta": note}))
		}
		send("POST", "/dids/bulkdidsmeta", object{"dids": named("eve", prefix+"74.", 74, object{"meta": object{"events": 1}})})
	}},
	{"long metadata that expires", func(send func(string, string, any), prefix string) {
		meta := object{"remark": strings.Repeat("calib", 12_000)}
		send("POST", "/dids", named("eve", prefix, 70, object{"type": "DATASET", "meta": meta, "lifetime": 5}))
	}},
	{"largest bulk writes", func(send func(string, string, any), prefix string) {
		long := prefix + strings.Repeat("x", 200)
		send("POST", "/replicas", object{"rse": hostileRSE, "files": named("eve", long, 10_000, object{"bytes": 0})})
		send("POST", "/dids/eve/"+prefix+"set", object{"type": "DATASET", "dids": named("eve", long, 10_000, nil)})
		send("POST", "/dids/eve/"+prefix+"set/meta/project", object{"value": "x", "recursive": true})
		send("POST", "/rules", rulesOf("eve", []object{{"scope": "eve", "name": prefix + "set"}}, "0", false))
	}},
	{"many keys of metadata", func(send func(string, string, any), prefix string) {
		keys := object{}
		for i := range 5000 {
			keys[fmt.Sprint("k", i)] = i
		}
		send("POST", "/dids", named("eve", prefix, 50, object{"type": "DATASET"}))
		send("POST", "/dids/bulkdidsmeta", object{"dids": named("eve", prefix, 50, object{"meta": keys})})
	}},
	{"many files below a rule", func(send func(string, string, any), prefix string) {
		send("POST", "/dids/eve/"+prefix+"set", object{"type": "DATASET"})
		send("POST", "/rules", rulesOf("eve", []object{{"scope": "eve", "name": prefix + "set"}}, "0", false))
		send("POST", "/dids/eve/"+prefix+"set/dids", object{"rse": hostileRSE, "dids": named("eve", prefix, 10_000, object{"bytes": 0})})
	}},
	{"floods of small writes", func(send func(string, string, any), prefix string) {
		together(32, func(i int) { // each is so small that it is free
			send("POST", "/replicas", object{"rse": hostileRSE, "files": named("eve", fmt.Sprint(prefix, i, "."), 8, object{"bytes": 0})})
		})
	}},
	{"floods of medium writes", func(send func(string, string, any), prefix string) {
		together(16, func(i int) {
			send("POST", "/replicas", object{"rse": hostileRSE, "files": named("eve", fmt.Sprint(prefix, i, "."), 4000, object{"bytes": 0})})
		})
	}},
	{"writes that do not compress", func(send func(string, string, any), prefix string) {
		for _, n := range []int{30, 30, 130} { // the second is refused in apply, and the third does not fit into the log
			sets := named("eve", prefix, n, object{"type": "DATASET"})
			for i, set := range sets {
				set["meta"] = object{"noise": noise()[i*noiseBytes:][:noiseBytes]}
			}
			send("POST", "/dids", sets)
		}
	}},
	{"deleted records", func(send func(string, string, any), prefix string) {
		const set = "/dids/eve/emptied"
		send("POST", set, object{"type": "DATASET"})
		send("POST", set+"/dids", object{"rse": hostileRSE, "dids": named("eve", prefix, 10_000, object{"bytes": 0})})
		send("DELETE", set+"/dids", object{"dids": named("eve", prefix, 10_000, nil)})
		together(16, func(int) { send("POST", set+"/meta/project", object{"value": prefix, "recursive": true}) })
	}},
	{"console searches", func(send func(string, string, any), _ string) {
		for _, length := range []int{1000, 5000, 20_000} {
			send("GET", "/ui/search?whole=true&q="+strings.Repeat("%3C", length), nil)
		}
		send("GET", "/ui/search?whole=true&show=file&q=x", nil)
	}},
	{"change feed and lists", func(send func(string, string, any), _ string) {
		send("GET", "/changes?since=0&follow=false&kind="+strings.Repeat("rule,", 12_000), nil)
		send("GET", "/dids/eve/dids/search?type=all&long=true&name=*x*y*", nil)
		send("GET", "/rules?account=eve", nil)
	}},
}

// noiseBytes is nearly the size of the longest value of metadata.
const noiseBytes = 60_000

// noise returns random text for 130 such values.
var noise = sync.OnceValue(func() string {
	var text strings.Builder
	for text.Len() < 130*noiseBytes {
		text.WriteString(rand.Text())
	}
	return text.String()
})

// building lets one goroutine at a time build a body of the hostile account. Otherwise the other account would wait for
// the scheduler of this program, and that would count as a wait for the cluster.
var building sync.Mutex

// together runs n functions at once, and waits for them.
func together(n int, do func(i int)) {
	var all sync.WaitGroup
	for i := range n {
		all.Go(func() { do(i) })
	}
	all.Wait()
}

// rulesAbove puts rules on containers above a dataset, and then files of the other account into the dataset.
func rulesAbove(send func(string, string, any), prefix string, waiting bool) {
	set := []object{{"scope": "eve", "name": prefix + "set"}}
	send("POST", "/dids/eve/"+prefix+"set", object{"type": "DATASET"})
	send("POST", "/dids", named("eve", prefix, 500, object{"type": "CONTAINER", "dids": set}))
	for i := range 3 {
		send("POST", "/rules", rulesOf("eve", named("eve", prefix, 500, nil), fmt.Sprint(i), waiting))
	}
	send("POST", "/dids/eve/"+prefix+"set/dids", object{"dids": named("ann", "f", victimFiles, nil)})
}

// named returns n numbered DIDs, each with some more fields.
func named(scope, prefix string, n int, fields object) (all []object) {
	building.Lock()
	defer building.Unlock()
	for i := range n {
		d := object{"scope": scope, "name": fmt.Sprint(prefix, i)}
		maps.Copy(d, fields)
		all = append(all, d)
	}
	return all
}

// rulesOf returns the body for rules at the one RSE. Each variant spells it in another way.
func rulesOf(account string, on []object, variant string, waiting bool) object {
	return object{"dids": on, "account": account, "copies": 1, "rse_expression": hostileRSE + `\k=` + variant, "ask_approval": waiting}
}

// addAccounts makes an RSE, and ordinary accounts with quota there. They and root each get a scope of their name, and
// are logged in.
func (f *fleet) addAccounts(ctx context.Context, names ...string) (map[string]*caller, error) {
	root, err := f.logIn(ctx, "root")
	post := func(path string, body any) {
		if err == nil {
			err = root.post(ctx, 0, path, body)
		}
	}
	post("/rses/"+hostileRSE, object{})
	post("/accounts/root/scopes/root", nil)
	callers := map[string]*caller{"root": root}
	for _, name := range names {
		post("/accounts/"+name, object{"type": "USER", "email": ""})
		post("/accounts/"+name+"/identities", object{"identity": user, "authtype": "USERPASS", "email": ""})
		post("/accounts/"+name+"/scopes/"+name, nil)
		post("/accounts/"+name+"/limits/local/"+hostileRSE, object{"bytes": 1 << 40})
		if err == nil {
			callers[name], err = f.logIn(ctx, name)
		}
	}
	return callers, err
}

// prepareHostile makes the ordinary accounts ann and eve with quota, files of ann, 1,000 scopes and 20 subscriptions.
func prepareHostile(ctx context.Context, f *fleet) (ann, eve *caller, err error) {
	callers, err := f.addAccounts(ctx, "ann", "eve")
	post := func(path string, body any) {
		if err == nil {
			err = callers["root"].post(ctx, 0, path, body)
		}
	}
	post("/replicas", object{"rse": hostileRSE, "files": named("ann", "f", victimFiles, object{"bytes": 1})})
	for i := range 1000 {
		post(fmt.Sprint("/accounts/root/scopes/scope", i), nil)
	}
	for i := range 20 {
		post(fmt.Sprint("/subscriptions/root/calibration", i), object{"options": object{
			"filter": object{"note": []string{fmt.Sprint(".*(calib|test)[0-9]+_", i)}}, "comments": "", "lifetime": nil, "retroactive": false, "dry_run": false,
			"replication_rules": []object{{"copies": 1, "rse_expression": hostileRSE, "activity": "Debug"}},
		}})
	}
	return callers["ann"], callers["eve"], err
}
