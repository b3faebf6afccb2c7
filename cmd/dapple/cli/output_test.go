package cli

import (
	"bytes"
	"testing"

	"github.com/stretchr/testify/require"
)

// Text from users, such as the comment of a rule, cannot pose as other lines or control the terminal.
func TestTextOfUsersIsShownAndNotObeyed(t *testing.T) {
	const hostile = "\x1b[31mRED\x1b]0;title\a\nstate:\tOK \u202eé"
	const shown = `\x1b[31mRED\x1b]0;title\a\nstate:\tOK \u202eé`
	out := &bytes.Buffer{}
	s := &Streams{Out: out}
	require.NoError(t, PrintItem(s, &Format{}, nil, NewField("comment", hostile)))
	require.Equal(t, "comment:  "+shown+"\n", out.String())

	out.Reset()
	table := newTable(s)
	require.NoError(t, table.addRow([]string{hostile, "x"}))
	require.NoError(t, table.flush())
	require.Equal(t, shown+"  x\n", out.String())
	require.Equal(t, shown, nearestName(hostile+"x", []string{hostile}))
}
