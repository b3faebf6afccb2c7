package voters

import (
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/cluster/health"
)

// grades are the marks of members that are not healthy: x is away for an hour, k cannot write its log, f has a
// full disk, c a wrong clock, a another alarm.
var grades = map[rune]health.Grade{'x': health.Silent, 'k': health.Stuck, 'f': health.Full, 'c': health.WrongClock, 'a': health.Alarmed}

// members reads a cluster: each word is a name and its marks. V votes, s has been stable for an hour, ~ is
// catching up, L stays a learner; the others are grades.
func members(text string) []Server {
	var all []Server
	for _, word := range strings.Fields(text) {
		name, marks, _ := strings.Cut(word, ":")
		s := Server{
			ID: name, Name: name, Voter: strings.Contains(marks, "V"),
			CaughtUp: !strings.Contains(marks, "~"), Health: health.Health{Grade: health.Healthy},
		}
		for mark, grade := range grades {
			if strings.ContainsRune(marks, mark) {
				s.Health = health.Health{Grade: grade, Fault: name + " is at fault"}
			}
		}
		if !s.Answers() {
			s.Away = time.Hour
		}
		if strings.Contains(marks, "s") {
			s.Stable = time.Hour
		}
		if strings.Contains(marks, "L") {
			s.Stays = "it was demoted"
		}
		all = append(all, s)
	}
	return all
}

func find(all []Server, name string) Server {
	for _, s := range all {
		if s.Name == name {
			return s
		}
	}
	panic("no server " + name)
}

func TestCheck(t *testing.T) {
	for name, tt := range map[string]struct {
		cluster string
		action  Action
		member  string
		refused string // "" for allowed
		forced  bool   // allowed with force
	}{
		"the dead one of three": {"a:V b:V c:Vx", Remove, "c", "", true},
		"one of two that are left": {
			"a:V b:V c:Vx", Remove, "b",
			"3 voters, 2 reachable: removing b leaves 2 voters of which 1 is reachable, 2 are needed", false,
		},
		"a healthy one of three": {
			"a:V b:V c:V", Remove, "b",
			"3 voters, 3 reachable: removing b leaves 2 voters of which 2 are reachable, 2 are needed, so the next loss would stop all writes", true,
		},
		"a healthy one of five":     {"a:V b:V c:V d:V e:V", Remove, "b", "", true},
		"one of two":                {"a:V b:V", Remove, "b", "", true},
		"the last":                  {"a:V b:", Remove, "a", "a is the only voter", false},
		"a learner":                 {"a:V b:V c:Vx d:", Remove, "d", "", true},
		"a dead learner":            {"a:V b:V c:Vx d:x", Remove, "d", "", true},
		"demote one of two left":    {"a:V b:V c:Vx", Demote, "b", "demoting b leaves 2 voters of which 1 is reachable", false},
		"demote one of four":        {"a:V b:V c:V d:V", Demote, "b", "", true},
		"promote":                   {"a:V b:V c:V d:", Promote, "d", "", true},
		"promote with a dead voter": {"a:V b:V c:Vx d:", Promote, "d", "", true},
		"promote a dead one":        {"a:V b:V c:V d:x", Promote, "d", "d cannot be reached", false},
		"promote a new one":         {"a:V b:V c:V d:~", Promote, "d", "d is still catching up", false},
		"one of two that can write": {
			"a:V b:Vk c:V", Demote, "c",
			"3 voters, 2 can write: demoting c leaves 2 voters of which 1 can write, 2 are needed (b is at fault)", false,
		},
		"one of two with room":           {"a:V b:Vf c:V", Remove, "c", "(b is at fault)", false},
		"the one that cannot write":      {"a:V b:Vk c:V", Remove, "b", "", true},
		"one of five, two cannot write":  {"a:V b:Vk c:Vf d:V e:V", Remove, "d", "of which 2 can write, 3 are needed", false},
		"the last loss of five":          {"a:V b:Vf c:V d:V e:V", Remove, "d", "the next loss would stop all writes", true},
		"a voter beside a wrong clock":   {"a:V b:Vc c:V", Remove, "b", "the next loss would stop all writes", true},
		"replace full ones: add":         {"a:Vf b:Vf c:Vf d:", Promote, "d", "", true},
		"replace full ones: remove":      {"a:Vf b:Vf c:Vf d:V", Remove, "a", "", true},
		"replace full ones: not the new": {"a:Vf b:Vf c:Vf d:V", Remove, "d", "", true},
		"what could not be committed":    {"a:V b:Vk c:Vf", Remove, "c", "of which 1 can write, 2 are needed", false},
	} {
		t.Run(name, func(t *testing.T) {
			all := members(tt.cluster)
			err := Check(all, tt.action, find(all, tt.member), false)
			if tt.refused == "" {
				require.NoError(t, err)
			} else {
				require.ErrorContains(t, err, tt.refused)
			}
			require.Equal(t, tt.forced, Check(all, tt.action, find(all, tt.member), true) == nil)
		})
	}
}

