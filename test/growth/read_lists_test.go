package growth

// A read is a request with an optional body, or a command. Root sends it, unless it begins with asAnn. A GET route or
// a page that no list names is measured as a narrow read without parameters.
const asAnn = "ann: "

const smallDIDs = `{"dids": [{"scope": "{scope}", "name": "{name}"}]}`

// narrowReads must need the same number of keys in a catalogue of any size.
var narrowReads = []string{
	"GET /accounts/{account}/permissions/{action}?object=ann", "GET /completeness?scope=s&name=zset", "GET /completeness?scope=s&name=zbox",
	"GET /identities/accounts?identity_key={identity}&type={type}", "GET /rses/{rse}/lfns2pfns?lfn=s:z0", "GET /rses/{rse}/usage?per_account=true",
	"GET /changes?follow=false&since=0",
	"GET /dids/{scope}/dids/search?name=zset", "GET /dids/{scope}/dids/search?type=file&name=z*", "GET /dids/{scope}/dids/search?type=file&guid={guid}",
	"GET /files/{scope}?prefix=z", "GET /files/{scope}?prefix=z&delimiter=/&totals=true", "GET /files/{scope}?prefix=z&fewer_copies_than=2",
	"GET /files/{scope}?rse=SMALL", "GET /ui/dids?scope=s&prefix=z", "dapple ls s:z",
	"GET /dumps/replicas?rse_expression=SMALL", "GET /locks/{rse}?did_type=dataset", "GET /locks/{scope}/{name}?did_type=dataset",
	"GET /replicas/bad/states?rse=SMALL", "GET /replicas/bad/summary?rse_expression=SMALL", "GET /replicas/suspicious?rse_expression=SMALL",
	"GET /replicas/quarantine?rse=SMALL", "GET /verification?rse=SMALL", "GET /verification?scope=s&name=zset", "GET /verification/unvouched?rse=SMALL",
	"GET /verification/unvouched?page_size=1",
	"GET /requests/list?request_states=Q&src_rse=SMALL&dst_rse=VACANT", "GET /requests/history/list?request_states=F&src_rse=SMALL&dst_rse=VACANT",
	"GET /rules?account=ann", "GET /rules?state=S", "GET /rules?rse=SMALL", "GET /rules?subscription_id={id}", "GET /rules?scope=s&name=zset",
	"GET /rules?state=O&account=ann", "GET /rules?account=root&rse=SMALL", "GET /rules?state=S&rse=DISK", "GET /rules?page_size=10",
	"GET /rules?may_use=SMALL", "GET /rules?rse=DISK&page_size=1", "GET /locks/DISK?did_type=dataset&page_size=1",
	"GET /dumps/replicas?rse_expression=DISK&page_size=1", "GET /trash?rule_id={rule}",
	"GET /trash?rse_expression=SMALL", "GET /trash?rse_expression=SMALL|VACANT", "GET /trash?id={entry}", "GET /trash?deleted_by=ann",
	"GET /trash?scope=s&prefix=z", asAnn + "GET /trash", asAnn + "GET /trash?rse_expression=DISK",
	"GET /trash?since=2999-01-01", "GET /trash?since=2999-01-01&scope=s", "GET /trash?since=2999-01-01&rse_expression=DISK",
	"POST /dids/bulkfiles " + smallDIDs, "POST /dids/bulkmeta " + smallDIDs, "POST /replicas/list " + smallDIDs, "POST /replicas/datasets_bulk " + smallDIDs,
	"POST /locks/bulk_locks_for_dids " + smallDIDs, `POST /replicas/exists {"dids": [{"scope": "s", "name": "z0"}]}`,
	`POST /replicas/dids {"rse": "SMALL", "pfns": ["file://localhost{folder}/small/s/z0"]}`,
	`POST /replicas/getdidsfromreplicas {"rse": "SMALL", "pfns": ["file://localhost{folder}/small/s/z0"]}`,
	`POST /deletions/paths {"rse": "SMALL", "pfns": ["file://localhost{folder}/small/s/z0"]}`,

	"GET /ui/", "GET /ui/rules", "GET /ui/rules?account=ann", "GET /ui/rules?rse=SMALL", "GET /ui/rules?state=STUCK", "GET /ui/trash", asAnn + "GET /ui/trash",
	"GET /ui/dids?scope=s&name=zset", "GET /ui/dids/s/z0", "GET /ui/dids/s/zbox", "GET /ui/timelines/s/z0", "GET /ui/bad", "GET /ui/bad?rse=SMALL",
	"GET /ui/copies", "GET /ui/copies?file=s:z0", "GET /ui/suggest/dids?did=s:z", "GET /ui/reports", "GET /ui/reports?show=growth", "GET /ui/reports?show=moved",

	"dapple whoami", "dapple health", "dapple usage ann", "dapple scope list", "dapple changes --since 0 --limit 10",
	"dapple get s:zset {fresh}", "dapple get s:zbox {fresh}", "dapple get s:z0 {fresh}", "dapple verify s:zset", "dapple verify s:zbox", "dapple verify s:z0",
	"dapple did list s:z*", "dapple did list s --where guid={guid}", "dapple did show s:zset", "dapple did show s:z0", "dapple did locations s:zset",
	"dapple did content s:zset", "dapple did files s:zset", "dapple did meta s:zset",
	"dapple replica list s:zset", "dapple replica list-bad --rse SMALL", "dapple replica list-waiting --rse VACANT", "dapple replica history --to VACANT",
	"dapple replica history s:z0",
	"dapple rule list --state STUCK", "dapple rule list --owner ann", "dapple rule list --did s:zset",
	"dapple rule list --rse SMALL", "dapple trash list --rule ffffffff", "dapple did restore {next_deleted}",
	"dapple rule list --keeps s:z0", "dapple rule show {rule}", "dapple rule locks {rule}", "dapple rule wait {rule}",
	"dapple subscription list", "dapple subscription show small --owner ann",
	"dapple rse list", "dapple rse show SMALL", "dapple rse usage SMALL", "dapple rse accounts SMALL", "dapple rse protocols SMALL", "dapple rse export",
	"dapple rse quarantined SMALL", "dapple rse drain SMALL --dry-run", "dapple check --rse SMALL --output {fresh}", "dapple dump - --rse SMALL",
	"dapple account list", "dapple account show ann", "dapple account identity ann", "dapple account quota ann", "dapple account may ann add_rule ann",
	"dapple report usage", "dapple report growth", "dapple report moved", "dapple report transfers", "dapple report links",
	"dapple trash list {entry}", "dapple trash list --by ann", "dapple trash list --rse SMALL", "dapple trash list s:z*", "dapple trash list s:z0 s:z1",
	"dapple trash list ann:zold0 s:z0 {entry}", asAnn + "dapple trash list", "dapple trash restore --wait {next_entry}",
	"dapple trash list --since 1ms", "dapple trash list s:* --since 1ms", "dapple trash list s:z* --since 30d",
	"dapple cluster status", "dapple cluster check-upgrade", "dapple cluster members", "dapple cluster setting", "dapple token keys", "dapple account api-key list",
}

