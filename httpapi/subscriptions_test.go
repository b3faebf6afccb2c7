package httpapi

import (
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/apitest"
)

func TestStatesOfTheRulesOfSubscriptions(t *testing.T) {
	ts, _ := ruleServer(t)
	ts.Do("POST", "/subscriptions/root/all", `{"options": {"filter": {"scope": ["none"]}, "comments": "why", "lifetime": null, "retroactive": false,
		"replication_rules": [{"copies": 1, "rse_expression": "ONE", "activity": "Staging"}]}}`).Want(t, 201, "")
	states := "/subscriptions/root/all/rules/states"
	require.Equal(t, []any{[]any{"root", "all", nil, 0.0}}, ts.Do("GET", states, "").Want(t, 200, "").Lines(t))

	detailed := ts.Do("GET", states+"?include_details=true", "").Want(t, 200, "").Lines(t)
	require.Len(t, detailed, 1)
	line := detailed[0].(map[string]any)
	require.NotNil(t, line["last_processed"])
	delete(line, "last_processed")
	require.Equal(t, map[string]any{
		"account": "root", "name": "all", "state": nil, "count": 0.0, "subscription_state": "ACTIVE",
		"lifetime": nil, "expired_at": nil, "comments": "why",
	}, line)
	require.Len(t, ts.Do("GET", "/subscriptions/root/rules/states?include_details=true", "").Want(t, 200, "").Lines(t), 1)
	ts.Do("GET", states+"?include_details=perhaps", "").Want(t, 400, "TypeError")
}

func TestSubscriptionsRefuseUnknownStates(t *testing.T) {
	ts, _ := ruleServer(t)
	ts.Do("POST", "/subscriptions/root/all", `{"options": {"filter": {"scope": ["none"]}, "comments": "", "lifetime": null, "retroactive": false,
		"replication_rules": [{"copies": 1, "rse_expression": "ONE", "activity": "Staging"}]}}`).Want(t, 201, "")
	ts.Do("PUT", "/subscriptions/root/all", `{"options": {"state": "INACTIVE"}}`).Want(t, 400, "InvalidObject")
	ts.Do("PUT", "/subscriptions/root/all", `{"options": {"state": "I"}}`).Want(t, 201, "")
	require.Equal(t, "INACTIVE", ts.Do("GET", "/subscriptions/root/all", "").Want(t, 200, "").Lines(t)[0].(map[string]any)["state"])
}

// Rucio's client sends null for every option that does not change.
func TestUpdateOfSubscriptionKeepsLifetime(t *testing.T) {
	ts, _ := ruleServer(t)
	ts.Do("POST", "/subscriptions/root/all", `{"options": {"filter": {"scope": ["none"]}, "comments": "", "lifetime": 10, "retroactive": false,
		"replication_rules": [{"copies": 1, "rse_expression": "ONE", "activity": "Staging"}]}}`).Want(t, 201, "")
	ends := func() any {
		return ts.Do("GET", "/subscriptions/root/all", "").Want(t, 200, "").Lines(t)[0].(map[string]any)["lifetime"]
	}
	before := ends()
	require.NotNil(t, before)
	ts.Do("PUT", "/subscriptions/root/all", `{"options": {"comments": "because", "lifetime": null}}`).Want(t, 201, "")
	require.Equal(t, before, ends())
	ts.Do("PUT", "/subscriptions/root/all", `{"options": {"lifetime": false}}`).Want(t, 201, "")
	require.Nil(t, ends())
	ts.Do("PUT", "/subscriptions/root/all", `{"options": {"lifetime": 0.5}}`).Want(t, 201, "")
	require.NotNil(t, ends())
	ts.Do("PUT", "/subscriptions/root/all", `{"options": {"lifetime": true}}`).Want(t, 400, "InvalidObject")
}

// subscribe returns the status of a request for a subscription with some options other than the usual ones.
func subscribe(t *testing.T, ts *testServer, name, options string, status int, class string) {
	t.Helper()
	ts.Do("POST", "/subscriptions/root/"+name, `{"options": {"filter": {"scope": ["none"]}, "comments": null, "lifetime": 10, "retroactive": false,
		"replication_rules": [{"copies": 1, "rse_expression": "ONE", "activity": "Staging"}], `+options+`}}`).Want(t, status, class)
}

