package world

import (
	"context"
	"log/slog"
	"slices"
	"time"
)

// tie cuts all links until each node stands for election, and heals them at one moment. So all ask for votes in one term.
func (w *world) tie() {
	w.log.Info("FAULT", "what", "tie")
	defer w.spoil(fault{delay: 20 * time.Millisecond})()
	heal := w.spoil(fault{cut: true})
	time.Sleep(1500 * time.Millisecond)
	for _, m := range w.members {
		w.network.reset(m.name) // the last heartbeats would make followers of them again
	}
	time.Sleep(time.Second + upTo(w.rand, time.Second))
	heal()
	time.Sleep(time.Second)
}

// elected checks that no other node has won a term.
func (w *world) elected(m *member, term uint64) {
	if other, taken := w.leaders.LoadOrStore(term, m.name); taken {
		w.fail("elections", "%s and %s have both won term %d", other, m.name, term)
	}
}

// lastElected returns the name of the node that has won the latest election.
func (w *world) lastElected() (name string, term uint64) {
	for t, winner := range w.leaders.Range {
		if t.(uint64) > term {
			name, term = winner.(string), t.(uint64)
		}
	}
	return name, term
}

// mayLead reports whether a node has won the latest election. A node whose log is blocked may have won a later one
// unnoticed, so meanwhile any node may lead.
func (w *world) mayLead(m *member) bool {
	name, _ := w.lastElected()
	return name == m.name || slices.ContainsFunc(w.members, func(other *member) bool {
		return other.boot != nil && other.logReader.blocked.Load() != nil
	})
}

// elections is a slog.Handler that tells the world of each election that a node wins. Raft's log is the only
// witness of a leadership that ends at once.
type elections struct{ of *member }

func (elections) Enabled(_ context.Context, level slog.Level) bool { return level == slog.LevelInfo }
func (e elections) WithAttrs([]slog.Attr) slog.Handler             { return e }
func (e elections) WithGroup(string) slog.Handler                  { return e }

func (e elections) Handle(_ context.Context, r slog.Record) error {
	if r.Message != "election won" {
		return nil
	}
	for a := range r.Attrs {
		if a.Key == "term" {
			e.of.world.elected(e.of, a.Value.Uint64())
		}
	}
	return nil
}
