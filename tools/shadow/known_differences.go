package shadow

import (
	"bytes"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
)

// knownDifference is an intended difference between the responses of Dapple and Rucio.
type knownDifference struct {
	// route is a pattern for the request's method and path, and what is a pattern for the description of how the
	// two responses differ. In both, * stands for any text.
	route, what string
	// when reports whether this known difference applies to a request and its responses. If it is nil, it always
	// does.
	when func(*exchange) bool
	// why says what differs, for the reader of the report.
	why string
}

// workOfDaemons is the explanation that the report gives when Rucio and Dapple show different progress of rules,
// locks or usage.
const workOfDaemons = "Rucio's daemons do later, or on their own, what Dapple does at once or leaves to movers"

// knownDifferences lists the differences in docs/reference/rucio-differences.md that a single response can show. The first
// match counts. Keep the entries narrow: a response that lacks a file or a replica must not count as known.
var knownDifferences = [...]knownDifference{
	{"*", "Rucio *, Dapple 404 UnsupportedOperation", nil, "Dapple does not serve this route"},
	{"*", "Rucio 400 ValueError, Dapple 401 CannotAuthenticate", nil, "a missing token is 401"},
	{"GET *", "Rucio 200, Dapple 404 *NotFound", hasExpired, "what has expired is gone at once"},
	{"*", expiredItem, nil, "what has expired is gone at once"},

	{"GET /config", "$.policy*", nil, "Dapple also shows settings that were not changed"},
	{"GET /accounts*", "$*.email", responseContains(`"email": null`), "an account without an address has an empty one"},
	{"GET /dids/{scope}/{name}/dids/history", "$.[]", nil, "Dapple keeps detached DIDs in the change feed"},
	{"GET /rses*", "$*.missing_space", nil, "Dapple also shows what an RSE lacks of its MinFreeSpace"},
	{"GET /ping", "$.version", nil, "each server has its own version"},
	{"GET /auth/validate", "text", nil, "Dapple answers in JSON, Rucio in Python's notation"},
	{"GET /auth/*", "Rucio 206*, Dapple 401 CannotAuthenticate", nil, "a wrong password is 401 for every identity"},
	{"GET /auth/*", "Rucio 200*, Dapple 401 CannotAuthenticate", nil, "Dapple does not know this login, and uses that of --user"},
	{"GET /accounts/{account}", "Rucio 303, Dapple 200", nil, "/accounts/whoami answers without a redirect"},

	{"GET /replicas/{scope}/{name}", "$.*", requestContains("select=random"), "the choice is random"},
	{"POST /replicas/list", "$.*", requestContains("nrandom"), "the choice is random"},
	{"* /replicas*", "$.[].pfns.*.priority", nil, "without a client's place, Rucio sorts PFNs at random"},
	{"GET /replicas/{scope}/{name}", "$.[].pfns.*", requestContains("schemes="), "Rucio takes each letter of schemes for a scheme"},
	{"GET /replicas/{scope}/{name}", "$.[].rses.*", requestContains("schemes="), "Rucio takes each letter of schemes for a scheme"},
	{"GET /replicas/{scope}/{name}", "$.[]", endsInSlash, "Rucio takes the slash at the end for a part of the name"},
	{"* /replicas*", sharedPFN, nil, "Dapple lists a replica at each RSE, Rucio at one of those that share its PFN"},
	{"* /replicas*", "Rucio 200 empty, Dapple 404 DataIdentifierNotFound", nil, "an unknown DID is 404"},
	{"POST /replicas/list", "Rucio 200*, Dapple 400 ValueError", requestContains("domain"), "unknown values of domain are refused"},
	{"POST /replicas/list", "Rucio 200*, Dapple 400 ValueError", requestContains("schemes"), "unknown schemes are refused"},
	{"POST /replicas", "Rucio 201, Dapple 409 DataIdentifierAlreadyExists", nil, "a known file with another size or checksum is refused"},
	{"POST *", "Rucio 201*, Dapple 409 FileConsistencyMismatch", nil, "a registration that contradicts its replica's path or state is refused"},
	{"PUT /replicas", "Rucio 200*, Dapple 409 FileConsistencyMismatch", requestContains(`"path"`), "a deterministic RSE refuses another path"},
	{"PUT /replicas", "Rucio 200*, Dapple 409 ReplicaIsLocked", nil, "a locked replica cannot be declared bad this way"},
	{"PUT /replicas", "Rucio 200*, Dapple 500 UnsupportedOperation", nil, "a bad replica cannot become temporarily unavailable"},
	{"GET /replicas/bad/states", "$.*", requestContains("scope="), "Rucio ignores scope"},
	{"GET /dids/{scope}/dids/search", "$.*", searchesOwnKeys, "a search for your own keys respects type and scope"},

	{"GET /subscriptions*", "$*.state", responseContains(`"UPDATED"`), "Rucio marks subscriptions that it has processed"},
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

	{"POST /rses/{rse}", "Rucio 201, Dapple 400 ValueError", requestContains("lfn2pfn_algorithm"), "unknown path algorithms are refused"},
	{"POST /rses/{rse}/attr/{key}", "Rucio 201, Dapple 400 ValueError", endsInAlgorithm, "unknown path algorithms are refused"},
}