// substitutes are the narrow reads of the routes for which the usual values of the variables name nothing.
var substitutes = map[string]string{
	"GET /redirect/{scope}/{name}": "GET /redirect/s/zweb0", "GET /ui/actions/{action}": "GET /ui/actions/delete-rule?rule={rule}",
	"GET /requests/{scope}/{name}/{rse}": "GET /requests/s/zwaits/VACANT", "GET /requests/history/{scope}/{name}/{rse}": "GET /requests/history/s/zwaits/VACANT",
}

// These are the only reasons for which a read may need more keys in a larger catalogue.
const (
	wholeCatalogue = "its answer is about the whole catalogue"
	wholeScope     = "its answer is about a whole scope"
	noIndex        = "it is a search without an index"
)

// wideReads need more keys in a larger catalogue. docs/operate/sizing.md lists those whose response can be small.
var wideReads = map[string]string{
	"GET /rules": wholeCatalogue, "GET /dumps/files": wholeCatalogue, "GET /dumps/replicas": wholeCatalogue, "GET /trash": wholeCatalogue,
	"GET /verification": wholeCatalogue, "GET /verification/unvouched": wholeCatalogue, "GET /replicas/bad/summary": wholeCatalogue,
	"GET /reports/datasets": wholeCatalogue, "GET /reports/space?by=project": wholeCatalogue,
	"GET /ui/reports?show=datasets": wholeCatalogue, "GET /ui/reports?show=space": wholeCatalogue, "GET /ui/unread": wholeCatalogue,
	"dapple report datasets": wholeCatalogue, "dapple report space --by project": wholeCatalogue,

	"GET /dids/{scope}": wholeScope, "GET /files/{scope}?fewer_copies_than=1": wholeScope, "GET /rules?scope=s": wholeScope,

	"GET /dids/{scope}/dids/search?type=file&name=*z0": noIndex, "GET /dids/{scope}/dids/search?project=none": noIndex,
	"GET /rules?activity=Debug": noIndex, "GET /ui/search?q=none&whole=true": noIndex,
	"dapple did list s --where project=none": noIndex, "POST /dids/deletion_preview " + smallDIDs: noIndex,
}

