// Package ports reserves TCP ports on the loopback interface for nodes and processes that start
// later.
//
// A port that is chosen by listening on port 0 and closing the listener is free again, and the next
// program that asks for any port may get it. A Reservation keeps the port taken from the moment it
// is chosen.
package ports

import (
	"fmt"
	"net/netip"
	"slices"
)

// recorded lists the ports in the data folders of test/compat, one release per line. Nodes that start on these folders
// dial their former addresses, and the node of another test would raise the alarm other_cluster there.
var recorded = []uint16{
	34131, 34165, 36177, 36285, 37225, 39957, 41371, 45063,
	35345, 36287, 36625, 36809, 40723, 41231, 41771, 45783,
	33609, 33879, 34287, 36803, 38707, 41357, 41493, 44165,
	32937, 33539, 34219, 34597, 37207, 38705, 42795, 45563,
	34041, 37477, 37689, 38901, 41565, 42889, 43091, 43975,
	33789, 36915, 38641, 39043, 39993, 40973, 41281, 41875,
	33267, 36607, 39093, 40797, 43603, 44169, 44417, 46221,
	33729, 34505, 36925, 38791, 38989, 40125, 45305, 45955,
	33985, 34229, 36939, 37165, 37829, 41221, 41337, 45323,
	34381, 36523, 39687, 39839, 41601, 42855, 45555, 46351,
	34059, 34107, 39307, 39545, 40163, 42509, 44679, 46427,
	33353, 34859, 35299, 40449, 45441, 45669, 46153, 46199,
	32913, 34185, 35263, 35711, 36609, 42759, 43293, 43339,
	35701, 35907, 40389, 40549, 41599, 43487, 45379, 45881,
}

// IsRecorded reports whether Reserve avoids the port of an address, because a recorded data folder names it.
func IsRecorded(address string) bool {
	parsed, err := netip.ParseAddrPort(address)
	return err == nil && slices.Contains(recorded, parsed.Port())
}

// Reservation is a port that the system gives to no program that asks for any port. A program that names
// the port can listen on it, stop, and listen again.
type Reservation struct {
	// Address is the reserved host:port.
	Address string
	release func() error
}

// Reserve reserves a free port. It is safe for concurrent use.
func Reserve() (*Reservation, error) {
	address, release, err := reserve()
	if err != nil {
		return nil, fmt.Errorf("reserve a port: %w", err)
	}
	if IsRecorded(address) {
		defer func() { _ = release() }()
		return Reserve()
	}
	return &Reservation{Address: address, release: release}, nil
}

// Release gives the port back. A listener on it stays open.
func (r *Reservation) Release() error { return r.release() }
