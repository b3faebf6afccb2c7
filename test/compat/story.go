package compat

import "slices"

// story returns the steps that the release understands.
func (r release) story() []step {
	if !r.hasRules() {
		return append(slices.Clone(firstStory), lifetimePast)
	}
	return slices.Concat(firstStory, rulesStory)
}

// questions returns the questions that the release understands.
func (r release) questions() []question {
	asked := slices.Clone(firstQuestions)
	if r.hasRules() {
		asked = append(asked, rulesQuestions...)
	}
	if r.hasFiles() {
		asked = append(asked, filesQuestions...)
	}
	return asked
}

// step is a request that fills the catalogue. Each must succeed.
type step struct {
	method, path, body string
	key                string // Idempotency-Key
}

const (
	everyDomain  = `{"lan": {"read": 1, "write": 1, "delete": 1}, "wan": {"read": 1, "write": 1, "delete": 1, "third_party_copy_read": 1, "third_party_copy_write": 1}}`
	centuryOfOne = "3153600000" // a hundred years in seconds
)

// firstStory is what every release understands: records of every kind that 2344e2c has.
var firstStory = []step{
	{"POST", "/accounts/ann", `{"type": "USER", "email": "ann@example.org"}`, ""},
	{"POST", "/accounts/robot", `{"type": "SERVICE", "email": ""}`, ""},
	{"POST", "/accounts/higgs", `{"type": "GROUP", "email": "higgs@example.org"}`, ""},
	{"POST", "/accounts/idle", `{"type": "USER", "email": "idle@example.org"}`, ""},
	{"POST", "/accounts/gone", `{"type": "USER", "email": "gone@example.org"}`, ""},
	{"POST", "/accounts/ann/identities", `{"identity": "ann", "authtype": "USERPASS", "email": "a@example.org", "password": "a long password", "default": true}`, ""},
	{"POST", "/accounts/robot/identities", `{"identity": "/DC=org/CN=robot", "authtype": "X509", "email": "r@example.org", "default": true}`, ""},
	{"POST", "/accounts/higgs/identities", `{"identity": "SUB=7, ISS=https://issuer.example", "authtype": "OIDC", "email": "h@example.org"}`, ""},
	{"POST", "/accounts/ann/attr/admin", `{"key": "admin", "value": "True"}`, ""},
	{"POST", "/accounts/ann/attr/country", `{"key": "country", "value": "ch"}`, ""},
	{"POST", "/accounts/root/scopes/data", "", ""},
	{"POST", "/accounts/ann/scopes/user.ann", "", ""},
	{"PUT", "/accounts/idle", `{"status": "SUSPENDED"}`, ""},
	{"DELETE", "/accounts/gone", "", ""},

	{"POST", "/rses/DISK", `{"deterministic": true, "city": "Geneva"}`, ""},
	{"POST", "/rses/SECOND", `{"deterministic": true}`, ""},
	{"POST", "/rses/TAPE", `{"deterministic": false, "rse_type": "TAPE"}`, ""},
	{"POST", "/rses/CLOSED", `{"deterministic": true}`, ""},
	{"POST", "/rses/DROPPED", `{"deterministic": true}`, ""},
	{"POST", "/rses/DISK/protocols/davs", `{"scheme": "davs", "hostname": "disk.example", "port": 443, "prefix": "/dav/rucio", "impl": "rucio.rse.protocols.gfal.Default", "domains": ` + everyDomain + `}`, ""},
	{"POST", "/rses/DISK/protocols/srm", `{"scheme": "srm", "hostname": "disk.example", "port": 8443, "prefix": "/srm/rucio", "impl": "rucio.rse.protocols.gfal.Default", "domains": {"lan": {"read": 2, "write": 2, "delete": 2}, "wan": {"read": 2, "write": 2, "delete": 2}}, "extended_attributes": {"space_token": "DISK", "web_service_path": "/srm/managerv2?SFN="}}`, ""},
	{"POST", "/rses/SECOND/protocols/root", `{"scheme": "root", "hostname": "second.example", "port": 1094, "prefix": "//rucio", "impl": "rucio.rse.protocols.gfal.Default", "domains": ` + everyDomain + `}`, ""},
	{"POST", "/rses/TAPE/protocols/davs", `{"scheme": "davs", "hostname": "tape.example", "port": 443, "prefix": "/tape", "impl": "rucio.rse.protocols.gfal.Default", "domains": ` + everyDomain + `}`, ""},
	{"POST", "/rses/DISK/attr/site", `{"value": "GENEVA"}`, ""},
	{"POST", "/rses/DISK/attr/tier", `{"value": 1}`, ""},
	{"POST", "/rses/SECOND/attr/site", `{"value": "LYON"}`, ""},
	{"POST", "/rses/SECOND/attr/lfn2pfn_algorithm", `{"value": "identity"}`, ""},
	{"POST", "/rses/DISK/distances/SECOND", `{"distance": 2, "ranking": 2}`, ""},
	{"PUT", "/rses/DISK/limits", `{"name": "MinFreeSpace", "value": 1000}`, ""},
	{"PUT", "/rses/DISK/usage", `{"source": "storage", "used": 500, "free": 1500}`, ""},
	{"PUT", "/rses/CLOSED", `{"availability_write": false}`, ""},
	{"DELETE", "/rses/DROPPED", "", ""},

	{"POST", "/replicas", `{"rse": "DISK", "files": [
		{"scope": "data", "name": "f1", "bytes": 1000, "adler32": "0cc737eb", "md5": "d41d8cd98f00b204e9800998ecf8427e", "meta": {"guid": "11111111111111111111111111111111", "events": 10}},
		{"scope": "data", "name": "f2", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "f3", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "dir/with/slashes", "bytes": 9007199254740993, "adler32": "0cc737eb"},
		{"scope": "data", "name": "lost", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "doubtful", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "away", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "marked", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "all.zip", "bytes": 5000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "deleted", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "user.ann", "name": "plot.pdf", "bytes": 10, "adler32": "0cc737eb"}]}`, ""},
	{"POST", "/replicas", `{"rse": "SECOND", "files": [
		{"scope": "data", "name": "f1", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "f2", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "s.unavailable", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "s.copying", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "s.deleting", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "s.bad", "bytes": 1000, "adler32": "0cc737eb"},
		{"scope": "data", "name": "s.away", "bytes": 1000, "adler32": "0cc737eb"}]}`, ""},
	{"POST", "/replicas", `{"rse": "TAPE", "files": [{"scope": "data", "name": "f1", "bytes": 1000, "adler32": "0cc737eb", "pfn": "davs://tape.example:443/tape/2026/f1.raw"}]}`, ""},
	{"PUT", "/replicas", `{"rse": "SECOND", "files": [
		{"scope": "data", "name": "s.unavailable", "state": "U"}, {"scope": "data", "name": "s.copying", "state": "C"},
		{"scope": "data", "name": "s.deleting", "state": "B"}, {"scope": "data", "name": "s.bad", "state": "D"},
		{"scope": "data", "name": "s.away", "state": "T"}]}`, ""},
	{"DELETE", "/replicas", `{"rse": "DISK", "files": [{"scope": "data", "name": "deleted"}]}`, ""},

	{"POST", "/dids/data/set", `{"type": "DATASET", "meta": {"project": "data26", "run_number": 7}}`, ""},
	{"POST", "/dids/data/set/dids", `{"dids": [{"scope": "data", "name": "f1"}, {"scope": "data", "name": "f2"}, {"scope": "data", "name": "dir/with/slashes"}]}`, ""},
	{"POST", "/dids/data/closed", `{"type": "DATASET", "dids": [{"scope": "data", "name": "f3"}]}`, ""},
	{"PUT", "/dids/data/closed/status", `{"open": false}`, ""},
	{"POST", "/dids/data/monotonic", `{"type": "DATASET", "statuses": {"monotonic": true}, "dids": [{"scope": "data", "name": "f1"}]}`, ""},
	{"POST", "/dids/data/box", `{"type": "CONTAINER"}`, ""},
	{"POST", "/dids/data/box/dids", `{"dids": [{"scope": "data", "name": "set"}, {"scope": "data", "name": "closed"}]}`, ""},
	{"POST", "/dids/data/outer", `{"type": "CONTAINER", "dids": [{"scope": "data", "name": "box"}]}`, ""},
	{"POST", "/dids/data/empty", `{"type": "DATASET"}`, ""},
	{"POST", "/dids/data/lasting", `{"type": "DATASET", "lifetime": ` + centuryOfOne + `}`, ""},
	{"POST", "/dids/data/all.zip/dids", `{"dids": [{"scope": "data", "name": "inside1", "bytes": 10, "adler32": "0cc737eb"}, {"scope": "data", "name": "f2"}]}`, ""},
	{"POST", "/dids/user.ann/results", `{"type": "DATASET", "dids": [{"scope": "user.ann", "name": "plot.pdf"}]}`, ""},
	{"POST", "/dids/data/set/meta/campaign", `{"value": "mc26"}`, ""},
	{"POST", "/dids/data/set/meta/own_key", `{"value": {"nested": [1, 2.5, "text", null, true]}}`, ""},
	{"POST", "/dids/data/set/meta/big_number", `{"value": 9007199254740993}`, ""},
	{"POST", "/dids/data/f1/meta/quality", `{"value": "gut, très bon"}`, ""},

	{"POST", "/replicas/bad", `{"replicas": [{"scope": "data", "name": "lost", "rse": "DISK"}], "reason": "checksum"}`, ""},
	{"POST", "/replicas/suspicious", `{"pfns": ["davs://disk.example:443/dav/rucio/data/af/24/doubtful"], "reason": "slow"}`, ""},
	{"POST", "/replicas/bad/pfns", `{"pfns": ["root://second.example:1094//rucio/data/f2"], "reason": "no longer there", "state": "BAD"}`, ""},
	{"POST", "/replicas/tombstone", `{"replicas": [{"scope": "data", "name": "marked", "rse": "DISK"}]}`, ""},
	{"POST", "/replicas/quarantine", `{"rse": "DISK", "replicas": [{"path": "/dark/file1"}, {"path": "/dark/file2", "scope": "data", "name": "dark2"}]}`, ""},

	{"POST", "/dids/data/once", `{"type": "DATASET"}`, "made-once"},
}

