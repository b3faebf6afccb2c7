package watch

import (
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

// TestMajorityOfDigests: the voters decide, as soon as most of them agree; learners are compared
// and decide nothing.
func TestMajorityOfDigests(t *testing.T) {
	servers := []raft.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}, {ID: "l", Suffrage: raft.Nonvoter}}
	for what, test := range map[string]struct {
		own    string
		others map[string]string
		agreed string
		differ []string
	}{
		"no member has answered":    {"x", nil, "", nil},
		"an earlier version":        {"x", map[string]string{"l": "x"}, "", nil},
		"all agree":                 {"x", map[string]string{"b": "x", "c": "x", "l": "x"}, "x", nil},
		"one is silent":             {"x", map[string]string{"b": "x"}, "x", nil},
		"another differs":           {"x", map[string]string{"b": "y", "c": "x"}, "x", []string{"b"}},
		"a learner differs":         {"x", map[string]string{"b": "x", "l": "y"}, "x", []string{"l"}},
		"the leader differs":        {"y", map[string]string{"b": "x", "c": "x"}, "x", []string{"a"}},
		"two differ, one is silent": {"x", map[string]string{"b": "y", "l": "y"}, "", nil},
		"no majority":               {"x", map[string]string{"b": "y", "c": "z"}, "", []string{"a", "b", "c"}},
	} {
		c := digestComparison{index: 7, own: test.own, others: map[string]string{}}
		for member, digest := range test.others {
			c.recordDigest(member, 7, digest)
			c.recordDigest(member, 6, "of another index")
		}
		agreed, differ, news := c.evaluateDigests("a", servers, true)
		require.Equal(t, test.agreed, agreed, what)
		require.Equal(t, test.differ, differ, what)
		require.Equal(t, len(differ) > 0, news, what)
		_, _, news = c.evaluateDigests("a", servers, true)
		require.False(t, news, what)
	}
}

// A member may send a digest that the leader did not request.
func TestUnrequestedDigest(t *testing.T) {
	var c digestComparison
	c.recordDigest("b", 0, "x")
	agreed, _, news := c.evaluateDigests("a", []raft.Server{{ID: "a"}, {ID: "b"}}, true)
	require.Empty(t, agreed)
	require.False(t, news)
}

// A member that differs stops. Its alarm stays until it has another digest or is no member.
func TestSilentMemberStillDiffers(t *testing.T) {
	servers := []raft.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}}
	var c digestComparison
	c.beginAt(7, "x")
	c.recordDigest("b", 7, "y")
	c.recordDigest("c", 7, "x")
	_, differ, _ := c.evaluateDigests("a", servers, true)
	require.Equal(t, []string{"b"}, differ)

	c.beginAt(8, "x")
	c.recordDigest("c", 8, "x")
	_, differ, news := c.evaluateDigests("a", servers, true)
	require.Equal(t, []string{"b"}, differ)
	require.False(t, news)
	c.recordDigest("b", 8, "x")
	_, differ, news = c.evaluateDigests("a", servers, true)
	require.Empty(t, differ)
	require.True(t, news)
}

// Two voters that differ are reported if the third one is down, but not before it had time to answer.
func TestVotersDifferWhileOneIsDown(t *testing.T) {
	servers := []raft.Server{{ID: "a"}, {ID: "b"}, {ID: "c"}}
	var c digestComparison
	c.beginAt(7, "x")
	c.recordDigest("b", 7, "y")
	for range silentVoterPolls {
		_, differ, _ := c.evaluateDigests("a", servers, true)
		require.Empty(t, differ)
	}
	agreed, differ, news := c.evaluateDigests("a", servers, true)
	require.Empty(t, agreed)
	require.Equal(t, []string{"a", "b"}, differ)
	require.True(t, news)
	c.recordDigest("c", 7, "x")
	agreed, differ, _ = c.evaluateDigests("a", servers, true)
	require.Equal(t, "x", agreed)
	require.Equal(t, []string{"b"}, differ)
}

// A node that leads again compares again, although the last digest is still the same.
func TestComparisonEndsWithLeadership(t *testing.T) {
	servers := []raft.Server{{ID: "a"}, {ID: "b"}}
	var c digestComparison
	for range 2 {
		c.beginAt(7, "x")
		c.recordDigest("b", 7, "y")
		_, differ, news := c.evaluateDigests("a", servers, true)
		require.Equal(t, []string{"a", "b"}, differ)
		require.True(t, news)
		_, differ, news = c.evaluateDigests("a", servers, false)
		require.Empty(t, differ)
		require.True(t, news)
		_, _, news = c.evaluateDigests("a", servers, false)
		require.False(t, news)
	}
}
