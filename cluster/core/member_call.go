package core

import (
	"context"
	"errors"
	"time"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/transport"
)

const (
	// callTrips is the number of round trips that a timeout allows for. The first call on a connection
	// takes five: TCP, TLS, the proof of the cluster key, the handshake's hello message and the call. One more is
	// for DNS.
	callTrips = 6
	// dialTime is the timeout for connecting to a member. It is ten of the longest supported round trips, which
	// leaves time to resend a lost packet.
	dialTime = 4 * time.Second
	// usualHeartbeat is the Raft heartbeat timeout that the timeouts of calls between nodes assume. If a longer
	// one is configured, those timeouts grow in proportion.
	usualHeartbeat = 500 * time.Millisecond
)

// CallMember makes a call to the member with a server id, wherever that member is now. Only ctx
// bounds the call. No other server receives it. An error is a *transport.CallError.
func (c *Core) CallMember(ctx context.Context, id string, method byte, body []byte) (command.Code, []byte, error) {
	address, err := c.dialAddress(id)
	if err != nil {
		return 0, nil, err
	}
	return c.Transport.CallServer(ctx, id, address, method, body)
}

// AskMember sends the value "from" as JSON to the member with a server id. If the code is CodeOK, it decodes
// the response into "to". Its timeout is AskTime, extended for the member's round-trip time.
func (c *Core) AskMember(ctx context.Context, id string, method byte, from, to any) (command.Code, error) {
	ctx, cancel := context.WithTimeout(ctx, c.TimeFor(id, AskTime))
	defer cancel()
	return c.AskMemberLong(ctx, id, method, from, to)
}

// AskMemberLong makes a JSON call to a member as AskMember does, but has no timeout other than that of ctx.
func (c *Core) AskMemberLong(ctx context.Context, id string, method byte, from, to any) (command.Code, error) {
	address, err := c.dialAddress(id)
	if err != nil {
		return 0, err
	}
	return c.askServer(ctx, id, address, method, from, to)
}

// dialAddress returns the address at which to dial a member.
func (c *Core) dialAddress(id string) (string, error) {
	address := c.Locate(id, c.listedAddress(id))
	if address == "" {
		return "", &transport.CallError{Address: NameOf(id), Err: errors.New("it is not a member")}
	}
	return address, nil
}

// listedAddress returns the address that the membership lists for a server, or "". It also finds the current
// leader's address on a new node that has not received the membership yet.
func (c *Core) listedAddress(id string) string {
	if address := c.AddressOf(id); address != "" {
		return address
	}
	if v := c.Leadership.Get(); v.LeaderID == id {
		return v.LeaderAddr
	}
	return ""
}

// Locate returns the address at which to dial a member: listed, its address in the membership, unless the member
// was found at another one.
func (c *Core) Locate(id, listed string) string { return c.Addresses.Find(id, listed) }

// RoundTrip returns the measured round-trip time to a member, or 0 if there is no measurement.
func (c *Core) RoundTrip(id string) time.Duration { return c.Addresses.RoundTrip(id) }

// TimeFor returns the timeout of a call to a member, given the timeout on a LAN. The result grows with the
// heartbeat timeout, and adds the round trips that a new connection to that member takes.
func (c *Core) TimeFor(id string, onLAN time.Duration) time.Duration {
	return c.scaleTimeout(onLAN) + callTrips*c.Addresses.Distance(id)
}

// scaleTimeout lengthens a timeout by the factor by which the configured heartbeat timeout exceeds usualHeartbeat.
func (c *Core) scaleTimeout(limit time.Duration) time.Duration {
	return time.Duration(float64(limit) * max(1, float64(c.Config.Heartbeat)/float64(usualHeartbeat)))
}

// hasMoved reports whether a member is known to respond at an address other than the given one.
func (c *Core) hasMoved(id, address string) bool {
	listed := c.listedAddress(id)
	return listed != "" && c.Addresses.Find(id, listed) != address && c.Addresses.Works(id, listed)
}

// recordContact enters the outcome of a dial or a call into the address book.
func (c *Core) recordContact(o transport.Contact) {
	dial := o.Method == 0
	var refused *transport.Refusal
	switch {
	case o.Err == nil && (dial || isCheap(o.Method)):
		c.Addresses.Measured(o.ServerID, o.Address, o.RoundTrip)
	case errors.As(o.Err, &refused) && (refused.Code == command.CodeOtherCluster || refused.Code == command.CodeReplaced):
		c.Addresses.SawOtherCluster(o.Address)
	}
	switch {
	case o.ServerID == "":
	case o.Err == nil:
		c.Addresses.Worked(o.ServerID, c.listedAddress(o.ServerID), o.Address)
	default:
		c.Addresses.Failed(o.ServerID, c.listedAddress(o.ServerID), o.Address, dial)
	}
}

// isCheap reports whether a call waits for no disk and no third node, so that its duration measures the
// network's round trip.
func isCheap(method byte) bool {
	return method == MethodPoll || method == MethodConfirm || method == MethodCommit || method == MethodLocate || method == MethodTime
}