// lifetimePast is for the first release, which stored lifetimes and never acted on them.
var lifetimePast = step{"POST", "/dids/data/past", `{"type": "DATASET", "lifetime": -5}`, ""}

// rulesStory is what f97131b has besides.
var rulesStory = []step{
	{"POST", "/accounts/ann/limits/local/DISK", `{"bytes": 1000000}`, ""},
	{"POST", "/accounts/ann/limits/local/SECOND", `{"bytes": -1}`, ""},
	{"POST", "/accounts/ann/limits/global/site=LYON", `{"bytes": 2000000}`, ""},
	{"POST", "/accounts/root/limits/local/DISK", `{"bytes": -1}`, ""},
	{"POST", "/accounts/root/limits/local/SECOND", `{"bytes": -1}`, ""},
	{"POST", "/rules", `{"dids": [{"scope": "data", "name": "closed"}], "account": "root", "copies": 1, "rse_expression": "DISK", "comment": "keep"}`, ""},
	{"POST", "/rules", `{"dids": [{"scope": "data", "name": "closed"}], "account": "root", "copies": 1, "rse_expression": "SECOND", "lifetime": ` + centuryOfOne + `, "priority": 4}`, ""},
	{"POST", "/rules", `{"dids": [{"scope": "data", "name": "box"}], "account": "ann", "copies": 2, "rse_expression": "site=GENEVA|site=LYON", "grouping": "DATASET", "locked": true}`, ""},
	{"POST", "/rules", `{"dids": [{"scope": "user.ann", "name": "plot.pdf"}], "account": "ann", "copies": 1, "rse_expression": "SECOND", "ask_approval": true}`, ""},
	{"POST", "/subscriptions/root/raw", `{"options": {"filter": {"scope": ["data"], "pattern": "raw.*", "did_type": ["DATASET"]}, "replication_rules": [{"copies": 1, "rse_expression": "DISK", "activity": "T0 Export"}], "comments": "raw data", "lifetime": null, "retroactive": false, "dry_run": false, "priority": 2}}`, ""},
	{"POST", "/dids/data/raw.1", `{"type": "DATASET", "dids": [{"scope": "data", "name": "f1"}]}`, ""},
	{"PUT", "/cluster/settings/path-algorithm/by-year", `{"value": "{scope}/2026/{name}"}`, ""},
	{"POST", "/dids/data/expired", `{"type": "DATASET", "dids": [{"scope": "data", "name": "f2"}], "lifetime": -5}`, ""},
}

