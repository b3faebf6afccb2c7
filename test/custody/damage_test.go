package custody

import (
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// alibi is a replica whose damage no command has shown yet. A purge may rely on it only within the limits of the manual:
// the damage has left the size, or the mover lacks the means to look.
type alibi struct {
	// told is set when a command has shown the damage, or a user has reported it. The alibi ends when the jobs of that time have ended.
	told bool
	// sameSize is set if the place had a file of the right size when the last mover ended.
	sameSize bool
	// unlisted is set if the catalogue did not call the replica available when the last mover ended.
	unlisted bool
	// until, if set, is the time by which the lack of a marker must have ended the reliance on the copy.
	until time.Time
}

// copyAt is the copy of a file at an RSE of the owners.
type copyAt struct {
	file *file
	rse  *rse
}

func (c copyAt) place() string { return c.rse.place(c.file.scope, c.file.name) }

// stock is a comparison of the catalogue with the disks.
type stock struct {
	// missing are available replicas without the right content, and dark are copies without a replica.
	missing, dark []copyAt
	holders       map[*file][]string
}

// states returns the states of the replicas of a file by their places.
func (r *run) states(f *file) map[string]string {
	states := map[string]string{}
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: f.scope, Name: f.name}}, AllStates: true, OnlyOwn: true}
	for listed := range r.clients[root].ListReplicas(r.t.Context(), query) {
		for _, e := range those(r.homes, func(e *rse) bool { return listed.States[e.name] != "" }) {
			if place := e.place(f.scope, f.name); states[place] != "AVAILABLE" { // a second mount has the same places
				states[place] = listed.States[e.name]
			}
		}
	}
	return states
}

// isAt reports whether the content of a file is at a place, or would be if its disk were mounted.
func (r *run) isAt(f *file, place string) bool {
	return r.onDisks[place] == f.data || r.onDisks[strings.Replace(place, "/", ".away/", 1)] == f.data
}

func (r *run) takeStock() stock {
	s := stock{holders: map[*file][]string{}}
	for _, f := range those(r.files, func(f *file) bool { return f.data != "" }) {
		states := r.states(f)
		for _, place := range r.holders(f.data) {
			s.holders[f] = append(s.holders[f], mounted(place))
		}
		slices.Sort(s.holders[f])
		for _, e := range r.homes {
			switch c := (copyAt{f, e}); {
			case states[c.place()] == "AVAILABLE" && !r.isAt(f, c.place()):
				s.missing = append(s.missing, c)
			case states[c.place()] == "" && r.isAt(f, c.place()):
				s.dark = append(s.dark, c)
			}
		}
	}
	return s
}

// acceptDamage records the harm of an event that no mover of today has caused, by the stock from before the event.
func (r *run) acceptDamage(before stock) {
	now := r.takeStock()
	for _, c := range those(now.dark, func(c copyAt) bool { return !slices.Contains(before.dark, c) }) {
		c.file.troubled, c.file.loose[c.place()] = true, true
	}
	for _, c := range those(now.missing, func(c copyAt) bool { return !slices.Contains(before.missing, c) }) {
		r.note("    so the catalogue lists a copy that is not at %s", c.place())
		c.file.troubled, c.file.alibis[c.place()] = true, &alibi{}
	}
	for _, f := range r.files {
		maps.DeleteFunc(f.edits, func(_, data string) bool { return len(r.holders(data)) == 0 })
		if f.troubled = f.troubled || !slices.Equal(before.holders[f], now.holders[f]); f.troubled {
			r.writeOff(f)
		}
	}
}

// harm records that a copy is not correct, and that its damage is still unnoticed.
func (r *run) harm(f *file, place string) {
	f.troubled, f.alibis[place] = true, &alibi{}
	r.writeOff(f)
}

// hasAlibi reports whether a purge may have relied on a damaged replica of a file.
func (r *run) hasAlibi(f *file) bool {
	states := r.states(f)
	for place, a := range f.alibis {
		hidden := a.sameSize || r.hasSizeOf(f, place) || slices.ContainsFunc(r.overlooked, func(e *rse) bool { return e.place(f.scope, f.name) == place })
		if hidden && (!a.unlisted || states[place] == "AVAILABLE") {
			return true
		}
	}
	return false
}

// isOustedByForgery reports whether a forgery may have taken the place of a copy that root has declared bad. The manual
// states this limit for a file whose only checksum is an Adler-32, by which nothing tells the two apart.
func (r *run) isOustedByForgery(f *file) bool {
	if !f.declared || len(r.holders(forge(f.data))) == 0 {
		return false
	}
	known, err := r.clients[root].GetDID(r.t.Context(), client.DIDName{Scope: f.scope, Name: f.name})
	return err == nil && known.MD5 == nil && known.SHA256 == ""
}

func (r *run) hasSizeOf(f *file, place string) bool { return len(r.onDisks[place]) == len(f.data) }

// overlook records that a running mover cannot look at the copies at some RSEs.
func (r *run) overlook(rses ...*rse) { r.overlooked = append(r.overlooked, rses...) }

// endAlibis drops the alibis that a mover may no longer rely on. No mover may be running.
func (r *run) endAlibis() {
	r.noteMarkers()
	r.overlooked = nil
	r.endScrub()
	for _, f := range those(r.files, func(f *file) bool { return len(f.alibis) > 0 && f.data != "" }) {
		r.writeOff(f)
		states := r.states(f)
		for _, e := range r.homes {
			place := e.place(f.scope, f.name)
			a := f.alibis[place]
			if a == nil {
				continue
			}
			a.sameSize = r.hasSizeOf(f, place)
			a.unlisted = states[place] != "AVAILABLE" || e.disk.dead && r.markers[e.name].Away
			if a.told || !a.until.IsZero() && time.Now().After(a.until) || !e.disk.away && r.isAt(f, place) {
				delete(f.alibis, place)
			}
		}
	}
}

// writeOff forgets the content of a file if damage or an order has left no copy that the catalogue knows.
func (r *run) writeOff(f *file) {
	if f.data != "" && !slices.ContainsFunc(r.holders(f.data), func(place string) bool { return !f.loose[origin(place)] }) {
		r.note("    so no registered copy of %s is intact", f)
		f.data, f.troubled = "", true
	}
}

// tell records that a damaged replica is no longer unnoticed, whatever the catalogue has made of that.
func (r *run) tell(rseName, scope, name string) {
	for _, f := range those(r.files, func(f *file) bool { return f.scope == scope && f.name == name }) {
		for _, e := range those(r.homes, func(e *rse) bool { return e.name == rseName && !e.disk.mirrored }) {
			if a := f.alibis[e.place(scope, name)]; a != nil {
				a.told = true
			}
		}
	}
}
