package cluster

import (
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// directoryAge is the maximum age of the cached HTTP addresses and versions of the members. A lower value
// reads them from the state machine more often.
const directoryAge = time.Second

// directory caches each member's HTTP address and version from the state machine. It is safe for concurrent
// use.
type directory struct {
	// read returns each node's latest registration from the state machine. It holds the node's HTTP address and
	// version.
	read func() ([]*command.RegisterSession, error)

	mu   sync.Mutex
	at   time.Time
	byID map[string]*command.RegisterSession
}

// sequenceOf returns the sequence registration of a server, which holds its HTTP address and version. It returns nil
// if the server has registered no sequence.
func (d *directory) sequenceOf(serverID string) *command.RegisterSession {
	d.mu.Lock()
	defer d.mu.Unlock()
	// Reload the cache if it is old, or if it lacks this server, which may have registered since the last load.
	if d.byID[serverID] == nil || time.Since(d.at) > directoryAge {
		if all, err := d.read(); err == nil {
			d.at, d.byID = time.Now(), make(map[string]*command.RegisterSession, len(all))
			for _, r := range all {
				d.byID[r.GetServerId()] = r
			}
		}
	}
	return d.byID[serverID]
}
