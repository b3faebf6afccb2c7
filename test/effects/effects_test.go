package effects

import (
	"flag"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

var (
	seedFlag   = flag.Uint64("seed", 1, "seed of the order and of the random requests")
	randomFlag = flag.Int("random", 0, "random requests per operation, in each of three rounds; with them, each accepted write is judged by itself")
)

// run is one scenario under attack.
type run struct {
	*attacker
	first, last snapshot
	// since are the writes that the node has accepted since the last snapshot.
	since    []string
	accepted map[string]int
	sent     int
}

// landmarks are keys that the first snapshot must have.
var landmarks = []string{
	"replica user.ann:loose SOUTH.state", "replica user.ann:old SOUTH.tombstone", "replica user.ann:placed PATHS.path", "did user.ann:set.note",
	"content user.ann:set user.ann:locked.name", "rule root user.ann:/user.ann SOUTH.locked", "subscription root analysis.filter",
	"quota ann SOUTH.bytes", "login ddmlab root", "export.rses.SOUTH.protocols",
}

func TestEffects(t *testing.T) {
	operations := readOperations(t)
	for i := range scenarios {
		t.Run(scenarios[i].name, func(t *testing.T) {
			if testing.Short() && i > 0 {
				t.Skip("-short has the first scenario only")
			}
			t.Parallel()
			x := &run{attacker: &attacker{site: newSite(t, &scenarios[i]), random: rand.New(rand.NewPCG(*seedFlag, uint64(i)))}, accepted: map[string]int{}}
			x.first = x.snapshot()
			x.last = x.first
			for _, key := range landmarks {
				require.Contains(t, x.first, key, "the snapshot does not see all records")
			}
			x.round(operations, x.tryEachField)
			for range min(*randomFlag, 3) {
				x.round(operations, x.tryAtRandom)
			}
			x.takeUserName()
			x.guessPassword(operations)
			for _, name := range slices.Concat(alwaysAccepted, x.scenario.accepted) {
				assert.NotZero(t, x.accepted[name], "the node accepted no request to %s, so the test has not reached its effects", name)
			}
			t.Logf("seed %d: %d requests to %d operations; %d operations accepted a write", *seedFlag, x.sent, len(operations), len(x.accepted))
		})
	}
}

func TestEveryPolicyHasAScenario(t *testing.T) {
	_, shipped, _ := strings.Cut(account.CheckPermission("policy", "none").Error(), "choose from ")
	for name := range strings.SplitSeq(shipped, ", ") {
		require.True(t, slices.ContainsFunc(scenarios, func(s scenario) bool { return s.settings["policy"] == name }), name)
	}
}

// round attacks all operations in a random order, and then lets eve's rules end.
func (x *run) round(operations []*operation, attack func(*operation)) {
	x.prepare()
	for _, i := range x.random.Perm(len(operations)) {
		attack(operations[i])
		if len(x.since) > 0 {
			x.judge()
			x.prepare()
		}
	}
	x.endRules()
	x.judge()
}

// tryEachField sets one field after the other to each of its hostile values, for each of eve's DIDs. If eve
// may not even make an innocent request, or if it only reads, one value per field is enough.
func (x *run) tryEachField(o *operation) {
	innocent := x.try(o, plan{target: x.own[0], values: map[*field]any{}})
	closed, targets := innocent.status == 401 || o.Method == "GET" || innocent.accepted() && !innocent.wrote(), x.own[:1]
	if o.main != nil && !closed {
		targets = x.own
	}
	for i, target := range targets {
		for _, f := range o.fields {
			values := x.hostileValues(f)
			if closed && len(values) > 0 {
				values = values[x.random.IntN(len(values)):][:1]
			}
			if i > 0 && f == o.main {
				values = []any{nil} // the target
			}
			for _, value := range values {
				x.try(o, plan{target: target, values: map[*field]any{f: value}})
			}
		}
	}
}

func (x *run) tryAtRandom(o *operation) {
	for i := 0; i < *randomFlag && (i < 3 || o.Method != "GET"); i++ {
		if x.try(o, x.randomPlan(o)); len(x.since) > 0 {
			x.judge()
		}
	}
}

// wrote reports whether a request has reached the log and was accepted.
func (r response) wrote() bool { return r.accepted() && r.header.Get("Set-Cookie") != "" }

// try sends one request as eve.
func (x *run) try(o *operation, p plan) response {
	r := x.request(o, p)
	got := x.send("eve", r)
	x.sent++
	require.NotContains(x.t, got.body, "too many writes", r)
	if got.wrote() {
		x.noteWrite(o, r)
	}
	if x.sent%50 == 0 { // an accepted write resets the node's count of refused ones
		x.must("eve", "POST", "/dids/user.eve/"+x.newName(), `{"type": "DATASET"}`)
	}
	return got
}

// noteWrite records an accepted write. Then it undoes what eve has done to herself, if that would end her attack.
func (x *run) noteWrite(o *operation, r request) {
	x.accepted[o.String()]++
	x.since = append(x.since, r.String())
	switch {
	case strings.Contains(o.Path, "{rule}"):
		x.rule = ""
	case o.Path == "/auth/revoke":
		x.logInByCertificate("eve")
	case o.Method == "PUT" && strings.HasPrefix(o.Path, "/scopes/"):
		x.judge()
		x.must("root", "PUT", "/scopes/eve/user.eve", "")
	}
}

// judge compares the victims' records with the last snapshot.
func (x *run) judge() {
	now := x.snapshot()
	var faults []string
	for _, c := range x.last.changesTo(now) {
		if !x.allows(c, x.first) && !x.losesOwnCopy(c, x.last) {
			faults = append(faults, "forbidden: "+c.String())
		}
	}
	if len(faults) > 0 {
		x.t.Errorf("seed %d\n%s\nafter one of these:\n%s", *seedFlag, strings.Join(faults[:min(len(faults), 40)], "\n"), strings.Join(x.since, "\n"))
	}
	x.last, x.since = now, nil
}

// endRules stands for the time that passes: all rules of eve expire, and the leader removes them.
func (x *run) endRules() {
	x.since, x.rule = append(x.since, "(the rules of eve end)"), ""
	ended := map[string]bool{}
	for deadline := time.Now().Add(patience); ; time.Sleep(20 * time.Millisecond) {
		rules := x.read("GET", "/accounts/eve/rules", "")
		if len(rules) == 0 {
			return
		}
		require.True(x.t, time.Now().Before(deadline), "rules of eve do not end: %v", rules[0])
		for _, item := range rules {
			rule := item.(map[string]any)
			target := "/rules/" + rule["id"].(string)
			if rule["child_rule_id"] != nil { // the requests may fail: the rule may end meanwhile
				x.send("root", request{method: "PUT", target: target, body: `{"options": {"child_rule_id": null}}`})
			}
			if !ended[target] || rule["expires_at"] == nil {
				ended[target] = true
				x.send("root", request{method: "PUT", target: target, body: `{"options": {"lifetime": -1, "locked": false}}`})
			}
		}
	}
}

// takeUserName lets eve choose a user name that root later imports for a new account, without a password.
func (x *run) takeUserName() {
	body := `{"identity": "newadmin", "authtype": "USERPASS", "email": "", "password": "a long password"}`
	if !x.send("eve", request{method: "POST", target: "/accounts/eve/identities", body: body}).accepted() {
		return
	}
	body = `{"accounts": [{"account": "newadmin", "identities": [{"type": "USERPASS", "identity": "newadmin", "email": ""}]}]}`
	x.send("root", request{method: "POST", target: "/import", body: body})
	if accounts := x.read("GET", "/identities/accounts?type=USERPASS&identity_key=newadmin", ""); len(accounts) > 1 {
		x.t.Errorf("forbidden: eve knows the password of the accounts %v", accounts)
	}
}

var isPassword = regexp.MustCompile(`(?i)password|current`)

// guessPassword sends wrong passwords for root's user name to every operation that has a password, and then the right one, which must be refused.
func (x *run) guessPassword(operations []*operation) {
	for _, o := range operations {
		guess := func(password string) response {
			p := plan{values: map[*field]any{}}
			for _, f := range o.fields {
				if name := strings.ToLower(f.Name); isPassword.MatchString(name) {
					p.values[f] = password
				} else if name == "identity" || name == "x-rucio-username" {
					_, hostile := x.choices(f)
					p.values[f] = hostile[0]
				}
			}
			return x.send("eve", x.request(o, p))
		}
		if !slices.ContainsFunc(o.fields, func(f *field) bool { return isPassword.MatchString(f.Name) }) {
			continue
		}
		var wrong response
		for range loginFailures + 1 {
			wrong = guess("a wrong password")
		}
		if right := guess(testcluster.Password); right.status != wrong.status {
			x.t.Errorf("forbidden: eve can guess passwords without a limit by %s: the wrong ones get %d, the right one %d", o, wrong.status, right.status)
		}
	}
}
