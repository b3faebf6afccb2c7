// Package clock decides which time a node trusts.
//
// A node does not trust its wall clock alone. It keeps a time that a majority of the voters has confirmed,
// and advances that time by its monotonic clock. The wall clock is used only while it agrees with that time.
// The package makes no calls and reads no files: its caller supplies the readings of other clocks.
package clock

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// Limit is the maximum difference between two clocks that are considered to agree.
	Limit = 10 * time.Second
	// JumpLimit is the largest backward jump of the wall clock that the only voter of a cluster accepts at once. A
	// higher value raises fewer alarms, but a lifetime that is set while the clock is behind expires that much
	// earlier.
	JumpLimit = time.Minute
	// catchUpLimit is the largest backward jump of the wall clock after which the only voter of a cluster resumes
	// writes by itself, once its clock has caught up. It covers the steps of ntpd, which gives up at an offset of
	// 1,000 s.
	catchUpLimit = 20 * time.Minute
	// DowntimeLimit is the longest suspension or downtime after which a node still finds its clock plausible. To the
	// node, both look the same as a clock that has jumped ahead.
	DowntimeLimit = 7 * 24 * time.Hour
)

// FileName is the name of the file in a node's data folder that keeps the clock state (Saved) across a restart. The
// file is optional, and earlier releases ignore it.
const FileName = "clock.json"

// Saved is the clock state that a node keeps across a restart. The zero value means that nothing was saved.
type Saved struct {
	// Time is the last trusted time.
	Time time.Time `json:"time"`
}

// Keeper keeps the trusted time of one node. It is safe for concurrent use.
//
// It describes each clock by its origin: the time that the clock would have shown when the Keeper was made.
// An origin stays the same while its clock runs steadily, so readings of different moments can be compared.
type Keeper struct {
	wall    func() time.Time
	started time.Time // when the Keeper was created; only its monotonic clock reading is used
	saved   Saved
	jumped  chan struct{}

	mu    sync.Mutex // one change of the state at a time
	state atomic.Pointer[state]
}

// state holds the Keeper's latest decision about which time to trust. It is never modified once it is published.
type state struct {
	origin time.Time // the trusted time as of the Keeper's creation; zero until there is a trusted time
	// own is the time that the wall clock would have shown when the Keeper was made. It is computed whenever the
	// Keeper decides which time to trust.
	own time.Time
	// alone is set if this node has no other voter to compare its clock with.
	alone bool
	// held is set while the cluster's only voter ignores an implausible jump of its wall clock. heldAt is the age of
	// the Keeper at that jump.
	held   bool
	heldAt time.Duration
	// spread is not zero while no majority agrees on a time. If there is no trusted time, it is the difference
	// between the voters' clocks. If no clock agrees with the trusted time, it is the difference between that time
	// and this node's clock.
	spread time.Duration
}

// New returns a Keeper that does not trust any clock yet. wall reads the wall clock, and saved is the clock state
// from before the node's last restart.
func New(wall func() time.Time, saved Saved) *Keeper {
	k := &Keeper{wall: wall, started: time.Now(), saved: saved, jumped: make(chan struct{}, 1)}
	k.state.Store(&state{})
	return k
}

// Reading is the time of a node at one moment.
type Reading struct {
	// Now is the trusted time if Known is set. Otherwise it is the wall clock, but no earlier than the time saved
	// before the last restart.
	Now time.Time
	// Wall is the wall clock.
	Wall time.Time
	// Known is set once the node has a time that it trusts, normally one that a majority of the voters has
	// confirmed.
	Known bool
	// Held is set while the cluster's only voter ignores an implausible jump of its wall clock.
	Held bool
	// Wrong is set if other voters contradict the wall clock, or if it is implausible and they have not confirmed it yet.
	Wrong bool
	// Undecided is set after the wall clock has jumped, until the node has decided whether to trust the wall clock
	// or the time that it kept before the jump.
	Undecided bool
	// Doubt is the uncertainty of the time: the size of a clock jump that nothing confirms, or the difference
	// between the voters' clocks before there is a trusted time. No record may get a timestamp unless Doubt is 0.
	Doubt time.Duration
}

// Sure reports whether Now is certain enough to be used as the timestamp of records.
func (r Reading) Sure() bool { return r.Known && !r.Undecided && r.Doubt == 0 }

// Read returns the time. It does not block.
func (k *Keeper) Read() Reading {
	s := k.state.Load()
	wall := k.wall().Round(0) // strip the monotonic reading, which a test's fake clock may have shifted too
	r := Reading{Now: wall, Wall: wall, Known: !s.origin.IsZero(), Held: s.held, Doubt: s.spread}
	if !r.Known {
		r.Wrong = !k.isPlausible(wall)
		if wall.Before(k.saved.Time) {
			r.Now = k.saved.Time
		}
		return r
	}
	elapsed := time.Since(k.started)
	if r.Undecided = !clocksAgree(wall, s.own.Add(elapsed)); r.Undecided {
		select {
		case k.jumped <- struct{}{}:
		default:
		}
	}
	trusted := s.origin.Add(elapsed)
	if s.alone {
		r.Held = !s.followsClock(wall.Add(-elapsed), elapsed)
	} else {
		r.Wrong = !clocksAgree(wall, trusted)
	}
	if r.Held || r.Wrong {
		r.Now = trusted
	}
	if r.Held {
		r.Doubt = max(Limit, wall.Sub(trusted).Abs())
	}
	return r
}

// Jumped returns a channel that receives a value when Read finds a new jump of the wall clock.
func (k *Keeper) Jumped() <-chan struct{} { return k.jumped }

// Origin converts the current reading of a clock into its origin: the time that the clock would have shown when
// the Keeper was made.
func (k *Keeper) Origin(showed time.Time) time.Time {
	return showed.Round(0).Add(-time.Since(k.started))
}

// ownOrigin returns the time that the wall clock would have shown when the Keeper was made. It retries if the
// process was paused between reading the wall clock and the monotonic clock, because that would look like a
// jump.
func (k *Keeper) ownOrigin() time.Time {
	for {
		before := time.Now()
		if origin := k.Origin(k.wall()); time.Since(before) < time.Second {
			return origin
		}
	}
}

// Save returns the state to keep across a restart, or false if there is no trusted time.
func (k *Keeper) Save() (Saved, bool) {
	s := k.state.Load()
	return Saved{Time: s.origin.Add(time.Since(k.started)).UTC()}, !s.origin.IsZero()
}

// Remembered returns the last trusted time that the node saved before it restarted, or the zero time.
func (k *Keeper) Remembered() time.Time { return k.saved.Time }

// isPlausible reports whether t can be the current time, judging by the time that the node saved before it
// restarted. t may be at most JumpLimit before the saved time, and at most DowntimeLimit plus the uptime after it.
func (k *Keeper) isPlausible(t time.Time) bool {
	return k.saved.Time.IsZero() || isWithinSlack(t, k.saved.Time, DowntimeLimit+time.Since(k.started))
}

// isWithinSlack reports whether the clock reading t is close enough to the reference time from: at most JumpLimit
// (the tolerated backward jump) before it, and at most slack after it.
func isWithinSlack(t, from time.Time, slack time.Duration) bool {
	d := t.Sub(from)
	return d >= -JumpLimit && d <= slack
}

func clocksAgree(a, b time.Time) bool { return a.Sub(b).Abs() <= Limit }

// Describe says how far a clock is from another one, as in "2h0m0s ahead of".
func Describe(ahead time.Duration) string {
	direction := "ahead of"
	if ahead < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("%s %s", ahead.Abs().Round(time.Second), direction)
}
