package write

import (
	"slices"

	"github.com/dapple-catalogue/dapple/command"
)

// lane holds the queued proposals of one node, and serves its accounts round-robin, so that a busy account
// does not delay the others. Forwarded proposals keep their order, because their node has already interleaved
// its accounts.
type lane struct {
	from     command.SequenceID // sequence of the node that forwarded the proposals; zero for this node's own lane
	accounts []*accountQueue    // the queues of the accounts that have proposals
	cursor   int                // index of the account that is served next
	count    int
}

// accountQueue holds the proposals of one account.
type accountQueue struct {
	account string
	list    []*Proposal
}

// queueOf returns the queue of a proposal's account, which it creates if necessary.
func (l *lane) queueOf(p *Proposal) *accountQueue {
	account := p.issuer
	if p.forwarded {
		account = ""
	}
	for _, known := range l.accounts {
		if known.account == account {
			return known
		}
	}
	made := &accountQueue{account: account}
	l.accounts = append(l.accounts, made)
	return made
}

// add puts a proposal last among those of its account.
func (l *lane) add(p *Proposal) {
	to := l.queueOf(p)
	to.list = append(to.list, p)
	l.count++
}

// putBack puts a proposal first among those of its account.
func (l *lane) putBack(p *Proposal) {
	to := l.queueOf(p)
	to.list = slices.Insert(to.list, 0, p)
	l.count++
}

// peekNext returns the next proposal without removing it. The lane must not be empty.
func (l *lane) peekNext() *Proposal {
	l.cursor %= len(l.accounts)
	return l.accounts[l.cursor].list[0]
}

// removeNext removes the first proposal of the account that is served next, and moves on to the following account.
func (l *lane) removeNext() {
	l.cursor %= len(l.accounts)
	from := l.accounts[l.cursor]
	from.list = from.list[1:]
	l.count--
	if len(from.list) == 0 {
		l.accounts = slices.Delete(l.accounts, l.cursor, l.cursor+1)
		return // do not advance the round-robin cursor: removing the empty queue has moved the next account's to this index
	}
	l.cursor++
}

// removeIf removes the proposals that a condition holds for, and returns them.
func (l *lane) removeIf(condition func(*Proposal) bool) (dropped []*Proposal) {
	for _, from := range l.accounts {
		from.list = slices.DeleteFunc(from.list, func(p *Proposal) bool {
			if condition(p) {
				dropped = append(dropped, p)
				return true
			}
			return false
		})
	}
	l.accounts = slices.DeleteFunc(l.accounts, func(from *accountQueue) bool { return len(from.list) == 0 })
	l.count -= len(dropped)
	return dropped
}
