package write

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/command"
)

func TestLoginsTravelWithTheirCommands(t *testing.T) {
	commands := []command.Command{{Type: command.TypeAddRSE, Issuer: "a", Payload: []byte("x")}, {Type: command.TypeAddRSE, Issuer: "b", Payload: []byte("y")}}
	for _, parents := range [][]string{nil, {"trace", ""}} {
		group := forwardedGroup{commands, []string{"", "claims"}, parents}
		b := encodeWithLogins(group)
		decoded, err := decodeWithLogins(b)
		require.NoError(t, err)
		require.Equal(t, group, decoded)
		for i := range b {
			_, err = decodeWithLogins(b[:i])
			require.Error(t, err)
		}
	}
	for _, uneven := range []forwardedGroup{{commands, []string{"claims"}, nil}, {commands, nil, nil}, {commands, []string{"", ""}, []string{""}}} {
		_, err := decodeWithLogins(encodeWithLogins(uneven))
		require.Error(t, err)
	}
}
