package growth

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// leftOut are the routes that the sweep does not send, by the beginning of their method and path.
var leftOut = map[string]string{
	"PUT /cluster/": "it moves the leader, the time or a member", "DELETE /cluster/": "it removes a member or a key", "POST /cluster/signing-keys": "it has no input",
	"POST /auth/revoke": "it ends the login of the test", "PUT /auth/password": "hashing hides every other cost",
	"POST /accounts/{account}/api-keys/": "hashing hides every other cost", "POST /ui/actions/add-api-key": "hashing hides every other cost",
	"GET /ui/changes/next": "it waits for events; the sweep has GET /changes",
}

// bounded are the products that a stated limit bounds, by route and places, such as "POST /rules .comment .dids". The value names
// the limit. No product within the sizes of the sweep needs an entry today.
var bounded = map[string]string{}

// sweep has two worlds, of which one has ten times the data.
type sweep struct {
	t         *testing.T
	worlds    map[bool]*world
	mostItems int
	requests  int
	accepted  map[*route]bool
	refusals  map[*route]string
}

func TestSweep(t *testing.T) { runSweep(t, slices.Concat(consolePages(t), apiRoutes(t))) }

func runSweep(t *testing.T, routes []*route) {
	data, mostItems := 20, 200
	if *long {
		data, mostItems = 100, 1000
	}
	s := &sweep{t: t, worlds: map[bool]*world{false: newWorld(t), true: newWorld(t)}, mostItems: mostItems, accepted: map[*route]bool{}, refusals: map[*route]string{}}
	s.worlds[false].fill(data, mostItems)
	s.worlds[true].fill(factor*data, mostItems)
	routes = slices.DeleteFunc(routes, func(r *route) bool {
		for prefix := range leftOut {
			if strings.HasPrefix(r.String(), prefix) {
				return true
			}
		}
		return false
	})
	ran := 0
	for _, r := range routes {
		t.Run(strings.ReplaceAll(r.String(), "/", "_"), func(t *testing.T) {
			ran++
			s.grow(t, r)
			if !s.accepted[r] {
				t.Logf("every request was refused, the first with %.200s", s.refusals[r])
			}
		})
	}
	t.Logf("%d requests to %d routes, of which %d accepted some", s.requests, ran, len(s.accepted))
	require.GreaterOrEqual(t, len(s.accepted), ran*2/3, "refused requests measure little")
}

// grow judges each dimension of a route together with the data, and together with each list.
func (s *sweep) grow(t *testing.T, r *route) {
	check := func(places, what string, at corners) {
		if fault := judge(at, false); fault != "" && bounded[r.String()+" "+places] == "" {
			t.Errorf("GROWTH %s, %s: %s", r, what, fault)
		}
	}
	check("data", "data", func(data, _ bool) cost { return s.cost(r, data, nil) })
	all := slices.Concat(r.dimensions(s.mostItems), r.formDimensions(s.mostItems))
	for i, d := range all {
		check(d.at+" data", d.String()+" and data", func(first, data bool) cost { return s.cost(r, data, map[dimension]bool{d: first}) })
		for j, list := range all {
			if list.kind != items || j == i || d.kind == items && j < i || !*long && !list.isMain() {
				continue
			}
			check(d.at+" "+list.at, d.String()+" and "+list.String(), func(first, second bool) cost {
				return s.cost(r, false, map[dimension]bool{d: first, list: second})
			})
		}
	}
}

// isMain reports whether a list is not part of the items of another one.
func (d dimension) isMain() bool { return !strings.Contains(d.at, "[]") }

func (s *sweep) cost(r *route, data bool, grown map[dimension]bool) cost {
	sizes := map[[2]string]int{}
	for d, large := range grown {
		if sizes[[2]string{d.kind, d.at}] = d.large; !large {
			sizes[[2]string{d.kind, d.at}] = d.large / factor
		}
	}
	w := s.worlds[data]
	sent := r.request(w, sizes)
	s.requests++
	return measure(func() {
		if status, text := w.send(sent); status < 400 {
			s.accepted[r] = true
		} else if s.refusals[r] == "" {
			s.refusals[r] = text
		}
	})
}
