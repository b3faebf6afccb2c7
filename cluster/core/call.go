package core

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/internal/addressbook"
	"github.com/dapple-catalogue/dapple/command"
)

const (
	// AskTime bounds the small calls between nodes on a LAN. TimeFor adds the distance.
	AskTime = time.Second
	// ProbeTime bounds a call that finds out whether a member can be reached, on a LAN.
	ProbeTime = 500 * time.Millisecond
)

// Ask makes a call with JSON in both directions to whichever node is at an address. It allows for the
// longest supported round trip. With another code than CodeOK, to is left unchanged.
func (c *Core) Ask(ctx context.Context, address string, method byte, from, to any) (command.Code, error) {
	ctx, cancel := context.WithTimeout(ctx, c.scaled(AskTime)+callTrips*addressbook.LongestRoundTrip)
	defer cancel()
	return c.AskLong(ctx, address, method, from, to)
}

// AskLong is Ask, bounded by ctx alone.
func (c *Core) AskLong(ctx context.Context, address string, method byte, from, to any) (command.Code, error) {
	return c.askServer(ctx, "", address, method, from, to)
}

// askServer is AskLong for the server with an id, or for any node if the id is empty.
func (c *Core) askServer(ctx context.Context, id, address string, method byte, from, to any) (command.Code, error) {
	body, err := json.Marshal(from)
	if err != nil {
		return 0, err
	}
	code, body, err := c.Transport.CallServer(ctx, id, address, method, body)
	if err != nil {
		return 0, err
	}
	if code != command.CodeOK {
		return code, nil
	}
	if err := json.Unmarshal(body, to); err != nil {
		return 0, fmt.Errorf("answer of %s: %w", address, err)
	}
	return code, nil
}

// Answer encodes the answer of a small call.
func Answer(v any) (command.Code, []byte) {
	b, err := json.Marshal(v)
	if err != nil {
		return command.CodeInternal, []byte(err.Error())
	}
	return command.CodeOK, b
}

// ErrWire is the error of a call, or an answer, that cannot be read.
var ErrWire = errors.New("malformed internal call")

// Numbers of the internal calls. They are only ever appended.
const (
	MethodHello     = 1  // who are you, and have you a cluster
	MethodPledge    = 2  // let me form the cluster
	MethodJoin      = 3  // take me in, or know my address
	MethodPropose   = 4  // put these commands into the log
	MethodPoll      = 5  // how far are you
	MethodCommit    = 6  // what is committed
	MethodStatus    = 7  // what do you know of the members
	MethodConfirm   = 8  // what is your term
	MethodReadIndex = 9  // do you lead, and what is committed
	MethodNotice    = 10 // I stop, or I have started
	MethodRecall    = 11 // what do you remember of me
	MethodChange    = 12 // change the membership
	MethodLearner   = 13 // stay a learner, or do not
	MethodTraced    = 14 // MethodPropose with the traces that the commands belong to
	MethodTime      = 15 // what do your clocks show; also before a node is a member
	MethodLocate    = 16 // I am here; who are you, and where are the others
)

// Bounded adds the default deadline to ctx if it has none.
func (c *Core) Bounded(ctx context.Context) (context.Context, context.CancelFunc) {
	if _, has := ctx.Deadline(); has {
		return ctx, func() {}
	}
	return context.WithTimeout(ctx, c.Config.ProposeTimeout)
}
