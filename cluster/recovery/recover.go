package recovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/internal/halt"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// Command is the name of the subcommand that calls Recover. Recover stores it in the data folder while it works, so
// that an interrupted recovery is recognized and no node starts from that folder.
const Command = "recover"

// ErrOthersRun is returned by Recover if another member responds: the cluster may still have a
// quorum, or get it back.
var ErrOthersRun = errors.New("another member is running")

// Remains describes the data that the folder of one member still has.
type Remains struct {
	// Node is the name of the member, Cluster the cluster's id.
	Node, Cluster string
	// Last is the last log entry that the folder has, in the log or in the state.
	Last replication.Mark
	// Committed is the last log entry that the member knew to be committed. If it is later than Last, the last entry
	// that the folder still has, acknowledged writes are lost.
	Committed replication.Mark
	// Damage is the error that suggests that the end of the log is lost, or nil. Stored is the index of the last
	// entry that the log is known to have had before the damage.
	Damage error
	Stored uint64
	// Alone is set if the member is known to have been the only voter.
	Alone bool
	// Learner is set if the node was a Raft learner: a cluster member without a vote.
	Learner bool
	// Others lists the other members of the cluster, according to the last membership that this member knew.
	Others []Member
}

// Lost returns the number of log entries that the member is known to have acknowledged, but that its data folder no
// longer has.
func (r *Remains) Lost() uint64 { return max(r.Committed.Index, r.Stored, r.Last.Index) - r.Last.Index }

// Member describes one of the other members of the cluster that is being recovered from one node's data folder.
type Member struct {
	Name, Address string
	Voter         bool
	// Had is the last log position that the member was known to have acknowledged. If it is after Remains.Last, a
	// recovery loses the entries in between.
	Had replication.Mark
	// Running is set if some program accepts connections at the member's address.
	Running bool
}

// Survey describes the data in the folder of a stopped node, and dials the other members. It changes nothing.
func Survey(ctx context.Context, dir string, m StateMachine) (Remains, error) {
	var members []raft.Server
	snapshots, err := m.Snapshots().List()
	if err != nil {
		return Remains{}, err
	} else if len(snapshots) > 0 {
		members = snapshots[0].Configuration.Servers
	}
	index, term := m.Position()
	return SurveyStopped(ctx, dir, index, term, members)
}

// SurveyStopped describes the data in the folder of a stopped node as Survey does, but needs no state machine.
// index and term identify the last entry in the state, and members is the membership at that entry.
func SurveyStopped(ctx context.Context, dir string, index, term uint64, members []raft.Server) (r Remains, err error) {
	own, err := nodefile.LoadIdentity(dir)
	if err != nil {
		return r, err
	}
	if own.Cluster == "" || own.Unfinished != "" && own.Unfinished != Command {
		return r, fmt.Errorf("%w: the node was not a member of a cluster yet", halt.ErrFolderIncomplete)
	}
	memory, err := nodefile.LoadMemory(pinned.Unchecked(dir), false)
	// Treat a damaged file of acknowledged log positions as empty, because a recovery deletes that file anyway.
	if errors.Is(err, halt.ErrFolderIncomplete) {
		memory = &nodefile.Memory{}
	} else if err != nil {
		return r, err
	}
	r = Remains{Node: own.Name, Cluster: own.Cluster, Committed: memory.Commit(), Last: replication.Mark{Term: term, Index: index}}
	if err = r.readLog(ctx, dir, &members); err != nil {
		return r, err
	}
	if r.Last.Index == 0 {
		return r, fmt.Errorf("%w: it has neither log entries nor a state", halt.ErrFolderIncomplete)
	}
	if len(memory.Members()) == 0 {
		memory.SetMembers(members)
	}
	r.Alone = memory.IsOnlyVoter(own.ServerID())
	had := memory.Peers()
	for _, s := range memory.Members() {
		if string(s.ID) == own.ServerID() {
			r.Learner = s.Suffrage != raft.Voter
		} else {
			name, _, _ := strings.Cut(string(s.ID), "@")
			r.Others = append(r.Others, Member{Name: name, Address: string(s.Address), Voter: s.Suffrage == raft.Voter, Had: had[string(s.ID)]})
		}
	}
	dialAll(ctx, r.Others)
	return r, nil
}

