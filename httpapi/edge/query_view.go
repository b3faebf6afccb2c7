package edge

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

const (
	// queryCheck is the number of store reads after which a query checks whether it should continue.
	queryCheck = 256
	// lineTime is the time that a line of the answer gives back to its query, up to the limit.
	lineTime = 5 * time.Millisecond
)

// QueryView is the view of one query. It ends the query if the client leaves, or if the query runs
// for Limits.Query without producing enough lines. The time that the client takes to read does not
// count. On a route that may be long, a query that is takes a place among longReads.
type QueryView struct {
	state.View
	ctx   context.Context
	limit time.Duration
	until time.Time
	reads int
	lines int // since the last check
	err   error
	// untimed is set if limit does not count.
	untimed bool

	room    *longReads // nil on routes that are never long
	account string
	long    *longRead // nil until the query proves to be long
	resting bool      // its turn ended while the client read
}

func newQueryView(ctx context.Context, v state.View, limit time.Duration) *QueryView {
	return &QueryView{View: v, ctx: ctx, limit: limit, until: time.Now().Add(limit)}
}

// Untimed lifts the time limit, for dumps: they read the whole catalogue on purpose.
func (v *QueryView) Untimed() { v.untimed = true }

// ReferenceCache returns that of the view underneath.
func (v *QueryView) ReferenceCache() *kv.ReferenceCache { return kv.CacheOf(v.View) }

// Get implements kv.View.
func (v *QueryView) Get(key []byte) ([]byte, bool, error) {
	if v.isDue() && !v.mayContinue() {
		return nil, false, v.err
	}
	return v.View.Get(key)
}

// Scan implements kv.View.
func (v *QueryView) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	if v.isDue() && !v.mayContinue() {
		return v.err
	}
	return v.View.Scan(low, high, func(key, value []byte) (bool, error) {
		if v.isDue() && !v.mayContinue() {
			return false, v.err
		}
		return visit(key, value)
	})
}

// Close releases the view, and the place of a long query.
func (v *QueryView) Close() {
	if v.long != nil {
		v.long.end()
		v.long = nil
	}
	v.View.Close()
}

// isDue counts a read, and reports whether it is time to check the limits of the query.
func (v *QueryView) isDue() bool {
	v.reads++
	return v.reads%queryCheck == 0 || v.resting
}

// takeTurn lets other long queries work, and waits for the next turn of this one. The first time, it
// takes a place too, and returns a LimitError if there is none.
func (v *QueryView) takeTurn() (err error) {
	if v == nil || v.room == nil {
		return nil
	}
	began := time.Now()
	if v.long == nil {
		v.long, err = v.room.begin(v.ctx, v.account)
	} else {
		err = v.long.turn(v.ctx)
	}
	v.resting = false
	v.waited(time.Since(began))
	return err
}

// rest ends the turn of a query that waits for its client.
func (v *QueryView) rest() {
	if v != nil && v.long != nil {
		v.long.rest()
		v.resting = true
	}
}

// sent notes how long the client took for some bytes, which does not count for the query. It returns
// false if the client is too slow.
func (v *QueryView) sent(bytes int, took time.Duration) bool {
	v.waited(took)
	return v == nil || v.long == nil || v.long.keepsUp(bytes, took)
}

// mayContinue reports whether the query may continue; otherwise err says why not.
func (v *QueryView) mayContinue() bool {
	if v.err != nil {
		return false
	}
	if v.err = v.ctx.Err(); v.err == nil {
		v.err = v.takeTurn()
	}
	if v.err != nil {
		return false
	}
	now := time.Now()
	v.until = v.until.Add(time.Duration(v.lines) * lineTime)
	if latest := now.Add(v.limit); v.until.After(latest) {
		v.until = latest
	}
	v.lines = 0
	if now.After(v.until) && !v.untimed {
		v.err = command.Errorf(command.CodeTooManyItems,
			"the query has worked for %s and read %d records with too little to show: "+
				"narrow it down, or name fewer items at once (--query-timeout)", v.limit, v.reads)
	}
	return v.err == nil
}

// waited gives back time in which the query could not work.
func (v *QueryView) waited(d time.Duration) {
	if v != nil {
		v.until = v.until.Add(d)
	}
}

// line counts a line of the answer.
func (v *QueryView) line() {
	if v != nil {
		v.lines++
	}
}
