package limits

import (
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"

	"github.com/dapple-catalogue/dapple/command"
)

const (
	// refusedBurst is the number of consecutive writes of an account that may be denied for lack of permission
	// before the account is rate-limited. A higher value tolerates a client that works through a long list of
	// forbidden names, but lets a hostile client add more useless entries to the Raft log.
	refusedBurst = 100
	// refusedInterval is the minimum time between two writes of an account once refusedBurst of its writes have been denied.
	refusedInterval = time.Second
	// refusedAccounts is the maximum number of accounts whose denied writes are tracked. The least recently denied are evicted.
	refusedAccounts = 4096
)

// DeniedWrites rate-limits accounts whose writes are repeatedly denied for lack of permission. Permissions are
// checked only when the state machine applies a command, so each denied write adds a useless entry to the Raft log.
// A successful write resets the account's limit. DeniedWrites is safe for concurrent use.
type DeniedWrites struct {
	mu   sync.Mutex
	seen *lru.Cache[string, *rate.Limiter]
}

func newDeniedWrites() (*DeniedWrites, error) {
	seen, err := lru.New[string, *rate.Limiter](refusedAccounts)
	return &DeniedWrites{seen: seen}, err
}

// Admit returns an Error if the account's writes have been denied for lack of permission too often in a row.
func (r *DeniedWrites) Admit(account string) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	known, found := r.seen.Peek(account)
	if !found {
		return nil
	}
	left := known.TokensAt(time.Now())
	if left >= 1 {
		return nil
	}
	after := time.Duration((1 - left) * float64(refusedInterval))
	return TooOften(limitRefused, after, "too many writes of account %s in a row were refused for lack of permission; try again later "+
		"(the limit is %d in a row, then one per %s)", account, refusedBurst, refusedInterval)
}

// Record counts a denied write against the account's limit, and resets the limit after a success.
func (r *DeniedWrites) Record(account string, code command.Code) {
	r.mu.Lock()
	defer r.mu.Unlock()
	known, found := r.seen.Get(account)
	switch {
	case code == command.CodeOK && found:
		r.seen.Remove(account)
	case code != command.CodeAccessDenied:
	case !found:
		known = rate.NewLimiter(rate.Every(refusedInterval), refusedBurst)
		r.seen.Add(account, known)
		fallthrough
	default:
		known.ReserveN(time.Now(), 1)
	}
}