// notMeasured are the read routes and the commands that the test does not run, with the reason.
var notMeasured = joinReasons(map[string][]string{
	"it logs in": {
		"GET /auth/oidc", "GET /auth/oidc_code", "GET /auth/oidc_redirect", "GET /auth/oidc_refresh", "GET /auth/userpass", "GET /auth/x509",
		"GET /auth/x509/webui", "GET /auth/x509_proxy", "dapple login", "dapple logout",
	},
	"it copies the whole state":                   {"GET /cluster/backup", "GET /cluster/digest", "GET /ui/backup", "dapple cluster backup"},
	"it reports on the nodes, and reads no list":  {"GET /cluster/top", "GET /cluster/debug", "GET /ui/top", "dapple cluster top", "dapple cluster debug"},
	"it only refuses":                             {"GET /dids/new", "GET /replicas/{scope}", "GET /rules/{rule}/history"},
	"it reads a file, and no list":                {"GET /docs/{file}", "GET /credentials/signurl"},
	"it sends no request":                         commands("context list, context use, context delete, cluster-key, tls init, tls node, completion, man, version, cluster verify"),
	"it runs a service or works on a data folder": commands("serve, dev, notify, mover, shadow, skip-entry, cluster restore, cluster recover, cluster root-token"),
	"it changes the catalogue or the cluster": commands("put, add, free, import, migrate, bench, join-token, trash empty, scope add, " +
		"did add, did attach, did detach, did close, did reopen, did rename, did delete, " +
		"replica add, replica state, replica delete, replica restore, replica bad, replica suspicious, " +
		"rule add, rule update, rule move, rule approve, rule deny, rule delete, " +
		"subscription add, subscription update, subscription end, subscription touch, " +
		"rse add, rse mark, rse update, rse delete, rse attribute, rse protocol, rse limit, rse distance, rse transfers, rse shares, " +
		"rse set-protocol, rse delete-protocol, rse import, rse release, " +
		"account add-application, account remove-application, account add-reader, account grant, account api-key add, account api-key revoke, " +
		"account admin grant, account admin revoke, " +
		"account add, account delete, account suspend, account resume, account add-mover, account add-identity, account delete-identity, account limit, account set-password, " +
		"cluster join, cluster remove, cluster promote, cluster demote, cluster transfer-leader, cluster confirm-time, " +
		"token revoke, token rotate-key, token delete-key"),
})
