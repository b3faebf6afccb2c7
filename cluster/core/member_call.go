package core

import (
	"context"
	"time"

	"github.com/dapple-catalogue/dapple/command"
)

// CallMember makes a call to the member with a server id, wherever that member is now. Only ctx
// bounds the call.
func (c *Core) CallMember(ctx context.Context, id string, method byte, body []byte) (command.Code, []byte, error) {
	return c.Transport.Call(ctx, c.Locate(id, c.AddressOf(id)), method, body)
}

// AskMember is CallMember with JSON in both directions, bounded by AskTime plus the member's
// distance. With another code than CodeOK, to is left unchanged.
func (c *Core) AskMember(ctx context.Context, id string, method byte, from, to any) (command.Code, error) {
	ctx, cancel := context.WithTimeout(ctx, c.TimeFor(id, AskTime))
	defer cancel()
	return c.AskMemberLong(ctx, id, method, from, to)
}

// AskMemberLong is AskMember, bounded by ctx alone.
func (c *Core) AskMemberLong(ctx context.Context, id string, method byte, from, to any) (command.Code, error) {
	return c.AskLong(ctx, c.Locate(id, c.AddressOf(id)), method, from, to)
}

// Locate returns the address at which to dial a member that the membership lists at an address.
func (c *Core) Locate(_, listed string) string { return listed }

// RoundTrip returns the measured round-trip time to a member, or 0 if there is no measurement.
func (c *Core) RoundTrip(string) time.Duration { return 0 }

// TimeFor returns the time limit of a call to a member, given the limit on a LAN.
func (c *Core) TimeFor(_ string, onLAN time.Duration) time.Duration { return onLAN }
