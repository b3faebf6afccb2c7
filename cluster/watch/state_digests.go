package watch

import (
	"context"
	"fmt"
	"slices"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// askDigests returns the request for the leader's next poll of the members. It asks each member for the digest
// (hash) of its state at the log index of the leader's own latest digest.
func (w *Watcher) askDigests() pollQuestion {
	if w.Config.Digests == nil {
		return pollQuestion{}
	}
	index, own := w.Config.Digests.LatestDigest()
	return pollQuestion{Digest: index, Agreed: w.Digests.beginAt(index, own)}
}

// compareDigests runs on the leader, and raises an alarm for each member whose state digest differs from the
// others'. A member that differs from a majority learns that with the next poll, and stops. If the leader itself
// differs, it stops at once. If no majority agrees, the operator must decide which state is correct. The alarms are
// cleared when this node's leadership ends.
func (w *Watcher) compareDigests(epoch context.Context) {
	servers := w.Servers()
	agreed, differ, news := w.Digests.evaluateDigests(w.ServerID(), servers, epoch.Err() == nil)
	if news {
		why := "its state differs from that of the majority, so it is told to stop: let it rejoin with an empty folder"
		if agreed == "" {
			why = "the states of the members differ and no majority agrees: stop writing and compare the members' digests"
		}
		for _, s := range servers {
			if id := string(s.ID); slices.Contains(differ, id) {
				w.Alarms.Raise(alarm.State, id, core.NameOf(id)+": "+why)
			} else {
				w.Alarms.Clear(alarm.State, id)
			}
		}
	}
	if agreed != "" && slices.Contains(differ, w.ServerID()) {
		index, own := w.Digests.Own()
		w.failWithWrongState(index, own, agreed)
	}
}

// ownDigestFor returns the digest (hash) of this node's state at the log index that the leader's poll asks for. It
// stops this node if the poll says that a majority of voters has another digest there.
func (w *Watcher) ownDigestFor(q pollQuestion) string {
	if w.Config.Digests == nil || q.Digest == 0 {
		return ""
	}
	own, found := w.Config.Digests.DigestAt(q.Digest)
	if found && q.Agreed != "" && own != q.Agreed {
		w.failWithWrongState(q.Digest, own, q.Agreed)
	}
	return own
}

// failWithWrongState stops this node before it applies more entries, because its state differs from that of
// the majority.
func (w *Watcher) failWithWrongState(index uint64, own, agreed string) {
	err := fmt.Errorf("%w: the state as of index %d has the digest %.12s, that of a majority of the voters has %.12s",
		halt.ErrStoreDamaged, index, own, agreed)
	w.Config.Digests.Disown(err)
	w.Fail(err)
}
