package compat

const (
	first, second, third, fourth  = "2344e2c", "f97131b", "cda8fd51", "d985b5e1"
	fifth, sixth, seventh, eighth = "4fd6846e", "8e82ae73", "d5a42ebd", "3c958973"
	ninth, tenth, eleventh        = "e597a4f4", "79abfedb", "caf9cbd2"
	twelfth                       = "7697adcb"

	before020 = first + " " + second
	since010  = second + " " + third
	before030 = first + " " + since010

	// asIn020 is the reason where the releases differ from each other, and no answer serves both.
	asIn020 = "the answer of 0.2.0 stays"
)

// allowed lists how today's node and commands differ from those of the releases.
var allowed = []allowance{
	{second + " " + third + " " + fourth, `find two`, `.*new: "two/\.dapple-trash/marker"`, "a wrong result: without a marker, an empty mount point counted as the storage"},
	{third + " " + fourth + " " + fifth, `dapple replica list-bad --state SUSPICIOUS`, ` new: "s:f3  ONE  SUSPICIOUS .*`, "a wrong result: a purge relied on a copy that dapple check had found to be lost"},
	{first, `"password": "abc"`, `status: 201 became 400`, "a hole: passwords have a minimum length"},
	{first, `GET /accounts/idle`, `.*email: "" became null`, asIn020},
	{first, `lfn2pfn_algorithm .*unknown`, `status: 201 became 400`, "a wrong result: an unknown algorithm gave the paths of another"},
	{first, `GET /replicas/quarantine`, `status: 400 became 200`, "the route is new"},
	{first, `vary PUT /rses/VARIED/limits`, `.value=null: 200 became 400`, "null is no limit; both later releases refuse it"},
	{first, `vary POST /replicas/list`, `.(domain|schemes)="(7|\$\{long\})": 200 became 400`, "a wrong result: a misspelt value was accepted"},
	{first, `=wrong dapple import`, `status: 1 became 5`, asIn020},
	{before020, `POST /replicas .*"name": "last", "bytes": 10, "adler32": "0cc737eb"\}\]`, `status: 201 became 409`, "a wrong result: nothing was registered, and the replica stayed bad"},
	{second, `DELETE /replicas .*leased`, `status: 200 became 409`, "a hole: the mover could delete a new copy"},
	{second, `subscriptions/root/never`, `status: 201 became 400`, "a wrong result: the filter can never match"},
	{second, `vary (POST|PUT) /subscriptions`, `.options.filter.(project|scope)=\[\]: 201 became 400`, "a wrong result: the filter can never match"},
	{second, `vary POST /subscriptions`, `.*min_avg_file_size=(""|"\$\{long\}"|true|\[\]|\{\}): 201 became 400`, "a wrong result: a bound that is no number was ignored"},
	{second, `GET /subscriptions/root/failing`, `.*state: "ACTIVE" became "BROKEN"`, asIn020},
	{second, `dapple did meta s:set$`, ` new: "own:  1"`, asIn020},
	{second, `dapple did (list s|content)`, `.*"s:set  DATASET  -.*" became .*|.*(bytes|length): null became \d+`, asIn020},
	{second, `dapple cluster status`, ` new: "writes are accepted .*`, asIn020},
	{since010, `rse add LOGIN`, `status: 0 became 2`, "a wrong result: the login in the address was dropped without a word"},
	{third, `dapple did list none$`, `status: 7 became 0`, "0.1.0 accepted it; a warning names the scope"},
	{since010, `dapple check --rse ONE$`, `status: 2 became 0`, "the flags that were missing now have a default"},
	{since010, `WEB (0,5TB|1,500GB|1\.000)$`, `status: 0 became 2`, "a wrong result: in half of the world, the size was misread"},
	{since010, `run_number=8 --where run_number=7`, `status: 0 became 2`, "a wrong result: the first condition was ignored"},
	{third, `9e107d9d.* dapple import`, `status: 0 became 1`, "a wrong result: a cut MD5 was stored as an Adler-32"},
	{third, `7,NONE.* dapple import --dry-run`, `status: 0 became 1`, "a wrong result: the dry run passed what the import refused"},

	// 0.2.0 refused or misread these requests, which now have the outcome of 0.1.0 again.
	{third, `POST /replicas/(bad|suspicious).*\$\{long\}`, `status: 400 became 201`, "a long reason is cut"},
	{third, `dapple replica bad .*long`, `status: 1 became 0`, "a long reason is cut"},
	{third, `beside-bad`, `status: (409 became 201|404 became 200)`, "a bad replica does not stop the other files"},
	{before020, `"name": "last", "bytes": 99`, `status: 201 became 409`, "other content would make a lost file impossible to bring back"},
	{before020, `GET /dids/s/last`, `.*(adler32|bytes): .*`, "the lost file keeps its name"},
	{third, `GET /subscriptions/root/raw`, `.*(expired_at|lifetime|state): .*`, "a lifetime of 0 changes nothing"},
	{third, `GET /dids/s/raw.1/rules`, ` new: .*`, "a lifetime of 0 changes nothing"},
	{third, `POST /subscriptions/root/sized`, `status: 400 became 201`, "a size may be in quotes"},
	{third, `GET /dids/s/sized.1/rules`, ` new: .*`, "a size may be in quotes"},
}
