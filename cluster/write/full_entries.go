package write

import (
	"time"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// separateFor is how long the leader keeps the kinds of commands apart after apply has deferred one. It only has to
// outlast the return of that command.
const separateFor = 5 * time.Second

// commandKind is what the commands of a flood have in common.
type commandKind struct {
	sequence command.SequenceID
	issuer   string
	number   uint32
}

func kindOf(c *command.Command) commandKind {
	kind := commandKind{c.Sequence, c.Issuer, uint32(c.Type)}
	if once := new(command.Once); c.Type == command.TypeOnce && proto.Unmarshal(c.Payload, once) == nil {
		kind.number = once.Type
	}
	return kind
}

// noteDeferral records whether apply has deferred a command because its log entry was full.
func (d *dispatcher) noteDeferral(r *command.Result) {
	if r.Code == command.CodeQueueFull {
		d.deferred.Store(new(time.Now()))
	}
}

// encodeGroup returns the log entries of a group, and its proposals in their order. While entries fill up, each kind
// of command gets an entry of its own. The first command of an entry always runs, so a flood defers only itself, and
// advances at every node.
func (d *dispatcher) encodeGroup(ps []*Proposal, commands []command.Command) (ordered []*Proposal, entries []Entry) {
	if last := d.deferred.Load(); last == nil || time.Since(*last) > separateFor {
		return ps, encodeEntries(&d.w.clock, commands)
	}
	var kinds []commandKind
	members := map[commandKind][]int{}
	for i := range commands {
		kind := kindOf(&commands[i])
		if members[kind] == nil {
			kinds = append(kinds, kind)
		}
		members[kind] = append(members[kind], i)
	}
	for _, kind := range kinds {
		var part []command.Command
		for _, i := range members[kind] {
			ordered, part = append(ordered, ps[i]), append(part, commands[i])
		}
		entries = append(entries, encodeEntries(&d.w.clock, part)...)
	}
	return ordered, entries
}
