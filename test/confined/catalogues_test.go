package confined

import "strings"

// A script has one request of root per line: the method, the path and the body.

// ownScript adds the confined accounts team and guest. The team owns the scope team, and may read the scope lent.
var ownScript = `POST /rses/STORE {"deterministic": false}
POST /rses/DISK {}
POST /rses/SPARE {}
POST /rses/STORE/protocols/https ` + protocol("store") + `
POST /rses/DISK/protocols/https ` + protocol("disk") + `
POST /rses/SPARE/protocols/https ` + protocol("spare") + `
POST /accounts/team {"type": "CONFINED", "email": null}
POST /accounts/guest {"type": "CONFINED", "email": null}
POST /accounts/team/scopes/team
POST /accounts/root/scopes/lent
POST /accounts/team/attr/read.lent {"value": "true"}
POST /accounts/guest/attr/read.team {"value": "true"}
POST /rses/STORE/attr/application_folder.team {"value": "team"}
POST /rses/STORE/attr/application_accounts {"value": "team"}
POST /accounts/team/limits/local/STORE {"bytes": 1000}
POST /accounts/team/limits/local/DISK {"bytes": 1000}
POST /accounts/root/limits/local/STORE {"bytes": -1}
POST /accounts/root/limits/local/DISK {"bytes": -1}
POST /accounts/root/limits/local/SPARE {"bytes": -1}
` + contents("team", "", "team") + contents("lent", "", "root")

// foreignScript adds a scope that must make no difference, although it has datasets with the team's files.
var foreignScript = `POST /accounts/hushowner {"type": "CONFINED", "email": "hushmail@example.org"}
POST /accounts/hushowner/scopes/hushscope
POST /accounts/hushowner/limits/local/DISK {"bytes": 1000}
POST /accounts/hushowner/identities {"identity": "/CN=hushuser", "authtype": "X509", "email": ""}
POST /rses/STORE/attr/application_folder.hushowner {"value": "hushscope"}
POST /rses/STORE/attr/application_accounts {"value": "hushowner,team"}
` + contents("hushscope", "hush", "hushowner") + `POST /dids/hushscope/hushfile/meta/guid {"value": "` + foreignGUID + `"}
POST /replicas {"rse": "SPARE", "files": [{"scope": "hushscope", "name": "hushspare", "bytes": 1}]}
POST /replicas/quarantine {"rse": "STORE", "replicas": [{"path": "/hushdark"}]}
POST /trash/add {"rse": "STORE", "path": "/hushdark", "bytes": 1, "mover_time": 1767261600000000}
POST /dids/hushscope/hushparent {"type": "DATASET", "meta": {"hushkey": "hushvalue"}, "dids": [{"scope": "team", "name": "file"}, {"scope": "team", "name": "loose"}]}
POST /dids/hushscope/hushtop {"type": "CONTAINER", "dids": [{"scope": "team", "name": "set"}]}
`

// entanglingScript lets foreign items act on the team's. The team may notice that, but must not learn their names.
const entanglingScript = `POST /rules {"dids": [{"scope": "hushscope", "name": "hushparent"}, {"scope": "hushscope", "name": "hushtop"}], "account": "root", "copies": 1, "rse_expression": "STORE", "comment": "hushcomment"}
POST /dids/team/set/dids {"dids": [{"scope": "hushscope", "name": "hushloose"}]}
POST /dids/team/box/dids {"dids": [{"scope": "hushscope", "name": "hushset"}]}
POST /dids/team/pack.zip/dids {"dids": [{"scope": "hushscope", "name": "hushmember", "bytes": 1}]}
POST /dids/hushscope/hushpack.zip/dids {"dids": [{"scope": "team", "name": "file", "bytes": 1}]}
POST /replicas {"rse": "STORE", "files": [{"scope": "hushscope", "name": "hushsquatter", "bytes": 1, "pfn": "https://store.example:443/data/team/new"}]}
PUT /dids/hushscope/hushparent/status {"open": false}
`

const foreignGUID = "00000000000000000000000000000abc"

func protocol(host string) string {
	return `{"hostname": "` + host + `.example", "port": 443, "prefix": "/data", "impl": "x", "domains": {"wan": {"read": 1, "write": 1, "delete": 1}}}`
}

func pfnOf(scope, name string) string { return "https://store.example:443/data/" + scope + "/" + name }

// contents returns a script that fills a scope. All names begin with prefix.
func contents(scope, prefix, account string) string {
	script := ""
	for _, name := range []string{"~file", "~second", "~loose", "~bad", "~doomed", "~pack.zip"} {
		script += `POST /replicas {"rse": "STORE", "files": [{"scope": "@", "name": "` + name + `", "bytes": 1, "adler32": "00000001", ` +
			`"meta": {"colour": "~red"}, "pfn": "` + pfnOf("@", name) + `"}]}` + "\n"
	}
	script += `POST /dids/@/~set {"type": "DATASET", "dids": [{"scope": "@", "name": "~file"}, {"scope": "@", "name": "~second"}]}
POST /dids/@/~box {"type": "CONTAINER", "dids": [{"scope": "@", "name": "~set"}]}
POST /dids/@/~pack.zip/dids {"dids": [{"scope": "@", "name": "~member", "bytes": 1}]}
POST /rules {"dids": [{"scope": "@", "name": "~set"}], "account": "` + account + `", "copies": 1, "rse_expression": "DISK", "comment": "~why"}
POST /replicas/suspicious {"pfns": ["` + pfnOf("@", "~second") + `"], "reason": "~doubt"}
POST /replicas/bad {"replicas": [{"scope": "@", "name": "~bad", "rse": "STORE"}], "reason": "~rot"}
POST /replicas/tombstone {"replicas": [{"scope": "@", "name": "~doomed", "rse": "STORE"}]}
`
	return strings.NewReplacer("@", scope, "~", prefix).Replace(script)
}

// requestsOf splits a script.
func requestsOf(script string) (all []request) {
	for line := range strings.Lines(script) {
		parts := append(strings.SplitN(strings.TrimSpace(line), " ", 3), "")
		all = append(all, request{method: parts[0], target: parts[1], body: parts[2]})
	}
	return all
}

// request is a request to the API or the console. route names its operation or page.
type request struct{ route, method, target, body string }

func (r request) String() string { return r.method + " " + r.target + " " + r.body }
