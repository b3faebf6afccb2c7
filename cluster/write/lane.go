package write

import (
	"slices"

	"github.com/dapple-catalogue/dapple/command"
)

// lane holds the proposals of one node. Its accounts take turns, so those of one do not wait behind
// the many of another. Proposals that another node has forwarded keep their order: accounts have taken
// turns there, and that node waits for the whole group.
type lane struct {
	from     command.SessionID // zero for this node's own
	accounts []*line           // those that have proposals
	turn     int               // the account that is next
	count    int
}

// line holds the proposals of one account.
type line struct {
	account string
	list    []*Proposal
}

// lineOf returns the line that a proposal belongs to, a new one where there is none.
func (l *lane) lineOf(p *Proposal) *line {
	account := p.issuer
	if p.forwarded {
		account = ""
	}
	for _, known := range l.accounts {
		if known.account == account {
			return known
		}
	}
	made := &line{account: account}
	l.accounts = append(l.accounts, made)
	return made
}

// add puts a proposal last among those of its account.
func (l *lane) add(p *Proposal) {
	to := l.lineOf(p)
	to.list = append(to.list, p)
	l.count++
}

// putBack puts a proposal first among those of its account.
func (l *lane) putBack(p *Proposal) {
	to := l.lineOf(p)
	to.list = slices.Insert(to.list, 0, p)
	l.count++
}

// next returns the proposal whose turn it is. The lane must not be empty.
func (l *lane) next() *Proposal {
	l.turn %= len(l.accounts)
	return l.accounts[l.turn].list[0]
}

// take removes what next returns.
func (l *lane) take() {
	l.turn %= len(l.accounts)
	from := l.accounts[l.turn]
	from.list = from.list[1:]
	l.count--
	if len(from.list) == 0 {
		l.accounts = slices.Delete(l.accounts, l.turn, l.turn+1)
		return // the next one has moved here
	}
	l.turn++
}

// drop removes the proposals that a condition holds for, and returns them.
func (l *lane) drop(condition func(*Proposal) bool) (dropped []*Proposal) {
	for _, from := range l.accounts {
		from.list = slices.DeleteFunc(from.list, func(p *Proposal) bool {
			if condition(p) {
				dropped = append(dropped, p)
				return true
			}
			return false
		})
	}
	l.accounts = slices.DeleteFunc(l.accounts, func(from *line) bool { return len(from.list) == 0 })
	l.count -= len(dropped)
	return dropped
}
