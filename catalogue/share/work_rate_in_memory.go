package share

import "time"

// debt is an account's use of the limit Work, as this node has measured it.
type debt struct {
	// paid is the time at which the account's past commands are paid off at its rate.
	paid time.Time
	// throttled is the end of the account's latest wait, or zero if it has never exceeded its burst allowance.
	throttled time.Time
}

// Applied describes a command of an account that is subject to the limit Work.
type Applied struct {
	Account string
	// Records is the number of records that the command has read and written, and Rate the value of Work.
	Records, Rate int
	// Logged is the log time of the command, and Started the time at which this node began to apply it.
	Logged, Started time.Time
	// Single is set if the node that sent the command had no earlier command pending.
	Single bool
}

// Charge adds a command to its account's debt, since feature level 12. Every node applies all commands, so the debt
// includes the writes that other nodes have received.
func (p *Pace) Charge(c Applied) {
	const allowance, longest = credit * time.Microsecond, maxDebt * time.Microsecond
	p.mu.Lock()
	defer p.mu.Unlock()
	// A replayed command was paid off long ago. But a log time in the future must not postpone the payment.
	begun := c.Started.Add(-max(c.Started.Sub(c.Logged), 0))
	d := p.debts[c.Account]
	// The only writer delays no other account, unless it builds a backlog.
	if p.exempt == c.Account && c.Single {
		d.paid, d.throttled = begun, earlier(d.throttled, begun)
	}
	// Some node has admitted this command. If the exemption also depended on this node's debt, a node that has counted
	// one command more could hold the account back for as long as it writes through the others.
	p.exempt = c.Account
	if c.Records > freeWork {
		owed := min(max(d.paid.Sub(begun), 0)+time.Duration(c.Records)*time.Second/time.Duration(c.Rate), longest)
		d.paid = begun.Add(owed)
		if owed > allowance {
			d.throttled = d.paid.Add(-allowance)
		}
	}
	if p.debts == nil {
		p.debts = map[string]debt{}
	}
	p.debts[c.Account] = d
}

// ThrottledUntil returns the end of an account's latest wait for the limit Work, or the zero time if it had none.
// The wait of the only writer ends now at the latest. A nil Pace throttles no account.
func (p *Pace) ThrottledUntil(account string, now time.Time) time.Time {
	if p == nil {
		return time.Time{}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.exempt == account {
		return earlier(p.debts[account].throttled, now)
	}
	return p.debts[account].throttled
}

func earlier(a, b time.Time) time.Time {
	if a.Before(b) {
		return a
	}
	return b
}
