package main

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/internal/requests"
)

// smallRoutes says why the trial needs no step for some routes. Each pattern spells its routes out, so that it
// matches no later one. A star stands for a parameter of the path.
var smallRoutes = map[string][]string{
	"it writes one record of bounded size, or a few": {
		`(POST|DELETE) /(accountlimits(/local|/global)?/*|accounts/*/limits/(local|global))/*`,
		`(POST|PUT|DELETE) /accounts/*`, `(POST|DELETE) /accounts/*/(attr/*|identities|api-keys/*)`,
		`POST /accounts/*/(path_)?scopes/*`, `(POST|PUT) /scopes/*/*`, `PUT /identities/*/(userpass|x509)`, `PUT /auth/password`, `POST /auth/revoke`,
		`(POST|PUT|DELETE) /rses/*(/distances/*|/protocols/*)?`, `(POST|DELETE) /rses/*/attr/*`, `(PUT|DELETE) /rses/*/(limits|protocols/*/*(/*)?)`,
		`PUT /rses/*/usage`, `(PUT|DELETE) /requests/transfer_limits`, `(POST|PUT) /subscriptions/*/*`,
		`POST /cluster/(join-tokens|signing-keys)`, `DELETE /cluster/signing-keys/*`, `(PUT|DELETE) /cluster/(members|settings)/*`, `PUT /cluster/(leader|time)`,
	},
	"a cluster has at most 500 options":                 {`POST /config`, `DELETE /config/*(/*)?`, `PUT /config/*/*/*`},
	"it changes one DID":                                {`(POST|DELETE) /dids/*/*/meta`, `POST /replicas/(changed|damaged)`, `POST /trash/add`},
	"it marks at most 1,000 entries, as a restore does": {`POST /trash/empty`},
	"it is another name of a route in the trial":        {`POST /replicas/(badreplicas|getdidsfromreplicas)`},
	"it reads, and keeps one dataset or 1,000 paths":    {`POST /replicas/datasets_bulk`, `POST /deletions/paths`},
}

func TestTrialHasEveryWriteRoute(t *testing.T) {
	operations, err := requests.ReadOperations()
	require.NoError(t, err)
	var left []string
	steps := (&trial{bodiesCmd: &bodiesCmd{}}).steps()
	for _, o := range operations {
		isTried := slices.ContainsFunc(steps, func(s trialStep) bool { return s.route == o.String() })
		if !isTried && !slices.Contains([]string{http.MethodGet, http.MethodHead, http.MethodOptions}, o.Method) {
			left = append(left, o.String())
		}
	}
	for _, patterns := range smallRoutes {
		for _, pattern := range patterns {
			routes := regexp.MustCompile("^" + strings.ReplaceAll(pattern, "*", `\{\w+\}`) + "$")
			assert.True(t, slices.ContainsFunc(left, routes.MatchString), "%s matches no route that the trial lacks", pattern)
			left = slices.DeleteFunc(left, routes.MatchString)
		}
	}
	assert.Empty(t, left, "add the largest request of each route to trial.steps, or say in smallRoutes why it is small")
}