func shownSubscription(t *testing.T, ts *testServer, name string) map[string]any {
	t.Helper()
	return ts.Do("GET", "/subscriptions/root/"+name, "").Want(t, 200, "").Lines(t)[0].(map[string]any)
}

// Rucio's command line sends the priority as a text.
func TestSubscriptionTakesWhatRuciosCommandLineSends(t *testing.T) {
	ts, _ := ruleServer(t)
	subscribe(t, ts, "one", `"priority": "1"`, 201, "")
	shown := shownSubscription(t, ts, "one")
	require.Equal(t, 1.0, shown["policyid"])
	require.Nil(t, shown["comments"])
	ts.Do("PUT", "/subscriptions/root/one", `{"options": {"priority": "2"}}`).Want(t, 201, "")
	require.Equal(t, 2.0, shownSubscription(t, ts, "one")["policyid"])
	subscribe(t, ts, "many", `"replication_rules": [{"copies": "1", "lifetime": "3600", "rse_expression": "ONE", "activity": "Staging"}]`, 201, "")
}

func TestSubscriptionRefusesBadOptions(t *testing.T) {
	ts, _ := ruleServer(t)
	for _, c := range []struct{ options, class string }{
		{`"replication_rules": []`, "InvalidObject"},
		{`"replication_rules": null`, "InvalidObject"},
		{`"retroactive": null`, "KeyError"},
		{`"dry_run": null`, "KeyError"},
		{`"dry_run": "perhaps"`, "TypeError"},
		{`"lifetime": 1000000000000`, "InvalidObject"},
		{`"filter": {"pattern": ["x"]}`, "InvalidObject"},
		{`"filter": {"datatype": "AOD"}`, "InvalidObject"},
		{`"filter": {"split_rule": "true"}`, "InvalidObject"},
		{`"priority": "high"`, "InvalidObject"},
	} {
		subscribe(t, ts, "bad", c.options, 400, c.class)
	}
}

// Rucio takes an empty value for an option that is not given.
func TestSubscriptionIgnoresEmptyOptions(t *testing.T) {
	ts, _ := ruleServer(t)
	subscribe(t, ts, "empty", `"lifetime": 0, "priority": 0, "state": "I"`, 201, "")
	before := shownSubscription(t, ts, "empty")
	require.Equal(t, []any{nil, 3.0, "ACTIVE"}, []any{before["lifetime"], before["policyid"], before["state"]})
	ts.Do("PUT", "/subscriptions/root/empty", `{"options": {"filter": {}, "replication_rules": [], "comments": "", "lifetime": "", "priority": 0}}`).Want(t, 201, "")
	after := shownSubscription(t, ts, "empty")
	for _, key := range []string{"filter", "replication_rules", "lifetime", "policyid"} {
		require.Equal(t, before[key], after[key], key)
	}
	ts.Do("PUT", "/subscriptions/root/empty", `{"options": {"state": ""}}`).Want(t, 400, "InvalidObject")
}

// As in Rucio, a subscription that was deactivated is active again after any other change, until its end.
func TestChangeRevivesSubscription(t *testing.T) {
	ts, _ := ruleServer(t)
	subscribe(t, ts, "ended", `"lifetime": 100000`, 201, "") // the clock of the test is in 1970
	end := shownSubscription(t, ts, "ended")["lifetime"]
	ts.Do("PUT", "/subscriptions/root/ended", `{"options": {"state": "I"}}`).Want(t, 201, "")
	shown := shownSubscription(t, ts, "ended")
	require.Equal(t, "INACTIVE", shown["state"])
	require.Equal(t, end, shown["lifetime"])
	require.Equal(t, shown["updated_at"], shown["expired_at"])
	ts.Do("PUT", "/subscriptions/root/ended", `{"options": {"comments": "again"}}`).Want(t, 201, "")
	shown = shownSubscription(t, ts, "ended")
	require.Equal(t, "UPDATED", shown["state"])
	require.Equal(t, end, shown["lifetime"])
	require.Nil(t, shown["expired_at"])
}