// laterStory follows a flush. It adds records, and changes and deletes some that are in the table files.
var laterStory = []step{
	{"POST", "/accounts/late", `{"type": "USER", "email": "late@example.org"}`, ""},
	{"POST", "/replicas", `{"rse": "DISK", "files": [{"scope": "data", "name": "late", "bytes": 77, "adler32": "0cc737eb"}]}`, ""},
	{"POST", "/dids/data/empty/dids", `{"dids": [{"scope": "data", "name": "late"}]}`, ""},
	{"POST", "/dids/data/set/meta/campaign", `{"value": "mc27"}`, ""},
	{"PUT", "/replicas", `{"rse": "SECOND", "files": [{"scope": "data", "name": "s.copying", "state": "A"}]}`, ""},
	{"DELETE", "/replicas", `{"rse": "SECOND", "files": [{"scope": "data", "name": "s.unavailable"}]}`, ""},
	{"DELETE", "/rses/DISK/attr/tier", "", ""},
}

// question is a request that is asked of a release, and of all programs after it.
// {} stands for each of the names.
type question struct {
	method, path, body string
	names              []string
}

var firstQuestions = []question{
	{"GET", "/accounts", "", nil},
	{"GET", "/accounts/{}", "", accounts},
	{"GET", "/accounts/{}/attr", "", accounts},
	{"GET", "/accounts/{}/identities", "", accounts},
	{"GET", "/accounts/{}/scopes", "", accounts},
	{"GET", "/scopes", "", nil},
	{"GET", "/rses", "", nil},
	{"GET", "/rses?expression={}", "", []string{"site=GENEVA", "tier=1|TAPE", `*\DISK`}},
	{"GET", "/rses/{}", "", rses},
	{"GET", "/rses/{}/attr", "", rses},
	{"GET", "/rses/{}/protocols", "", rses},
	{"GET", "/rses/{}/limits", "", rses},
	{"GET", "/rses/{}/usage", "", rses},
	{"GET", "/rses/{}/usage/history", "", rses},
	{"GET", "/rses/DISK/distances/SECOND", "", nil},
	{"GET", "/rses/DISK/lfns2pfns?lfn=data:f1&lfn=data:dir/with/slashes", "", nil},
	{"GET", "/replicas/rse/{}", "", rses},
	{"GET", "/dids/{}/", "", []string{"data", "user.ann"}},
	{"GET", "/dids/data/dids/search?type={}", "", []string{"all", "dataset&long=true", "file&name=s.*", "dataset&project=data26", "all&quality=gut,%20tr%C3%A8s%20bon"}},
	{"GET", "/dids/{}", "", dids},
	{"GET", "/dids/{}/dids", "", dids},
	{"GET", "/dids/{}/files", "", dids},
	{"GET", "/dids/{}/parents", "", dids},
	{"GET", "/dids/{}/meta?plugin=ALL", "", dids},
	{"GET", "/replicas/{}", "", dids},
	{"GET", "/replicas/{}/datasets", "", dids},
	{"GET", "/archives/data/all.zip/files", "", nil},
	{"POST", "/replicas/list", `{"dids": [{"scope": "data", "name": "{}"}], "all_states": true}`, []string{
		"f1", "f2", "lost", "doubtful", "marked", "deleted", "inside1", "outer", "s.unavailable", "s.copying", "s.deleting", "s.bad", "s.away",
	}},
	{"POST", "/replicas/dids", `{"rse": "TAPE", "pfns": ["davs://tape.example:443/tape/2026/f1.raw"]}`, nil},
	{"GET", "/replicas/bad/states", "", nil},
	{"GET", "/replicas/bad/summary", "", nil},
	{"GET", "/replicas/suspicious", "", nil},
	{"GET", "/changes?since=0&follow=false", "", nil},
}

