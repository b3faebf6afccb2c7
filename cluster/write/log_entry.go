package write

import (
	"errors"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// Clock stamps log entries with times that always increase. The zero value is ready to use. It is
// safe for concurrent use.
type Clock struct {
	now  func() time.Time // nil is time.Now
	mu   sync.Mutex
	last int64
}

// nextStamp returns the time for the next entry, in microseconds since 1970.
func (c *Clock) nextStamp() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.now == nil {
		c.now = time.Now
	}
	c.last = max(c.now().UnixMicro(), c.last+1)
	return c.last
}

// Entry is an encoded Raft log entry that holds one or more commands.
type Entry struct {
	data  []byte
	count int            // how many commands it has
	err   *command.Error // set if the entry's single command could not be encoded; data is then empty
}

// encodeEntries encodes commands as one log entry. It halves a group that is too large, so only a
// command that is too large alone fails. Entries are stamped in their order.
func encodeEntries(clock *Clock, commands []command.Command) []Entry {
	// Apply never defers the cluster's own commands, but clients can cause many expiries at once. So each begins an entry.
	for i := 1; i < len(commands); i++ {
		if commands[i].Type == command.TypeExpireDIDs {
			return append(encodeEntries(clock, commands[:i]), encodeEntries(clock, commands[i:])...)
		}
	}
	data, err := command.EncodeEntry(command.Entry{Time: clock.nextStamp(), Commands: commands})
	switch {
	case err == nil:
		return []Entry{{data: data, count: len(commands)}}
	case len(commands) > 1:
		half := len(commands) / 2
		return append(encodeEntries(clock, commands[:half]), encodeEntries(clock, commands[half:])...)
	case errors.Is(err, command.ErrEntryTooLarge):
		return []Entry{{count: 1, err: &command.Error{Code: command.CodeTooLarge, Message: "the command does not fit into a log entry", Err: err}}}
	default:
		return []Entry{{count: 1, err: &command.Error{Code: command.CodeInternal, Message: "the command cannot be encoded", Err: err}}}
	}
}
