package voters

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/health"
)

func TestBrokenLinksLowerTheSpareVoters(t *testing.T) {
	for _, c := range []struct {
		up, down, links string
		spare           int
	}{
		{"abc", "", "", 1},
		{"abc", "", "bc", 0},
		{"abc", "", "ab ba bc cb ac ca", 0},
		{"ab", "c", "ab", 0},
		{"a", "bc", "ab", -1},
		{"abcde", "", "ab ba", 1},
		{"abcde", "", "ba ca da ea", 1},
		{"abcde", "", "ab cd", 0},
		{"abcd", "e", "ae be", 1},
	} {
		var all []Server
		for _, id := range c.up {
			all = append(all, Server{ID: string(id), Voter: true, Health: health.Health{Grade: health.Healthy}})
		}
		for _, id := range c.down {
			all = append(all, Server{ID: string(id), Voter: true})
		}
		var broken []BrokenLink
		for ends := range strings.FieldsSeq(c.links) {
			broken = append(broken, BrokenLink{From: ends[:1], To: ends[1:]})
		}
		require.Equal(t, c.spare, CountOf(all).Tolerance()-Unlinked(all, broken), "%+v", c)
	}
}
