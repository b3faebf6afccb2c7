package join

import (
	"cmp"
	"fmt"
	"log/slog"
	"slices"

	"github.com/dapple-catalogue/dapple/cluster/addressbook"
	"github.com/dapple-catalogue/dapple/cluster/admission"
	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
)

// announceToLeaders sends this member's address and settings to each new leader, until the node ends. The
// response says whether the node was removed. Only the leader knows that, because a removed node's own
// membership still contains it.
func (j *Joiner) announceToLeaders() {
	for told := uint64(0); j.Sleep(core.Jitter(j.Config.Heartbeat), nil); {
		v := j.Leadership.Get()
		for told > 0 && (v.LeaderID == "" || v.Term == told && !j.hasPlaceholder()) && j.Ctx.Err() == nil {
			j.Sleep(duplicateCheckPause*j.Config.Heartbeat, v.Changed)
			v = j.Leadership.Get()
		}
		// Only the leader raises alarms about members whose settings differ from its own. A node that is not the
		// leader clears its alarms, because the next leader compares the settings itself.
		if !v.Leading {
			j.Alarms.ClearAll(alarm.Settings)
		}
		if j.announceOnce() {
			told = max(v.Term, 1)
		}
	}
}

// hasPlaceholder reports whether the membership lists this node at a placeholder: its address with zeros before the
// port (host:07080). The leader assigns one when it gives the plain address to another node.
func (j *Joiner) hasPlaceholder() bool {
	listed := j.AddressOf(j.ServerID())
	return listed != j.Config.ClusterAdvertise && listed != addressbook.Plain(listed)
}

// announceOnce sends this member's address and settings to the leader, and reports whether a leader has
// responded.
func (j *Joiner) announceOnce() bool {
	v := j.Leadership.Get()
	if v.Leading {
		if !v.Ready {
			return false
		}
		_, err := j.TakeIn(j.Ctx, Request{
			Name: j.Config.NodeID, ServerID: j.ServerID(), Run: j.Run, Address: j.Config.ClusterAdvertise, HasState: true,
			Proof: admission.Proof{Self: true, Covers: []string{j.Config.ClusterAdvertise}},
		})
		j.recordAnnouncement(err)
		return err == nil
	}
	for _, address := range j.peerAddresses(v) {
		// The context v.Epoch ends when the leader changes, which cancels this call. Otherwise the call could keep
		// waiting for a response from an address that the other member no longer uses.
		a, err := j.askJoin(v.Epoch, address, true)
		if err != nil {
			j.Log.Debug("address not announced", "to", address, "error", err)
			j.recordAnnouncement(err)
			// CodeNotReady without a message comes only from a leader that has just been elected. Do not send the
			// announcement to other members: they would forward it to that same leader.
			if command.CodeOf(err) == command.CodeNotReady && err.Error() == "" {
				return false
			}
			continue
		}
		j.recordAnnouncement(nil)
		j.setMemberHosts(a.Members)
		if err := j.permanentRefusal(a); err != nil {
			j.Fail(err)
		}
		return true
	}
	return false
}

// recordAnnouncement records the outcome of sending this member's address to the leader. If the leader refuses the
// address, the node's status text (its phase) says why, and the node serves no requests.
func (j *Joiner) recordAnnouncement(err error) {
	phase, refused := "", command.CodeOf(err) == command.CodeAccessDenied
	if refused {
		phase = fmt.Sprintf("not accepted at %s: %v (retrying)", j.Config.ClusterAdvertise, err)
		j.Log.Log(j.Ctx, j.repeats.Level(slog.LevelWarn, phase), "the cluster does not accept this member at its address",
			"address", j.Config.ClusterAdvertise, "error", err)
		// Close idle connections, so that the next attempt dials again and presents this node's certificate if it
		// has been renewed.
		j.Transport.DropIdle()
	}
	if refused || err == nil {
		j.SetPhase(phase)
	}
}

// peerAddresses returns the addresses at which other members may be, the leader's first.
func (j *Joiner) peerAddresses(v core.View) []string {
	all, _ := j.recallAddresses()
	if v.LeaderAddr == "" {
		return all
	}
	leader := j.Locate(v.LeaderID, cmp.Or(j.AddressOf(v.LeaderID), v.LeaderAddr))
	return append([]string{leader}, slices.DeleteFunc(all, func(a string) bool { return a == leader })...)
}
