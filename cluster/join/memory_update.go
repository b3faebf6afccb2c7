package join

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// memoryInterval is the minimum interval between writes of the file in which the node saves the commit index, the
// membership and the members' replication progress outside its Raft log. A crash loses the updates of up to one
// interval. A shorter interval syncs the disk more often.
const memoryInterval = 2 * time.Second

// keepMemory periodically saves the commit index, the membership and the members' replication progress to a file
// outside the Raft log, until the node ends.
func (j *Joiner) keepMemory() {
	warned := false
	// Do not pause before the first save: a disaster recovery from this data folder needs the saved list of
	// members.
	for running, pause := true, time.Duration(0); running; pause = memoryInterval {
		running = j.Sleep(pause, nil)
		j.updateMemory()
		err := j.Config.Reserve.Write(j.Memory.Save)
		if err == nil && j.Memory.Exists() {
			err = j.UpdateIdentity(func(m *nodefile.Identity) { m.Remembers = true })
		}
		if err != nil && !warned {
			j.Log.Warn("what is committed could not be written down", "file", nodefile.MemoryName, "error", err)
		}
		warned = err != nil
	}
}

// updateMemory records the last committed entry, the membership and the members' replication progress in j.Memory.
// The node stores these outside its Raft log, so that it notices if the log was rolled back or replaced.
func (j *Joiner) updateMemory() {
	r := j.Raft()
	if index := r.CommitIndex(); index > 0 {
		if term, ok := j.termAt(index); ok {
			j.Memory.Committed(replication.Mark{Term: term, Index: index})
		}
	}
	j.Memory.Learn(j.Acknowledged())
	if servers := j.Servers(); len(servers) > 0 {
		j.Memory.SetMembers(servers)
		j.Alarms.Keep(core.ServerIDs(servers))
	}
}

// Acknowledged returns the newest log position that each member is known to have stored, by server id. The leader
// knows it for all members, including itself. A follower knows only that its leader has all committed entries.
func (j *Joiner) Acknowledged() map[string]replication.Mark {
	r, v := j.Raft(), j.Leadership.Get()
	if v.Leading {
		all, members := j.Progress.Marks(), core.ServerIDs(j.Servers())
		maps.DeleteFunc(all, func(id string, _ replication.Mark) bool { return !slices.Contains(members, id) })
		all[j.ServerID()] = replication.Mark{Term: v.Term, Index: r.LastIndex()}
		return all
	}
	_, leader := r.LeaderWithID()
	commit := r.CommitIndex()
	_, still := r.LeaderWithID()
	term, known := j.termAt(commit)
	// The leader is read before and after the commit index. If it changed in between, the commit index may come from
	// the new leader, and says nothing about the entries that the old one has stored.
	if leader == "" || leader != still || !known {
		return nil
	}
	return map[string]replication.Mark{string(leader): {Term: term, Index: commit}}
}

// Remembered returns the progress that each member is known to have acknowledged, now or before this node's
// last restart.
func (j *Joiner) Remembered() map[string]replication.Mark {
	if j.Raft() != nil {
		j.Memory.Learn(j.Acknowledged())
	}
	return j.Memory.Peers()
}

// termAt returns the Raft term of the entry at index. ok is false unless the entry is in the log or was the last to
// be applied. If the log is damaged, termAt stops the node with a fatal error.
func (j *Joiner) termAt(index uint64) (term uint64, ok bool) {
	var l raft.Log
	err := j.Store.GetLog(index, &l)
	if err == nil {
		return l.Term, true
	}
	if errors.Is(err, halt.ErrLogDamaged) {
		j.Fail(err)
		return 0, false
	}
	at, term := j.Config.Machine.Position()
	return term, at == index
}
