package httpapi

import (
	"slices"
	"strings"

	"github.com/dapple-catalogue/dapple/httpapi/edge"
)

// anyKeyRoutes lists, by method, the only routes that need a token and that a read-only API key may use. Never add one
// that changes anything, or whose response has a credential, as /cluster/backup has the signing keys. The handlers of
// /auth/revoke and /credentials/signurl limit such a key further.
var anyKeyRoutes = map[string]string{
	"GET": `/accounts /accounts/:account /accounts/:account/api-keys /accounts/:account/attr /accounts/:account/attr/:key
		/accounts/:account/identities /accounts/:account/limits /accounts/:account/limits/:rse /accounts/:account/limits/global
		/accounts/:account/limits/global/:expression /accounts/:account/limits/local /accounts/:account/limits/local/:rse
		/accounts/:account/permissions/:action /accounts/:account/rules /accounts/:account/scopes /accounts/:account/usage
		/accounts/:account/usage/:rse /accounts/:account/usage/global /accounts/:account/usage/global/:expression
		/accounts/:account/usage/history/:rse /accounts/:account/usage/local /accounts/:account/usage/local/:rse /accounts/whoami
		/archives/:scope/*name/files /auth/oidc_refresh /auth/renew /auth/validate /changes /cluster/feature-level /cluster/settings
		/cluster/settings/*setting /cluster/status /cluster/top /cluster/upgrade /completeness /config /config/:section /config/:section/:option
		/credentials/signurl /deletions/storages /dids/:guid/guid /dids/:scope /dids/:scope/*name /dids/:scope/*name/associated_rules
		/dids/:scope/*name/dids /dids/:scope/*name/dids/history /dids/:scope/*name/files /dids/:scope/*name/meta /dids/:scope/*name/parents
		/dids/:scope/*name/rules /dids/:scope/*name/status /dids/:scope/dids/search /dids/new /dumps/files /dumps/replicas /export
		/files/:scope /identities/:identity/:type/accounts /identities/accounts /locks/:rse /locks/:scope/*name /redirect/:scope/*name
		/redirect/:scope/*name/metalink /replicas/:scope /replicas/:scope/*name /replicas/:scope/*name/datasets
		/replicas/:scope/*name/datasets_vp /replicas/bad/states /replicas/bad/summary /replicas/quarantine /replicas/rse/:rse
		/replicas/suspicious /reports/datasets /reports/growth /reports/links /reports/moved /reports/space /reports/transfers /reports/usage
		/requests/:scope/*name/:rse /requests/history/:scope/*name/:rse /requests/history/list /requests/list /requests/metrics
		/requests/transfer_limits /rses /rses/:rse /rses/:rse/accounts/usage /rses/:rse/attr /rses/:rse/attr/:key
		/rses/:rse/distances/:destination /rses/:rse/lfns2pfns /rses/:rse/limits /rses/:rse/protocols /rses/:rse/protocols/:scheme
		/rses/:rse/usage /rses/:rse/usage/history /rules /rules/:rule /rules/:rule/analysis /rules/:rule/history /rules/:rule/locks
		/rules/:rule/neighbours /rules/:scope/*name/history /scopes /scopes/:account/scopes /scopes/owner /subscriptions
		/subscriptions/:account /subscriptions/:account/:subscription /subscriptions/:account/:subscription/rules
		/subscriptions/:account/:subscription/rules/states /subscriptions/:account/rules/states /subscriptions/id/:id
		/subscriptions/name/:subscription /trash /trash/usage /verification /verification/awaited /verification/unvouched`,
	"POST": `/auth/revoke /deletions/paths /dids/bulkfiles /dids/bulkmeta /locks/bulk_locks_for_dids /replicas/datasets_bulk /replicas/dids
		/replicas/exists /replicas/getdidsfromreplicas /replicas/list /dids/deletion_preview`,
}

// writingKeyRoutes lists the further routes of the other keys. They change data, and none administers.
var writingKeyRoutes = map[string]string{
	"POST": `/deletions/lease /deletions/report /dids /dids/:scope/*name /dids/:scope/*name/dids /dids/:scope/*name/meta
		/dids/:scope/*name/meta/:key /dids/attachments /dids/bulkdidsmeta /dids/resurrect /dids/sample /dirac/addfiles /replicas /replicas/bad
		/replicas/bad/dids /replicas/bad/pfns /replicas/badreplicas /replicas/changed /replicas/damaged /replicas/quarantine
		/replicas/suspicious /replicas/tombstone /replicas/verified /rules /rules/:rule/move /rules/:rule/reduce /transfers/lease
		/transfers/renew /transfers/report /trash/add /trash/empty /trash/lease /trash/report /trash/restore`,
	"PUT":    `/dids/:scope/*name/meta /dids/:scope/*name/status /replicas /replicas/tombstone /rses/:rse/usage /rules/:rule`,
	"DELETE": `/dids/:scope/*name/dids /dids/:scope/*name/meta /replicas /replicas/quarantine /rules/:rule`,
}

func withAPIKeys(routes []edge.Route) []edge.Route {
	for i, r := range routes {
		routes[i].ForAnyKey = slices.Contains(strings.Fields(anyKeyRoutes[r.Method]), r.Path)
		routes[i].ForWritingKey = slices.Contains(strings.Fields(writingKeyRoutes[r.Method]), r.Path)
	}
	return routes
}
