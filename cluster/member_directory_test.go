package cluster

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// A server that is not known is looked up at once, the others after a while.
func TestDirectory(t *testing.T) {
	var sessions []*command.RegisterSession
	var failure error
	reads := 0
	d := directory{read: func() ([]*command.RegisterSession, error) {
		reads++
		return sessions, failure
	}}
	require.Nil(t, d.sessionOf("a@1"))
	sessions = []*command.RegisterSession{{ServerId: "a@1", HttpAddress: "http://a"}}
	require.Equal(t, "http://a", d.sessionOf("a@1").GetHttpAddress())
	d.sessionOf("a@1")
	require.LessOrEqual(t, reads, 3)
	failure = errors.New("closed")
	require.Nil(t, d.sessionOf("b@1"))
	require.NotNil(t, d.sessionOf("a@1"), "what was known stays")
}
