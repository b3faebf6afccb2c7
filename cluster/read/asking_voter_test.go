package read

import (
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"
)

func TestTwoVotersAreAMajorityOfAtMostThree(t *testing.T) {
	for _, c := range []struct {
		voters, learners string
		want             bool
	}{
		{"ab", "", true},
		{"abc", "", true},
		{"abc", "de", true},
		{"abcd", "", false},
		{"abcde", "", false},
		{"acd", "", false},
		{"acd", "b", false},
		{"bcd", "a", false},
		{"b", "a", false},
	} {
		var servers []raft.Server
		for suffrage, ids := range map[raft.ServerSuffrage]string{raft.Voter: c.voters, raft.Nonvoter: c.learners} {
			for _, id := range ids {
				servers = append(servers, raft.Server{ID: raft.ServerID(id), Suffrage: suffrage})
			}
		}
		require.Equal(t, c.want, areMajority(servers, "a", "b"), "%+v", c)
		require.False(t, areMajority(servers, "a", "a"))
	}
}
