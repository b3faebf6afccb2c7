package cluster

import (
	"errors"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

// A server that is not known is looked up at once, the others after a while.
func TestDirectory(t *testing.T) {
	var sequences []*command.RegisterSession
	var failure error
	reads := 0
	d := directory{read: func() ([]*command.RegisterSession, error) {
		reads++
		return sequences, failure
	}}
	require.Nil(t, d.sequenceOf("a@1"))
	sequences = []*command.RegisterSession{{ServerId: "a@1", HttpAddress: "http://a"}}
	require.Equal(t, "http://a", d.sequenceOf("a@1").GetHttpAddress())
	d.sequenceOf("a@1")
	require.LessOrEqual(t, reads, 3)
	failure = errors.New("closed")
	require.Nil(t, d.sequenceOf("b@1"))
	require.NotNil(t, d.sequenceOf("a@1"), "what was known stays")
}
