package cluster

import (
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/members"
)

// Config configures a node.
type Config = core.Config

type (
	// Port is the part of a Config about the port between nodes.
	Port = core.Port
	// Joining is the part of a Config that says how a node finds the other nodes.
	Joining = core.Joining
	// Timing is the part of a Config with the timeouts and polling intervals.
	Timing = core.Timing
	// Limits is the part of a Config that bounds the load that a node accepts and the data that it keeps.
	Limits = core.Limits
)

// MemberChange is a membership change that an operator requests.
type MemberChange = members.Change
