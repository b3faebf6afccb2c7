package shadow

import (
	_ "embed" // for routes.txt
	"strings"
	"sync"
)

//go:embed routes.txt
var routeTable string

// route is a path of Rucio's API.
type route struct {
	path string
	// postReads is set if a POST to this route only reads data.
	postReads bool
	segments  []string
	// name is the index in segments of the placeholder {name}, or -1 if the route has none. That placeholder
	// matches one or more segments of a URL path.
	name     int
	literals int
}

// routes returns Rucio's routes.
var routes = sync.OnceValue(func() (all []*route) {
	for line := range strings.Lines(routeTable) {
		path, mark, _ := strings.Cut(strings.TrimSpace(line), " ")
		if !strings.HasPrefix(path, "/") {
			continue
		}
		r := &route{path: path, postReads: mark == "reads", segments: strings.Split(path[1:], "/"), name: -1}
		for i, segment := range r.segments {
			switch {
			case segment == "{name}":
				r.name = i
			case segment[0] != '{':
				r.literals++
			}
		}
		all = append(all, r)
	}
	return all
})

// findRoute returns the route of Rucio's API that matches a URL-escaped path, or nil if there is none. If several
// match, the one with the most fixed segments (not placeholders) wins.
func findRoute(path string) (best *route) {
	segments := strings.Split(strings.Trim(path, "/"), "/")
	for _, r := range routes() {
		if (best == nil || r.literals > best.literals) && r.matchesSegments(segments) {
			best = r
		}
	}
	return best
}

func (r *route) matchesSegments(segments []string) bool {
	more := len(segments) - len(r.segments)
	if more < 0 || more > 0 && r.name < 0 {
		return false
	}
	for i, want := range r.segments {
		at := i
		if r.name >= 0 && i > r.name {
			at += more
		}
		if want[0] != '{' && want != segments[at] {
			return false
		}
	}
	return true
}