// Recover turns the stopped node with a data folder into the only voter of a new cluster, which keeps all
// data in that folder. It returns the id of the new cluster. If it is interrupted, no node starts from the folder
// until Recover has run again. With force, it proceeds even if other members of the old cluster respond.
func Recover(ctx context.Context, folder *pinned.Folder, m StateMachine, force bool) (cluster string, err error) {
	r, err := Survey(ctx, folder.Path(), m)
	if err != nil {
		return "", err
	}
	for _, other := range r.Others {
		if other.Running && !force {
			return "", fmt.Errorf("%w: something answers at %s, the address of %s", ErrOthersRun, other.Address, other.Name)
		}
	}
	old, err := nodefile.LoadIdentity(folder.Path())
	if err != nil {
		return "", err
	}
	old.Unfinished = Command
	if err := nodefile.SaveIdentity(folder, old); err != nil {
		return "", err
	}
	next, err := nodefile.NewIdentity(old.Name)
	if err != nil {
		return "", err
	}
	next.LoopbackByDefault = old.LoopbackByDefault
	return foundCluster(ctx, folder, m, next, r.Last, true)
}

// readLog reads the stopped node's Raft log beyond the last entry that was applied to its stored catalogue. It
// advances r.Last to the last intact entry, and updates members to the cluster's membership at that entry.
func (r *Remains) readLog(ctx context.Context, dir string, members *[]raft.Server) (err error) {
	errNoLog := fmt.Errorf("%s is missing or empty", raftlog.FileName)
	store, err := raftlog.OpenStoppedRemains(dir)
	// Report a missing Raft log as damage instead of failing: the operator may have moved a damaged log file aside.
	if errors.Is(err, halt.ErrFolderIncomplete) {
		r.Damage = errNoLog
		return nil
	} else if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	if err := store.CheckBeginning(r.Last.Index); err != nil {
		return err
	}
	end, err := store.LastIndex()
	r.Damage, r.Stored = store.Damage.Lost, store.Damage.Stored
	// A Raft log with no term and no entries means that the original log file was lost, and that a later, failed
	// start of the node has created an empty one.
	if term, err := store.Term(); err == nil && term == 0 && end == 0 {
		r.Damage = errNoLog
	}
	for err == nil && r.Last.Index < end {
		var l raft.Log
		switch err = store.GetLog(r.Last.Index+1, &l); {
		case errors.Is(err, halt.ErrLogDamaged), errors.Is(err, raft.ErrLogNotFound):
			r.Damage, r.Stored = fmt.Errorf("entry %d: %w", r.Last.Index+1, err), max(r.Stored, end)
			return nil
		// Terms never decrease within a Raft log. So an entry with a lower term than the previous one is left over
		// from an older log that a snapshot has replaced, and the valid log ends here.
		case err != nil || l.Term < r.Last.Term:
			return err
		case l.Type == raft.LogConfiguration:
			*members = raft.DecodeConfiguration(l.Data).Servers
		}
		r.Last, err = replication.Mark{Term: l.Term, Index: l.Index}, ctx.Err()
	}
	return err
}

// dialTime is the timeout for connecting to another cluster member, to check before a recovery whether it still
// runs.
const dialTime = 2 * time.Second

// dialAll finds out which members accept connections.
func dialAll(ctx context.Context, members []Member) {
	ctx, cancel := context.WithTimeout(ctx, dialTime)
	defer cancel()
	var dialing sync.WaitGroup
	defer dialing.Wait()
	for i := range members {
		dialing.Go(func() {
			var dialer net.Dialer
			if c, err := dialer.DialContext(ctx, "tcp", members[i].Address); err == nil {
				members[i].Running = true
				_ = c.Close()
			}
		})
	}
}
