package cataloguecmd

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

func TestKeyOfAChangeIsShownAndNotObeyed(t *testing.T) {
	change := client.Change{Kind: "did.changed", Key: "\x1b[31mRED\x1b]0;title\a\nstate:\tOK \u202eé"}

	require.Contains(t, formatChange(&change), `\x1b[31mRED\x1b]0;title\a\nstate:\tOK \u202eé`)
}
