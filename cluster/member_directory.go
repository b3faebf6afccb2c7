package cluster

import (
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// directoryAge is the maximum age of a cached result. A lower value reads the state more often.
const directoryAge = time.Second

// directory caches each member's HTTP address and version from the state machine. It is safe for concurrent
// use.
type directory struct {
	// read returns the latest session of each node name.
	read func() ([]*command.RegisterSession, error)

	mu   sync.Mutex
	at   time.Time
	byID map[string]*command.RegisterSession
}

// get returns the session of a server; nil if it has registered none.
func (d *directory) get(serverID string) *command.RegisterSession {
	d.mu.Lock()
	defer d.mu.Unlock()
	// A member that is not known yet may just have registered.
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
