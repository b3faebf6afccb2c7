package core

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/command"
)

// Servers returns the latest membership that Raft knows on this node.
func (c *Core) Servers() []raft.Server {
	r := c.Raft()
	if r == nil {
		return nil
	}
	return r.GetConfiguration().Configuration().Servers
}

// Others returns the membership without this node.
func (c *Core) Others() []raft.Server {
	own := raft.ServerID(c.ServerID())
	return slices.DeleteFunc(slices.Clone(c.Servers()), func(s raft.Server) bool { return s.ID == own })
}

// Change waits until the membership change of the future f is committed. It returns an error if this node
// loses the leadership first.
func (c *Core) Change(f raft.Future) error {
	r := c.Raft()
	if !r.addPending() {
		return command.Errorf(command.CodeNotReady, "the node is stopping")
	}
	defer r.pending.Done()
	if err := r.awaitPending(f); err != nil {
		return fmt.Errorf("membership: %w", err)
	}
	r.trans.Notify() // send the new commit index to the followers
	return nil
}

// Alive reports whether a server responds under its own server id. A node that responds at the same address with
// another id, for example after it has rejoined with an empty data folder, does not count.
func (c *Core) Alive(ctx context.Context, s raft.Server) bool {
	if string(s.ID) == c.ServerID() {
		return true
	}
	_, responds := c.RunOf(ctx, string(s.ID), c.Locate(string(s.ID), string(s.Address)))
	return responds
}

// RunOf asks the server with an id at an address for the random id of its process (Core.Run), and reports
// whether the server has responded.
func (c *Core) RunOf(ctx context.Context, id, address string) (run string, responds bool) {
	var a struct { // the part of the server's response to the status poll that is needed here
		ServerID string `json:"server_id"`
		Run      string `json:"run"`
	}
	ctx, cancel := context.WithTimeout(ctx, c.TimeFor(id, AskTime))
	defer cancel()
	code, err := c.askServer(ctx, id, address, MethodPoll, nil, &a)
	return a.Run, err == nil && code == command.CodeOK && a.ServerID == id
}

// NameOf returns the node name of a server id.
func NameOf(serverID string) string {
	name, _, _ := strings.Cut(serverID, "@")
	return name
}

// EnqueueTime bounds the wait until Raft accepts a change of the membership. Raft accepts none while
// it writes its log, or before the previous change is committed.
const EnqueueTime = 5 * time.Second

// AddServer adds a server, or changes the address of one that is there.
func (c *Raft) AddServer(id raft.ServerID, address raft.ServerAddress, as raft.ServerSuffrage) raft.Future {
	if as == raft.Voter {
		return c.AddVoter(id, address, 0, EnqueueTime)
	}
	return c.AddNonvoter(id, address, 0, EnqueueTime)
}

func countVoters(servers []raft.Server) (voters int) {
	for _, s := range servers {
		if s.Suffrage == raft.Voter {
			voters++
		}
	}
	return voters
}

// Voters returns the number of voters.
func (c *Core) Voters() int { return countVoters(c.Servers()) }

// VotersThat returns the number of all voters, and the number of voters whose server id satisfies the predicate.
func (c *Core) VotersThat(are func(id string) bool) (voters, those int) {
	for _, s := range c.Servers() {
		if s.Suffrage == raft.Voter {
			voters++
			if are(string(s.ID)) {
				those++
			}
		}
	}
	return voters, those
}

// KnownServers returns Raft's membership or, before Raft runs, the membership that this node last saved.
func (c *Core) KnownServers() []raft.Server {
	if c.Raft() != nil {
		return c.Servers()
	}
	return c.Memory.Members()
}

// KnownVoters returns the number of voters in KnownServers, or 0 if it is not known.
func (c *Core) KnownVoters() int { return countVoters(c.KnownServers()) }

// AddressOf returns the address that the membership lists for a server, or "" if the server is no member.
func (c *Core) AddressOf(id string) string {
	for _, s := range c.KnownServers() {
		if s.ID == raft.ServerID(id) {
			return string(s.Address)
		}
	}
	return ""
}

// MembershipVersion returns a digest of the membership, which changes whenever the membership does. Raft does
// not export the index of its configuration.
func (c *Core) MembershipVersion() string {
	digest := sha256.New()
	for _, s := range c.Servers() {
		fmt.Fprintf(digest, "%s %s %d\n", s.ID, s.Address, s.Suffrage)
	}
	return hex.EncodeToString(digest.Sum(nil)[:6])
}

// ServerIDs returns the ids of servers.
func ServerIDs(servers []raft.Server) []string {
	all := make([]string, len(servers))
	for i, s := range servers {
		all[i] = string(s.ID)
	}
	return all
}
