package recovery

import (
	"context"
	"errors"
	"fmt"
	"math"
	"net"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/dapple-catalogue/dapple/cluster/nodefile"
	"github.com/dapple-catalogue/dapple/cluster/raftlog"
	"github.com/dapple-catalogue/dapple/cluster/replication"
	"github.com/dapple-catalogue/dapple/internal/process/halt"
)

// Command is the name of the command that calls Recover, for the mark in an unfinished folder.
const Command = "recover"

// ErrOthersRun is returned by Recover if another member answers: the cluster may still have a
// quorum, or get it back.
var ErrOthersRun = errors.New("another member is running")

// Remains says what the folder of one member has of the cluster.
type Remains struct {
	// Node is the name of the member, Cluster the cluster's id.
	Node, Cluster string
	// Last is the last log entry that the folder has, in the log or in the state.
	Last replication.Mark
	// Committed is the last entry that the member knew to be committed. If it is after Last,
	// acknowledged writes are lost.
	Committed replication.Mark
	// Damage says why the log may have lost entries after Last, or is nil. Stored is the last entry
	// that the log is known to have had before.
	Damage error
	Stored uint64
	// Alone is set if the member is known to have been the only voter.
	Alone bool
	// Learner is set if the member had no vote.
	Learner bool
	// Others are the other members as this one last knew them.
	Others []Member
}

// Lost returns the number of entries after Last that the member is known to have acknowledged.
func (r *Remains) Lost() uint64 { return max(r.Committed.Index, r.Stored, r.Last.Index) - r.Last.Index }

// Member is another member of the cluster that is lost.
type Member struct {
	Name, Address string
	Voter         bool
	// Had marks the progress that the member was known to have acknowledged. Entries after Remains.Last
	// are lost.
	Had replication.Mark
	// Running tells that something accepts connections at its address.
	Running bool
}

// Survey returns what a data folder has. It changes nothing.
func Survey(ctx context.Context, dir string, m StateMachine) (Remains, error) {
	index, term := m.Position()
	return SurveyStopped(ctx, dir, index, term)
}

// SurveyStopped is Survey for a state that ends with an entry.
func SurveyStopped(ctx context.Context, dir string, index, term uint64) (r Remains, err error) {
	store, err := raftlog.OpenStoppedRemains(dir)
	if err == nil {
		defer func() { err = errors.Join(err, store.Close()) }()
	} else if !errors.Is(err, halt.ErrFolderIncomplete) { // the operator may have moved a damaged file aside
		return r, err
	}
	_, r, err = survey(ctx, dir, store, replication.Mark{Term: term, Index: index})
	return r, err
}

// Recover makes the member whose folder it is the only voter of a new cluster, which has everything
// that the folder has. It returns the id of the new cluster. If it is interrupted, no node starts
// from the folder until it has run again. With force, it proceeds even if other members answer.
func Recover(ctx context.Context, dir string, m StateMachine, force bool) (cluster string, err error) {
	store, err := openLog(dir)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, store.Close()) }()
	index, term := m.Position()
	old, r, err := survey(ctx, dir, store, replication.Mark{Term: term, Index: index})
	if err != nil {
		return "", err
	}
	for _, other := range r.Others {
		if other.Running && !force {
			return "", fmt.Errorf("%w: something answers at %s, the address of %s", ErrOthersRun, other.Address, other.Name)
		}
	}
	old.Unfinished = Command
	if err := nodefile.SaveIdentity(dir, old); err != nil {
		return "", err
	}
	if r.Damage != nil {
		if err := store.DeleteRange(r.Last.Index+1, math.MaxUint64); err != nil {
			return "", err
		}
	}
	next, err := nodefile.NewIdentity(old.Name)
	if err != nil {
		return "", err
	}
	return found(ctx, dir, store, m, next, true)
}

// survey reads a folder. store is nil if the folder has no log.
func survey(ctx context.Context, dir string, store *raftlog.Store, state replication.Mark) (own nodefile.Identity, r Remains, err error) {
	if own, err = nodefile.LoadIdentity(dir); err != nil {
		return own, r, err
	}
	if own.Cluster == "" || own.Unfinished != "" && own.Unfinished != Command {
		return own, r, fmt.Errorf("%w: the node was no member of a cluster yet", halt.ErrFolderIncomplete)
	}
	memory, err := nodefile.LoadMemory(dir, false)
	if errors.Is(err, halt.ErrFolderIncomplete) { // the file is damaged, and a recovery removes it anyway
		memory = &nodefile.Memory{}
	} else if err != nil {
		return own, r, err
	}
	r = Remains{Node: own.Name, Cluster: own.Cluster, Committed: memory.Commit(), Last: state, Alone: memory.IsOnlyVoter(own.ServerID())}
	if store == nil {
		r.Damage = fmt.Errorf("%s is missing", raftlog.FileName)
	} else if err = r.readLog(ctx, store); err != nil {
		return own, r, err
	}
	if r.Last.Index == 0 {
		return own, r, fmt.Errorf("%w: it has neither log entries nor a state", halt.ErrFolderIncomplete)
	}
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
	return own, r, nil
}

// readLog advances Last from the end of the state to the last intact entry of the log.
func (r *Remains) readLog(ctx context.Context, store *raftlog.Store) error {
	if err := errors.Join(store.CheckNumbers(), store.CheckBeginning(r.Last.Index)); err != nil {
		return err
	}
	end, err := store.LastIndex()
	r.Damage, r.Stored = store.Damage.Lost, store.Damage.Stored
	for err == nil && r.Last.Index < end {
		var l raft.Log
		switch err = store.GetLog(r.Last.Index+1, &l); {
		case errors.Is(err, halt.ErrLogDamaged), errors.Is(err, raft.ErrLogNotFound):
			r.Damage, r.Stored = fmt.Errorf("entry %d: %w", r.Last.Index+1, err), max(r.Stored, end)
			return nil
		case err != nil || l.Term < r.Last.Term: // a snapshot has replaced the entries before this one
			return err
		}
		r.Last, err = replication.Mark{Term: l.Term, Index: l.Index}, ctx.Err()
	}
	return err
}

// dialTime bounds the wait for a member that does not answer.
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
