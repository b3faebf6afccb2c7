package shadow

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
)

// knownDifference is a way in which Dapple is meant to answer otherwise than Rucio.
type knownDifference struct {
	// route is a method and a path, what a difference. In both, * stands for any text.
	route, what string
	// when says for which requests, nil for all.
	when func(*exchange) bool
	// why says what differs, for the reader of the report.
	why string
}

// workOfDaemons is about the progress of rules, locks and usage.
const workOfDaemons = "Rucio's daemons do later, or on their own, what Dapple does at once or leaves to movers"

// knownDifferences has the differences of docs/reference/rucio-differences.md that a single answer can show. The first
// that fits counts. Keep them narrow: an answer that lacks a file or a replica must not pass for known.
var knownDifferences = [...]knownDifference{
	{"*", "Rucio *, Dapple 404 UnsupportedOperation", nil, "Dapple does not serve this route"},
	{"*", "Rucio 400 ValueError, Dapple 401 CannotAuthenticate", nil, "a missing token is 401"},
	{"GET *", "Rucio 200, Dapple 404 *NotFound", hasExpired, "what has expired is gone at once"},
	{"*", expiredItem, nil, "what has expired is gone at once"},

	{"GET /config", "$.policy*", nil, "Dapple also shows settings that were not changed"},
	{"GET /accounts*", "$*.email", answers(`"email": null`), "an account without an address has an empty one"},
	{"GET /dids/{scope}/{name}/dids/history", "$.[]", nil, "Dapple keeps detached DIDs in the change feed"},
	{"GET /rses*", "$*.missing_space", nil, "Dapple also shows what an RSE lacks of its MinFreeSpace"},
	{"GET /ping", "$.version", nil, "each server has its own version"},
	{"GET /auth/validate", "text", nil, "Dapple answers in JSON, Rucio in Python's notation"},
	{"GET /auth/*", "Rucio 206*, Dapple 401 CannotAuthenticate", nil, "a wrong password is 401 for every identity"},
	{"GET /auth/*", "Rucio 200*, Dapple 401 CannotAuthenticate", nil, "Dapple does not know this login, and uses that of --user"},
	{"GET /accounts/{account}", "Rucio 303, Dapple 200", nil, "/accounts/whoami answers without a redirect"},

	{"GET /replicas/{scope}/{name}", "$.*", mentions("select=random"), "the choice is random"},
	{"POST /replicas/list", "$.*", mentions("nrandom"), "the choice is random"},
	{"* /replicas*", "$.[].pfns.*.priority", nil, "without a client's place, Rucio sorts PFNs at random"},
	{"GET /replicas/{scope}/{name}", "$.[].pfns.*", mentions("schemes="), "Rucio takes each letter of schemes for a scheme"},
	{"GET /replicas/{scope}/{name}", "$.[].rses.*", mentions("schemes="), "Rucio takes each letter of schemes for a scheme"},
	{"GET /replicas/{scope}/{name}", "$.[]", endsInSlash, "Rucio takes the slash at the end for a part of the name"},
	{"* /replicas*", sharedPFN, nil, "Dapple lists a replica at each RSE, Rucio at one of those that share its PFN"},
	{"* /replicas*", "Rucio 200 empty, Dapple 404 DataIdentifierNotFound", nil, "an unknown DID is 404"},
	{"POST /replicas/list", "Rucio 200*, Dapple 400 ValueError", mentions("domain"), "unknown values of domain are refused"},
	{"POST /replicas/list", "Rucio 200*, Dapple 400 ValueError", mentions("schemes"), "unknown schemes are refused"},
	{"POST /replicas", "Rucio 201, Dapple 409 DataIdentifierAlreadyExists", nil, "a known file with another size or checksum is refused"},
	{"PUT /replicas", "Rucio 200*, Dapple 409 ReplicaIsLocked", nil, "a locked replica cannot be declared bad this way"},
	{"PUT /replicas", "Rucio 200*, Dapple 500 UnsupportedOperation", nil, "a bad replica cannot become temporarily unavailable"},
	{"GET /replicas/bad/states", "$.*", mentions("scope="), "Rucio ignores scope"},
	{"GET /dids/{scope}/dids/search", "$.*", searchesOwnKeys, "a search for your own keys respects type and scope"},

	{"GET /subscriptions*", "$*.state", answers(`"UPDATED"`), "Rucio marks subscriptions that it has processed"},
	{"GET *rules*", "$*.subscription_id", nil, "copied rules belong to no subscription"},
	{"GET /rules/*/history", "$*", nil, "the history of rules is not copied"},
	{"GET *rules*", "$*.locks_*_cnt", nil, workOfDaemons},
	{"GET *rules*", "$*.state", nil, workOfDaemons},
	{"GET *rules*", "$*.stuck_at", nil, workOfDaemons},
	{"GET *rules*", "$*.error", nil, workOfDaemons},
	{"GET /rules/{rule_id}/locks", "$*", nil, workOfDaemons},
	{"GET /locks/*", "$*", nil, workOfDaemons},
	{"GET /requests/*", "$*", nil, workOfDaemons},
	{"GET /accounts/{account}/usage*", "$*", nil, workOfDaemons},
	{"GET /rses/{rse}/accounts/usage", "$*", nil, workOfDaemons},
	{"GET /replicas/{scope}/{name}/datasets*", "$*", nil, workOfDaemons},
	{"GET /replicas/rse/{rse}", "$*", nil, workOfDaemons},
	{"POST /replicas/datasets_bulk", "$*", nil, workOfDaemons},
	{"GET /rses/{rse}/usage*", "$*", nil, workOfDaemons},

	{"POST /rses/{rse}", "Rucio 201, Dapple 400 ValueError", mentions("lfn2pfn_algorithm"), "unknown path algorithms are refused"},
	{"POST /rses/{rse}/attr/{key}", "Rucio 201, Dapple 400 ValueError", endsInAlgorithm, "unknown path algorithms are refused"},
}

