package read

import "github.com/hashicorp/raft"

// IsSingleServer reports whether this node is the only member, and its state has every acknowledged write. A read then
// needs no read index.
func (r *Reader) IsSingleServer() bool {
	v, servers := r.Leadership.Get(), r.Servers()
	if len(servers) != 1 || servers[0].ID != r.Raft().ID {
		return false
	}
	if v.Leading && v.Ready && r.Raft().CurrentTerm() == v.Term {
		return true
	}

	// A server that cannot write its log, as on a full disk, loses each term that it wins. But no other node can lead.
	hasStarted := r.Leadership.Known.Load() && r.Absent() == nil
	return hasStarted && r.hasAppliedWholeLog()
}

// hasAppliedWholeLog reports whether the state has every entry of the log that Raft gives to the state machine.
func (r *Reader) hasAppliedWholeLog() bool {
	for index := r.Raft().LastIndex(); index > r.Config.Machine.AppliedIndex(); index-- {
		var entry raft.Log
		if err := r.Store.GetLog(index, &entry); err != nil {
			return false
		}
		if entry.Type == raft.LogCommand || entry.Type == raft.LogConfiguration {
			return false
		}
	}
	return true
}
