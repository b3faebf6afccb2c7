package httpapi

import (
	"fmt"
	"math"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
)

// In random graphs of collections with lifetimes, each rule keeps a file as long as the best of all ways between them.
func TestKeepersFollowTheLongestLastingWay(t *testing.T) {
	const never = 5 // in days
	levels := [][]string{{"f0", "f1"}, {"a0", "a1", "a2"}, {"b0", "b1", "b2"}, {"c0", "c1"}, {"e0"}}
	for seed := range uint64(10) {
		ts, random := didServer(t), rand.New(rand.NewPCG(seed, 0))
		days, children, ruled := map[string]int{}, map[string][]string{}, map[string]string{}
		for level, names := range levels[1:] {
			kind, below := "CONTAINER", levels[level]
			switch level {
			case 0:
				kind = "DATASET"
			case 3:
				below = append([]string{"b0"}, below...) // a way that skips a level
			}
			for _, name := range names {
				lifetime := "null"
				if days[name] = 1 + random.IntN(never); days[name] < never {
					lifetime = fmt.Sprint(days[name] * 86400)
				}
				ts.Do("POST", "/dids/s/"+name, fmt.Sprintf(`{"type": %q, "lifetime": %s}`, kind, lifetime)).Want(t, 201, "")
				for _, child := range below {
					if random.IntN(4) > 0 {
						children[name] = append(children[name], child)
						ts.Do("POST", "/dids/s/"+name+"/dids", `{"dids": [{"scope": "s", "name": "`+child+`"}]}`).Want(t, 201, "")
					}
				}
				rule := `{"dids": [{"scope": "s", "name": "` + name + `"}], "account": "root", "copies": 1, "rse_expression": "ONE", "ask_approval": true}`
				ruled[ts.Do("POST", "/rules/", rule).Want(t, 201, "").Value(t).([]any)[0].(string)] = name
			}
		}
		var bestWay func(from, file string) int
		bestWay = func(from, file string) (best int) {
			if from == file {
				return never
			}
			for _, child := range children[from] {
				best = max(best, min(days[from], bestWay(child, file)))
			}
			return best
		}
		parse := func(text any) time.Time {
			at, err := time.Parse(time.RFC1123, text.(string))
			require.NoError(t, err)
			return at
		}
		created := parse(ts.Do("GET", "/dids/s/a0/meta", "").Want(t, 200, "").Value(t).(map[string]any)["created_at"])
		lines := ts.Do("POST", "/replicas/list", `{"dids": [{"scope": "s", "name": "f0"}, {"scope": "s", "name": "f1"}], "keepers": true}`).Want(t, 200, "").Lines(t)
		require.Len(t, lines, 2)
		for _, line := range lines {
			file, got := line.(map[string]any), map[string]int{}
			for _, item := range file["keepers"].(map[string]any)["rules"].([]any) {
				rule, left := item.(map[string]any), never
				if rule["until"] != nil {
					left = int(math.Round(parse(rule["until"]).Sub(created).Hours() / 24))
				}
				got[rule["id"].(string)] = left
			}
			for id, name := range ruled {
				require.Equal(t, bestWay(name, file["name"].(string)), got[id], "seed %d: from %s to %s", seed, name, file["name"])
			}
		}
	}
}