// whyKnown returns why a difference is meant, or "".
func whyKnown(e *exchange, what string) string {
	for _, known := range knownDifferences {
		if fits(known.route, e.name()) && fits(known.what, what) && (known.when == nil || known.when(e)) {
			return known.why
		}
	}
	return ""
}

// mentions returns a condition that is true if the query or the body has a text.
func mentions(text string) func(*exchange) bool {
	return func(e *exchange) bool { return strings.Contains(e.query, text) || bytes.Contains(e.sent, []byte(text)) }
}

// answers returns a condition that is true if Rucio's answer has a text.
func answers(text string) func(*exchange) bool {
	return func(e *exchange) bool { return bytes.Contains(e.rucio.body, []byte(text)) }
}

func endsInSlash(e *exchange) bool { return strings.HasSuffix(e.path, "/") }

func endsInAlgorithm(e *exchange) bool { return strings.HasSuffix(e.path, "/lfn2pfn_algorithm") }

// searchKeys are the parameters of a search that concern every DID.
var searchKeys = strings.Fields("type name long limit offset recursive filters account created_before created_after created_at updated_at " +
	"expired_at closed_at accessed_at length bytes events guid md5 adler32 project datatype run_number stream_name prod_step version " +
	"campaign task_id panda_id lumiblocknr provenance phys_group transient monotonic hidden obsolete suppressed is_archive")

// searchesOwnKeys reports whether a search names a key of metadata that is none of Rucio's.
func searchesOwnKeys(e *exchange) bool {
	query, err := url.ParseQuery(e.query)
	for key := range query {
		key, _, _ = strings.Cut(key, ".") // length.gt
		if !slices.Contains(searchKeys, key) {
			return true
		}
	}
	return err != nil
}

// fits reports whether a text fits a pattern in which * stands for any text.
func fits(pattern, text string) bool {
	first, rest, more := strings.Cut(pattern, "*")
	if !more {
		return pattern == text
	}
	text, ok := strings.CutPrefix(text, first)
	if !ok {
		return false
	}
	for at := 0; at <= len(text); at++ {
		if fits(rest, text[at:]) {
			return true
		}
	}
	return false
}
