package share

import (
	"sync"
	"time"
)

const (
	// After a slow command, its account's writes are paused so that other accounts get a turn. The command must
	// take at least slowApply to apply, and also read or write at least heavyWork records. Time alone is not
	// enough, because on a busy machine a small command can take as long.
	slowApply, heavyWork = 50 * time.Millisecond, 10_000
	maxPause             = time.Second
	// recheck is the retry delay for an account's write that must wait because the node is still applying a slow
	// command of the same account.
	recheck = 10 * time.Millisecond
)

// Pace measures how long this node takes to apply the commands of each account, and holds back an account's writes
// for a while after a slow command. The per-account rate limit counts records and not time, so on a slow or busy
// node an account within that limit could still occupy the state machine all the time. Since feature level 12, Pace
// also keeps the debts of that limit. Pace is not part of the replicated state. It is safe for concurrent use.
type Pace struct {
	mu      sync.Mutex
	running string // the account whose command is being applied, or ""
	started time.Time
	alone   string // the account that issued the last command, or "" once another account has tried to write
	until   map[string]time.Time
	debts   map[string]debt
	// exempt is the account that need not wait for its debt: it issued the last command, and no other account has
	// tried to write since.
	exempt string
}

// Begin records that the node starts to apply a command of an account, so that its duration can be measured. Call
// it only for accounts that are subject to the per-account write limits.
func (p *Pace) Begin(account string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running, p.started, p.alone = account, now, account
}

// NoteWrite records that an account has submitted a write. An account is paused after a slow command only if other
// accounts also want to write, and this call reports them to Pace. It does nothing for a nil Pace.
func (p *Pace) NoteWrite(account string) {
	if p == nil || account == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.alone != account {
		p.alone = ""
	}
	if p.exempt != account {
		p.exempt = ""
	}
}

// IsAlone reports whether an account is the only writer, so that pausing it would help no other account: its last
// command has been applied, and no other account has tried to write since that command began.
func (p *Pace) IsAlone(account string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.alone == account && p.running == ""
}

// End records that the node has applied the command announced by Begin. work is the number of records that it read
// or wrote. If the command was slow and its work heavy, its account's writes are paused for twice the time it took,
// up to maxPause. For example, a command of 200 ms causes a pause of 400 ms.
func (p *Pace) End(took time.Duration, work int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running != "" && took >= slowApply && work >= heavyWork {
		if p.until == nil {
			p.until = map[string]time.Time{}
		}
		if end := p.started.Add(took + min(2*took, maxPause)); end.After(p.until[p.running]) {
			p.until[p.running] = end
		}
	}
	p.running = ""
}

// PausedUntil returns the end of an account's latest pause, or the zero time if it had none. A nil Pace has no pauses.
func (p *Pace) PausedUntil(account string) time.Time {
	if p == nil || account == "" {
		return time.Time{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.running == account && time.Since(p.started) >= slowApply { //nolint:forbidigo // pauses are not part of the state
		return time.Now().Add(recheck) //nolint:forbidigo // pauses are not part of the state
	}
	return p.until[account]
}
