package join

import (
	"testing"

	"github.com/stretchr/testify/require"
)

func TestMovedMembers(t *testing.T) {
	t.Parallel()
	var m movedMembers
	listed := func(id string) string { return map[string]string{"a": "old:1", "b": "old:2"}[id] }
	require.Equal(t, "old:1", m.Find("a", "old:1"))
	m.Found(map[string][]string{"a": {"new:1"}, "b": {"alias:2", "old:2"}, "stranger": {"new:3"}}, listed)
	require.Equal(t, "new:1", m.Find("a", "old:1"))
	require.Equal(t, "old:2", m.Find("b", "old:2"), "it has another address too")
	require.Equal(t, "old:3", m.Find("stranger", "old:3"))
	require.Equal(t, "later:1", m.Find("a", "later:1"), "the membership has the new address by now")
	m.Back("a")
	require.Equal(t, "old:1", m.Find("a", "old:1"))

	m.Found(map[string][]string{"a": {"new:1"}}, listed)
	m.Found(map[string][]string{"a": {"new:1", "old:1"}}, listed)
	require.Equal(t, "old:1", m.Find("a", "old:1"), "it answers there again")
}
