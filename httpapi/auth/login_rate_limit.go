package auth

import (
	"context"
	"crypto/sha256"
	"sync"
	"time"

	lru "github.com/hashicorp/golang-lru/v2"
	"golang.org/x/time/rate"

	"github.com/dapple-catalogue/dapple/httpapi/limits"
)

// loginLimit slows down clients that guess passwords. Each user from each source address may fail burst
// times in a row, and then once per interval. Once a source has sourceShare times as many failures across
// all users, every user from it may fail only once per interval, so other users behind the same address
// can still log in. Attempts that succeed cost nothing. There is no limit per user across sources, because
// an attacker could use it to lock the user out.
//
// An attempt is reserved before its password is checked, and finished afterwards, so that concurrent
// attempts count like consecutive ones. If the rest of the allowance is reserved, an attempt waits until
// the earlier ones finish.
type loginLimit struct {
	burst    int
	interval time.Duration
	queue    int // attempts for one user from one source that may wait
	now      func() time.Time

	mu   sync.Mutex
	seen *lru.Cache[string, *attemptCounter]
}

// attemptCounter tracks the login attempts of one source address, or of one user from that source.
type attemptCounter struct {
	failures *rate.Limiter // token bucket from which each failed login takes one token
	open     int           // attempts that are reserved and not finished
	waiting  int
	settled  chan struct{} // closed when the next attempt finishes
}

// maxLoginKeys is the maximum number of source addresses, and pairs of user and source, whose failed logins are
// tracked. Beyond it, the least recently seen are evicted.
const maxLoginKeys = 65536

// maxWaitingLogins is the maximum number of logins of one user from one source that may wait for earlier ones to
// finish. It is high because many jobs of one user start at once, and a waiting login costs only its connection.
const maxWaitingLogins = 1024

// sourceShare sets how many failed logins one source address may have across all users, as a multiple of one
// user's allowance. Beyond that, each user at that address may fail only once per interval.
const sourceShare = 4

func newLoginLimit(burst int, interval time.Duration, queue int) (*loginLimit, error) {
	seen, err := lru.New[string, *attemptCounter](maxLoginKeys)
	return &loginLimit{burst: burst, interval: interval, queue: queue, now: time.Now, seen: seen}, err
}

// reserveAttempt returns a function that finishes the attempt and must be called, or an limits.Error if too
// many attempts have failed. If the result depends on attempts in flight, it waits for them until the
// context ends.
func (l *loginLimit) reserveAttempt(ctx context.Context, source, user string) (settle func(failed bool), err error) {
	digest := sha256.Sum256([]byte(user)) // hash the user name to bound the size of the cache key
	pairKey := source + string(digest[:])
	for {
		l.mu.Lock()
		all, pair := l.counterFor(source, sourceShare*l.burst), l.counterFor(pairKey, l.burst)
		missing, wait := l.missingTokens(all, pair)
		if missing > 0 || wait && pair.waiting >= l.queue {
			l.dropIfIdle(source, all)
			l.dropIfIdle(pairKey, pair)
			l.mu.Unlock()
			if missing <= 0 {
				return nil, l.errLoginsOpen()
			}
			after := time.Duration(missing * float64(l.interval))
			return nil, limits.TooOften(limitLogin, after,
				"too many failed logins; try again in %s (the limit is %d in a row, then one per %s: --login-failures, --login-interval)",
				max(after, time.Second).Round(time.Second), l.burst, l.interval)
		}
		if !wait {
			all.open++
			pair.open++
			l.mu.Unlock()
			return func(failed bool) { l.finishAttempt(map[string]*attemptCounter{source: all, pairKey: pair}, failed) }, nil
		}
		settled := pair.settled
		pair.waiting++
		l.mu.Unlock()
		select {
		case <-settled:
		case <-ctx.Done():
			err = l.errLoginsOpen()
		}
		l.mu.Lock()
		pair.waiting--
		l.mu.Unlock()
		if err != nil {
			return nil, err
		}
	}
}

func (l *loginLimit) errLoginsOpen() error {
	return limits.OverShare(limitLogin, 0, "other logins of this user are being checked; try again later "+
		"(the limit is %d at once, less recent failures: --login-failures)", l.burst)
}

// missingTokens returns how many more tokens a user's rate limiter needs before it allows another login attempt. A
// result of 0 or less allows the attempt. all is the counter of the source address, and pair the counter of the
// user at that address. wait is true if the attempts in flight could use up the remaining tokens.
func (l *loginLimit) missingTokens(all, pair *attemptCounter) (missing float64, wait bool) {
	now, need := l.now(), 1.0
	if all.failures.TokensAt(now)-float64(all.open) < 1 {
		need = float64(l.burst)
	}
	left := pair.failures.TokensAt(now)
	return need - left, left-float64(pair.open) < need
}

// counterFor returns the counter of login attempts for a key, which names a source address or a user at one. If
// there is none, it creates one that allows burst failures in a row. The caller holds the lock.
func (l *loginLimit) counterFor(key string, burst int) *attemptCounter {
	known, found := l.seen.Get(key)
	if !found {
		known = &attemptCounter{failures: rate.NewLimiter(rate.Every(l.interval), burst), settled: make(chan struct{})}
		l.seen.Add(key, known)
	}
	return known
}

// finishAttempt releases a reserved attempt, counts it if it failed, and wakes the waiting logins.
func (l *loginLimit) finishAttempt(counted map[string]*attemptCounter, failed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for key, a := range counted {
		a.open--
		if failed {
			a.failures.AllowN(l.now(), 1)
			l.seen.Add(key, a) // the counter may have been evicted from the cache during the attempt
		}
		close(a.settled)
		a.settled = make(chan struct{})
		l.dropIfIdle(key, a)
	}
}

// dropIfIdle removes a counter of login attempts from the cache if it has no recent failures, and no attempts that
// are running or waiting. The caller holds the lock.
func (l *loginLimit) dropIfIdle(key string, a *attemptCounter) {
	if a.open == 0 && a.waiting == 0 && a.failures.TokensAt(l.now()) >= float64(a.failures.Burst()) {
		l.seen.Remove(key)
	}
}
