package watch

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/core"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/internal/halt"
)

// noticeTime is the timeout, on a LAN, of the call that tells another member that this node is stopping. It is
// short, so that members that are down do not delay the shutdown.
const noticeTime = 300 * time.Millisecond

// Notify tells all other members that this node is stopping or has started, and reports whether all have
// responded. Members that are down miss the notice, and find out by themselves.
func (w *Watcher) Notify(ctx context.Context, stopping bool) bool {
	// The timeout for announcing a start is longer than that for announcing a stop, because no caller waits for it.
	limit := core.AskTime
	message := noticeMessage{ServerID: w.ServerID(), Stopping: stopping}
	if stopping {
		limit = noticeTime
		// Refuse the other members' status polls from now on. After the stop notice, they would take a response as a
		// sign that this node has restarted.
		w.leaving.Store(true)
		message.Alarm, message.Message = w.lastAlarm()
	}
	var telling sync.WaitGroup
	var missed atomic.Bool
	for _, s := range w.KnownServers() {
		if string(s.ID) == w.ServerID() {
			continue
		}
		telling.Go(func() {
			call, cancel := context.WithTimeout(ctx, w.TimeFor(string(s.ID), limit))
			defer cancel()
			if _, err := w.AskMemberLong(call, string(s.ID), core.MethodNotice, message, &struct{}{}); err != nil {
				missed.Store(true)
				w.Log.Debug("a member was not told of this node's start or stop", "member", s.ID, "error", err)
			}
		})
	}
	telling.Wait()
	return !missed.Load()
}

// lastAlarm returns the alarm that the other members must raise on behalf of this node when it stops. Only a node
// whose state has diverged from the cluster's needs one. Otherwise both results are "".
func (w *Watcher) lastAlarm() (reason, message string) {
	if err := w.WhyFailed(); errors.Is(err, halt.ErrDiverged) {
		return alarm.Diverged, w.Config.NodeID + " has stopped: " + err.Error()
	}
	return "", ""
}

// notifyStart tells the other members that this node has started, and retries for a while if some do not respond.
// Followers call only their leader, so without the notice they would still consider this node stopped.
func (w *Watcher) notifyStart() {
	for end := time.Now().Add(startGrace); !w.Stopping.Load() && !w.Notify(w.Ctx, false) && time.Now().Before(end); {
		if !w.Sleep(time.Second, nil) {
			return
		}
	}
}

// HandleNotice serves another member's notice that it is stopping or has started. Between the two notices, failed
// calls to that member are expected. It also raises the alarm that the notice carries, if any.
func (w *Watcher) HandleNotice(_ context.Context, body []byte) (command.Code, []byte) {
	var m noticeMessage
	if err := json.Unmarshal(body, &m); err != nil {
		return command.CodeInvalidValue, nil
	}
	for _, s := range w.Others() {
		if string(s.ID) == m.ServerID {
			if w.Announced(m.ServerID, m.Stopping) {
				w.Log.Info(core.NameOf(m.ServerID)+map[bool]string{true: " stops", false: " has started"}[m.Stopping], "member", m.ServerID)
			}
			if slices.Contains(alarm.Reasons, m.Alarm) {
				w.Alarms.Raise(m.Alarm, m.ServerID, m.Message)
			} else if !m.Stopping {
				w.Alarms.Clear(alarm.Diverged, m.ServerID)
				w.links.forget(m.ServerID)
			}
			return core.Answer(struct{}{})
		}
	}
	return command.CodeInvalidValue, []byte("no member has that id")
}

// MajorityLeft reports whether so many voters have announced a stop that the remaining ones are no majority.
func (w *Watcher) MajorityLeft() bool {
	voters, here := w.VotersThat(func(id string) bool { return !w.isLeaving(id) })
	return here <= voters/2
}

// someoneLeft reports whether any member has announced a stop.
func (w *Watcher) someoneLeft() bool {
	for _, s := range w.Servers() {
		if w.isLeaving(string(s.ID)) {
			return true
		}
	}
	return false
}

// noticeMessage is the request by which a cluster member tells another that it is stopping or has started. The
// response is an empty object.
type noticeMessage struct {
	ServerID string `json:"server_id"`
	Stopping bool   `json:"stopping,omitempty"` // true if the member is stopping, false if it has started
	// A member that stops because of a fault cannot keep reporting it, so it asks the receiver to alert the
	// operator. Alarm and Message are the name and the text of the alarm to raise. They are empty if no operator is
	// needed.
	Alarm   string `json:"alarm,omitempty"`
	Message string `json:"message,omitempty"`
}