func TestNext(t *testing.T) {
	rules := Rules{PromoteAfter: time.Minute, RemoveDeadAfter: time.Minute, MinQuorum: 3}
	for name, tt := range map[string]struct {
		cluster string
		forming bool
		want    string
	}{
		"nothing to do":                         {"a:V b:V c:V", false, ""},
		"the second while forming":              {"a:V b: c:~", true, "promote b"},
		"the second later":                      {"a:V b:", false, ""},
		"two learners at once":                  {"a:V b: c:", false, "promote b"},
		"not beside a lagging learner":          {"a:V b: c:~", false, ""},
		"not beside a dead learner":             {"a:V b: c:x", false, "remove c"},
		"not beside a full learner":             {"a:V b: c:f", false, ""},
		"the second when stable":                {"a:V b:s", false, "promote b"},
		"the third at once":                     {"a:V b:V c:", false, "promote c"},
		"the fourth waits":                      {"a:V b:V c:V d:", false, ""},
		"the fourth when stable":                {"a:V b:V c:V d:s", false, "promote d"},
		"one that is behind":                    {"a:V b:V c:~", false, ""},
		"one that stays":                        {"a:V b:V c:Ls", false, ""},
		"a voter that is to be none":            {"a:V b:V c:VL", false, "demote c"},
		"not if it is needed":                   {"a:V b:Vx c:VL", false, ""},
		"the dead one of three stays":           {"a:V b:V c:Vx", false, ""},
		"the dead one of four":                  {"a:V b:V c:V d:Vx", false, "remove d"},
		"a spare takes the place of a dead one": {"a:V b:V c:Vx d:", false, "remove c"},
		"a replica is no spare":                 {"a:V b:V c:Vx d:L", false, ""},
		"two of five":                           {"a:V b:V c:V d:Vx e:Vx", false, "remove d"},
		"no majority":                           {"a:V b:V c:Vx d:Vx e:Vx", false, ""},
		"a dead learner":                        {"a:V b:V c:V d:x", false, "remove d"},
		"a dead one beside a full one":          {"a:V b:Vf c:V d:Vx", false, "remove d"},
		"a dead one beside two":                 {"a:V b:Vf c:Vk d:V e:Vx", false, ""},
		"a learner without room":                {"a:V b:V c:fs", false, ""},
		"without room while forming":            {"a:Vf b:f", true, "promote b"},
		"a fourth beside one that cannot write": {"a:V b:V c:Vk d:s", false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			action, s, _ := rules.Next(members(tt.cluster), tt.forming)
			require.Equal(t, tt.want, strings.TrimSpace(string(action)+" "+s.Name))
		})
	}
	never := Rules{MinQuorum: 1}
	_, _, due := never.Next(members("a:V b:V c:V d:Vx"), false)
	require.False(t, due, "0 is never")
}

