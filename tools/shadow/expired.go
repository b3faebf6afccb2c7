package shadow

import (
	"slices"
	"time"
)

// expiredItem is the label for a known difference between the two servers' responses: Rucio still lists an expired
// DID or rule, and Dapple does not. Dapple removes such items at once, Rucio only when a daemon runs.
const expiredItem = "something that has expired"

// dropExpired takes the lists that Rucio and Dapple returned for the same request. If Rucio's is longer and
// contains expired DIDs or rules, it removes the expired items from both, and sets dropped. Rucio keeps listing
// such items until a daemon removes them. The caller must still compare the remaining items.
func dropExpired(rucio, dapple any) (theirs, ours any, dropped bool) {
	ofRucio, listed := rucio.([]any)
	ofDapple, both := dapple.([]any)
	if !listed || !both || len(ofRucio) <= len(ofDapple) || !slices.ContainsFunc(ofRucio, hasEnded) {
		return rucio, dapple, false
	}
	return slices.DeleteFunc(slices.Clone(ofRucio), hasEnded), slices.DeleteFunc(slices.Clone(ofDapple), hasEnded), true
}

// hasExpired reports whether Rucio's response is an expired DID or rule.
func hasExpired(e *exchange) bool {
	shown, _ := e.rucio.decodeBody()
	return hasEnded(shown)
}

// hasEnded reports whether the lifetime of a DID or a rule is over.
func hasEnded(item any) bool {
	for _, key := range [...]string{"expired_at", "expires_at"} {
		text, _ := asObject(item)[key].(string)
		if ends, err := time.Parse(timeLayout, text); err == nil && ends.Before(time.Now()) {
			return true
		}
	}
	return false
}