func TestSubscriptionsOfAccountsByPattern(t *testing.T) {
	ts, _ := ruleServer(t)
	subscribe(t, ts, "one", `"priority": 1`, 201, "")
	for _, path := range []string{"/subscriptions/*", "/subscriptions/ro*/one"} {
		require.Len(t, ts.Do("GET", path, "").Want(t, 200, "").Lines(t), 1, path)
	}
	ts.Do("GET", "/subscriptions/x*", "").Want(t, 404, "SubscriptionNotFound")
	require.Empty(t, ts.Do("GET", "/subscriptions/root/other/rules/states", "").Want(t, 200, "").Lines(t))
}

func TestOnlyANegativeLifetimeEndsASubscription(t *testing.T) {
	ts, _ := ruleServer(t)
	for lifetime, state := range map[string]string{"0": "UPDATED", "0.0": "UPDATED", "-1": "INACTIVE"} {
		name := "s" + lifetime
		subscribe(t, ts, name, `"lifetime": null`, 201, "")
		ts.Do("PUT", "/subscriptions/root/"+name, `{"options": {"lifetime": `+lifetime+`}}`).Want(t, 201, "")
		ts.Do("PUT", "/subscriptions/root/"+name, `{"options": {"comments": "changed"}}`).Want(t, 201, "")
		shown := shownSubscription(t, ts, name)
		require.Equal(t, state, shown["state"])
		require.Equal(t, state == "INACTIVE", shown["expired_at"] != nil)
	}
}

func TestLifetimeZeroChangesNothingForAnyClient(t *testing.T) {
	ts, _ := ruleServer(t)
	subscribe(t, ts, "kept", `"lifetime": 100000`, 201, "") // the clock of the test is in 1970
	before := shownSubscription(t, ts, "kept")

	// The store of these tests does not unwrap a command that has an idempotency key.
	var once command.Once
	ts.Store.Fakes = apitest.Fakes{command.TypeOnce: func(_ changes.Tx, _ kv.Stamp, payload []byte) ([]byte, error) {
		return nil, proto.Unmarshal(payload, &once)
	}}
	ts.Do("PUT", "/subscriptions/root/kept", `{"options": {"lifetime": 0}}`,
		apitest.Header("User-Agent", "Go-http-client/1.1"), apitest.Header("Idempotency-Key", "k1")).Want(t, 201, "")
	var update command.UpdateSubscription
	require.NoError(t, proto.Unmarshal(once.Payload, &update))
	ts.Command(command.TypeUpdateSubscription, &update)

	after := shownSubscription(t, ts, "kept")
	require.Equal(t, "UPDATED", after["state"], "as after a request without options")
	require.Equal(t, before["lifetime"], after["lifetime"])
}

func TestSubscriptionSaysWhyItMakesNoRules(t *testing.T) {
	ts, _ := ruleServer(t)
	subscribe(t, ts, "many", `"filter": {}, "lifetime": null, "replication_rules": [{"copies": 5, "rse_expression": "ONE", "activity": "Staging"}]`, 201, "")
	require.Equal(t, []any{"ACTIVE", nil}, []any{shownSubscription(t, ts, "many")["state"], shownSubscription(t, ts, "many")["error"]})
	ts.Do("POST", "/dids/s/unlucky", `{"type": "DATASET"}`).Want(t, 201, "")
	shown := shownSubscription(t, ts, "many")
	require.Equal(t, "BROKEN", shown["state"])
	require.Contains(t, shown["error"], "s:unlucky: ")

	ts.Do("PUT", "/subscriptions/root/many", `{"options": {"replication_rules": [{"copies": 1, "rse_expression": "ONE", "activity": "Staging"}]}}`).Want(t, 201, "")
	shown = shownSubscription(t, ts, "many")
	require.Equal(t, []any{"UPDATED", nil}, []any{shown["state"], shown["error"]})
}

func TestSubscriptionRefusesFiltersThatNeverMatch(t *testing.T) {
	ts, _ := ruleServer(t)
	subscribe(t, ts, "bad", `"filter": {"did_type": ["DATASETS"]}`, 400, "InvalidObject")
	subscribe(t, ts, "good", `"filter": {"transient": ["None", "0"], "project": [null], "is_open": true}`, 201, "")
}
