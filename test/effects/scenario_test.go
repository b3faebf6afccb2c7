package effects

import (
	"cmp"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// scenario is a set of permissions, with the changes that they allow the hostile account eve to make to the victims' records.
type scenario struct {
	name string
	// settings are values of permission/<key>.
	settings map[string]string
	// scratch is the name of the RSE at which the policy lets every account register files, if open is set.
	scratch string
	open    bool
	// moverOf is the RSE whose mover eve is, or "".
	moverOf string
	// application makes eve an application at every RSE, with the folder /eve at PATHS.
	application bool
	// accepted are the operations, beyond alwaysAccepted, of which the server must accept a request. Otherwise the test has lost its way to them.
	accepted []string
}

var alwaysAccepted = []string{
	"POST /dids", "POST /dids/attachments", "POST /dids/{scope}/{name}", "POST /dids/{scope}/{name}/dids", "POST /dids/{scope}/{name}/meta",
	"POST /dids/{scope}/{name}/meta/{key}", "POST /dids/bulkdidsmeta", "POST /dids/sample", "POST /rules", "POST /replicas/suspicious",
}

const (
	registers = "POST /replicas"
	addsPaths = "POST /dirac/addfiles"
	editsRule = "PUT /rules/{rule}"
	movesRule = "POST /rules/{rule}/move"
	endsRule  = "DELETE /rules/{rule}"
	addsLogin = "POST /accounts/{account}/identities"
)

var scenarios = []scenario{
	{name: "generic", settings: policy("generic"), scratch: "A_SCRATCHDISK", open: true, accepted: []string{registers, addsPaths}},
	{name: "atlas", settings: policy("atlas"), scratch: "A_SCRATCHDISK", open: true, accepted: []string{registers, editsRule, endsRule}},
	{name: "belleii", settings: policy("belleii"), scratch: "A-TMP-SE", open: true, accepted: []string{registers, addsPaths, editsRule, movesRule}},
	{name: "cms", settings: policy("cms"), scratch: "A_SCRATCHDISK", accepted: []string{addsLogin, endsRule}},
	{name: "escape", settings: policy("escape"), scratch: "A_SCRATCHDISK", open: true, accepted: []string{registers}},
	{
		name: "self-service", scratch: "A_SCRATCHDISK", open: true,
		settings: map[string]string{
			"move_rule": "self", "reduce_rule": "self", "update_rule": "self", "manage_rule": "self", "del_rule": "self", "add_scope": "self",
			"add_account_identity": "self", "del_account_identity": "self", "add_subscription": "anyone", "update_subscription": "anyone",
		},
		accepted: []string{movesRule, editsRule, addsLogin, "POST /subscriptions/{account}/{subscription}"},
	},
	{
		name: "application", scratch: "A_SCRATCHDISK", open: true, application: true,
		accepted: []string{registers, editsRule, movesRule, endsRule, "PUT /replicas", "DELETE /replicas"},
	},
	{
		name: "mover", scratch: "A_SCRATCHDISK", open: true, moverOf: "NORTH",
		accepted: []string{"POST /transfers/lease", "POST /deletions/lease", "POST /replicas/damaged", "POST /replicas/quarantine", "PUT /rses/{rse}/usage"},
	},
}

func policy(name string) map[string]string { return map[string]string{"policy": name} }

// allowance is a kind of change, by the keys of a snapshot.
type allowance struct {
	why  string
	keys *regexp.Regexp
}

func allow(why, keys string) allowance { return allowance{why, regexp.MustCompile(keys)} }

// ofEveryAccount are the changes that all policies allow.
var ofEveryAccount = []allowance{
	allow("bookkeeping", `\.(updated_at|version|revision)$`),
	allow("a hint for people, which depends on the movers and rules of all accounts", `^request .*\.obstacle$`),
	allow("a lock keeps a replica that was to be deleted", `^replica user\.ann:old .*\.tombstone$`),
	allow("traces need no token", `^did .*\.(accessed_at|access_cnt)$`),
	allow("the owner of a scope may give it away", `^scope \S+ user\.eve$`),
}

// ofMover are the changes that the mover of NORTH may make.
var ofMover = []allowance{
	allow("its replicas and copies", `^(replica|request|pfn) \S+ NORTH\b`),
	allow("rules follow the states of its replicas", `^rule \S+ \S+ NORTH\.(state|locks_\w+|stuck_at|error|progress\S*)$`),
	allow("its storage", `^(quarantine|usage) NORTH\b`),
	allow("its progress", `^config\.(scrub|check)\.NORTH$`),
}

// newReplica finds the file, the RSE and the field in the key of a replica, of its PFN, or of the request for it.
var newReplica = regexp.MustCompile(`^(?:replica|pfn|request) (\S+ ([^\s.]+))(\.state$)?`)

// allows reports whether the scenario allows a change. first is the snapshot before eve's first request.
func (s *scenario) allows(c change, first snapshot) bool {
	matches := func(a allowance) bool { return a.keys.MatchString(c.key) }
	if slices.ContainsFunc(ofEveryAccount, matches) || s.moverOf != "" && slices.ContainsFunc(ofMover, matches) {
		return true
	}
	// While a rule of eve locks a replica, it counts for her and not for its owner. She must not raise the owner's bytes.
	if strings.HasSuffix(c.key, ".bytes_unlocked") {
		after, errAfter := strconv.Atoi(cmp.Or(c.after, "0"))
		atFirst, errFirst := strconv.Atoi(cmp.Or(first[c.key], "0"))
		return errAfter == nil && errFirst == nil && after <= atFirst
	}
	// Rules of eve ask for more replicas, which she cannot make available. She may register some at the open RSE.
	found := newReplica.FindStringSubmatch(c.key)
	if found == nil || first["replica "+found[1]+".state"] != "" {
		return false
	}
	return found[3] == "" || c.after != `"AVAILABLE"` || s.open && found[2] == s.scratch
}

// losesOwnCopy reports whether the file that ann is uploading has become lost after a mover had made its own replica
// available. The catalogue then cannot tell that replica from a real only copy. last is the snapshot before the change.
func (s *scenario) losesOwnCopy(c change, last snapshot) bool {
	wasAvailable := last["replica user.ann:uploading "+s.moverOf+".state"] == `"AVAILABLE"`
	return wasAvailable && c.key == "did user.ann:uploading.availability"
}