// For any cluster, the rules terminate, never break the majority, and never lower the number of
// failures that the cluster tolerates, except for a member that must not vote.
func TestRulesAreSafe(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		rules := Rules{RemoveDeadAfter: time.Minute, MinQuorum: rapid.IntRange(1, 5).Draw(t, "min")}
		kinds := rapid.SampledFrom([]string{":V", ":V", ":Vx", ":Vf", ":Vk", ":VL", ":", ":s", ":x", ":~", ":L"})
		all := members(strings.Join(rapid.SliceOfN(kinds, 1, 9).Draw(t, "members"), " "))
		for i := range all {
			all[i].ID = string(rune('a' + i))
		}
		for steps := 0; ; steps++ {
			before := CountOf(all)
			action, s, due := rules.Next(all, false)
			if !due {
				return
			}
			if steps > 2*len(all)+9 {
				t.Fatalf("the rules do not end")
			}
			next := all[:0:0]
			for _, other := range all {
				if other.ID == s.ID {
					if action == Remove {
						continue
					}
					other.Voter = action == Promote
				}
				next = append(next, other)
			}
			all = next
			after := CountOf(all)
			if after.Tolerance() < min(before.Tolerance(), 0) || (s.Stays == "" && after.Tolerance() < before.Tolerance()) {
				t.Fatalf("%s %s: %+v becomes %+v", action, s.ID, before, after)
			}
		}
	})
}

func TestAdvice(t *testing.T) {
	of := func(voters, reachable, writing int) Count {
		return Count{Voters: voters, Reachable: reachable, Writing: writing}
	}
	require.Empty(t, of(3, 3, 3).Advice())
	require.Empty(t, of(1, 1, 1).Advice())
	require.Contains(t, of(3, 3, 2).Advice(), "one more loss stops all writes: mend the voters that cannot write")
	require.Contains(t, of(3, 3, 1).Advice(), "no majority: writes need 2 voters, and 1 can write")
	require.Equal(t, "an even number of voters tolerates no more losses than one voter less: add a voter, or demote one", of(4, 4, 4).Advice())
	require.Contains(t, of(3, 2, 2).Advice(), "one more loss stops all writes")
	require.Contains(t, of(3, 1, 1).Advice(), "no majority: writes need 2 voters, and 1 can be reached")
}

// The healthiest voter that has caught up leads next, and among equals the one that is furthest.
func TestSuccessor(t *testing.T) {
	for cluster, want := range map[string]string{
		"a:V b:V c:V":     "c",
		"a:V b:V c:Va":    "b",
		"a:V b:Vf c:Va":   "c",
		"a:V b:Vf c:Vc":   "c",
		"a:V b:Vf c:Vk":   "b",
		"a:V b:Va c:V~":   "b",
		"a:V b:Vc c:V~":   "c",
		"a:V b:V~ c:Va~":  "b",
		"a:V b:Vx c:Vk":   "",
		"a:V b:Vx c: d:L": "",
		"a:V":             "",
	} {
		all := members(cluster)
		for i := range all {
			all[i].Applied = uint64(i)
		}
		next, found := Successor(all, "a")
		require.Equal(t, want, next.Name, cluster)
		require.Equal(t, want != "", found)
	}
}

// A preferred voter comes before one that is further, but not before a healthier one or one that has caught up.
func TestSuccessorIsPreferred(t *testing.T) {
	other := Server{ID: "other", Voter: true, Health: health.Health{Grade: health.Healthy}, CaughtUp: true, Applied: 9}
	preferred := Server{ID: "preferred", Voter: true, Health: other.Health, CaughtUp: true, Applied: 8, Preferred: true}
	behind, alarmed := preferred, preferred
	behind.CaughtUp, alarmed.Grade = false, health.Alarmed
	for s, want := range map[Server]string{preferred: "preferred", behind: "other", alarmed: "other"} {
		next, _ := Successor([]Server{other, s}, "leader")
		require.Equal(t, want, next.ID, "%+v", s)
	}
}
