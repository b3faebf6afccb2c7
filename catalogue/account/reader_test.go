package account

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func TestReaderNeedsLevel13AndHasNoOtherAction(t *testing.T) {
	tx, add := accountStore(), &command.AddAccount{Name: "portal", Type: "READER"}
	kv.PutFeatureLevel(tx, kv.Level12)
	txtest.Refused(t, tx, txtest.Root, command.CodeInvalidAccountType, Add, add)
	kv.PutFeatureLevel(tx, kv.Level13)
	txtest.Done(t, tx, txtest.Root, Add, add)
	tx.Put(accountAttributeKey("portal", "admin"), []byte("true"))
	var allowed []string
	for name, action := range actions {
		may, err := May(tx, "portal", action, nil, "portal")
		require.NoError(t, err)
		if may {
			allowed = append(allowed, name)
		}
	}
	require.ElementsMatch(t, []string{"get_account_usage", "list_transfer_limits", "revoke_tokens"}, allowed)
}
