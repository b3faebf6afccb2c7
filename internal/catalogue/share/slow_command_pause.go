package share

import (
	"sync"
	"time"
)

const (
	// A command is slow if applying it takes at least slowApply. It pauses its account only if it also reads or
	// writes at least heavyWork records, because on a busy machine a small command can take as long.
	slowApply, heavyWork = 50 * time.Millisecond, 10_000
	maxPause             = time.Second
	// recheck is the time after which an account may try again while its slow command is still being applied.
	recheck = 10 * time.Millisecond
)

// Pace measures how long this node takes to apply the commands of each account, and pauses accounts after slow
// commands. The Work limit counts only records, so on a slow or busy node an account within that limit could still
// occupy the state machine all the time. Pace is not part of the replicated state. It is safe for concurrent use.
type Pace struct {
	mu      sync.Mutex
	running string // the issuer of the running command
	started time.Time
	alone   string // the issuer of the last command, or "" once another account has written
	until   map[string]time.Time
}

// Begin records that the node starts to apply a command of an account to which the limits apply.
func (p *Pace) Begin(account string, now time.Time) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.running, p.started, p.alone = account, now, account
}

// NoteWrite notes that an account writes, or wants to. It does nothing for a nil Pace.
func (p *Pace) NoteWrite(account string) {
	if p == nil || account == "" {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.alone != account {
		p.alone = ""
	}
}

// IsAlone reports whether the last command of an account has ended, and no other account has written since it began.
func (p *Pace) IsAlone(account string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.alone == account && p.running == ""
}

// End records the end of the command that Begin started. After a slow command with much work, the account
// is paused for twice its duration, up to maxPause.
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