// unknownName matches Dapple's refusal of a name that Rucio does not know either, and ignores.
var unknownName = regexp.MustCompile(`"unknown (key|parameter) '`)

// whyKnown returns the explanation of an intended difference from Dapple's response, or "" for an unexpected one.
func whyKnown(e *exchange, dapple *reply, what string) string {
	if dapple.status == http.StatusBadRequest && unknownName.Match(dapple.body) {
		return "unknown parameters and keys are refused"
	}

	for _, known := range knownDifferences {
		if matchesPattern(known.route, e.formatRoute()) && matchesPattern(known.what, what) && (known.when == nil || known.when(e)) {
			return known.why
		}
	}
	return ""
}

// requestContains returns a condition that holds if the request's query or body contains a text.
func requestContains(text string) func(*exchange) bool {
	return func(e *exchange) bool { return strings.Contains(e.query, text) || bytes.Contains(e.sent, []byte(text)) }
}

// responseContains returns a condition that holds if Rucio's response contains a text.
func responseContains(text string) func(*exchange) bool {
	return func(e *exchange) bool { return bytes.Contains(e.rucio.body, []byte(text)) }
}

func endsInSlash(e *exchange) bool { return strings.HasSuffix(e.path, "/") }

func endsInAlgorithm(e *exchange) bool { return strings.HasSuffix(e.path, "/lfn2pfn_algorithm") }

// searchKeys are the options and built-in metadata keys of a search for DIDs.
var searchKeys = strings.Fields("type name long limit offset recursive filters account created_before created_after created_at updated_at " +
	"expired_at closed_at accessed_at length bytes events guid md5 adler32 project datatype run_number stream_name prod_step version " +
	"campaign task_id panda_id lumiblocknr provenance phys_group transient monotonic hidden obsolete suppressed is_archive")

// searchesOwnKeys reports whether a search uses a user-defined metadata key.
func searchesOwnKeys(e *exchange) bool {
	query, err := url.ParseQuery(e.query)
	for key := range query {
		key, _, _ = strings.Cut(key, ".") // strips an operator, as in length.gt
		if !slices.Contains(searchKeys, key) {
			return true
		}
	}
	return err != nil
}

// matchesPattern reports whether a text fits a pattern in which * stands for any text.
func matchesPattern(pattern, text string) bool {
	first, rest, more := strings.Cut(pattern, "*")
	if !more {
		return pattern == text
	}
	text, ok := strings.CutPrefix(text, first)
	if !ok {
		return false
	}
	for at := 0; at <= len(text); at++ {
		if matchesPattern(rest, text[at:]) {
			return true
		}
	}
	return false
}