var rulesQuestions = []question{
	{"GET", "/replicas/quarantine?rse=DISK", "", nil},
	{"GET", "/cluster/settings", "", nil},
	{"GET", "/accounts/{}/limits", "", accounts},
	{"GET", "/accounts/{}/usage", "", accounts},
	{"GET", "/rses/{}/accounts/usage", "", rses},
	{"GET", "/rules", "", nil},
	{"GET", "/dids/{}/rules", "", dids},
	{"GET", "/locks/{}?did_type=dataset", "", rses},
	{"GET", "/subscriptions", "", nil},
	{"GET", "/requests/list?src_rse=DISK&dst_rse=SECOND&request_states=Q,W,S,P", "", nil},
}

var laterQuestions = []question{
	{"GET", "/accounts/late", "", nil},
	{"GET", "/replicas/data/late", "", nil},
}

var (
	accounts = []string{"root", "ann", "robot", "higgs", "idle", "gone"}
	rses     = []string{"DISK", "SECOND", "TAPE", "CLOSED", "DROPPED"}
	dids     = []string{
		"data/f1", "data/f2", "data/f3", "data/dir/with/slashes", "data/lost", "data/all.zip", "data/inside1", "data/deleted", "data/set", "data/closed",
		"data/monotonic", "data/box", "data/outer", "data/empty", "data/lasting", "data/past", "data/expired", "data/once", "data/raw.1",
		"user.ann/plot.pdf", "user.ann/results",
	}
)
