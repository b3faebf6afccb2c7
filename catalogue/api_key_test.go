package catalogue_test

import (
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// newKeyStore has the accounts a and ab, to both of which the users x and y can log in.
func newKeyStore(t *testing.T) *txtest.Tx {
	tx := txtest.New()
	txtest.Done(t, tx, txtest.Root, catalogue.Genesis, &command.Genesis{
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel, ClusterId: txtest.UUID(1), RootIdentity: "r", RootPassword: "$1", KeyId: "k", KeySeed: make([]byte, 32),
	})
	for _, name := range []string{"a", "ab"} {
		txtest.Done(t, tx, txtest.Root, account.Add, &command.AddAccount{Name: name, Type: "USER"})
		for _, user := range []string{"x", "y"} {
			txtest.Done(t, tx, txtest.Root, account.AddIdentity, &command.AddIdentity{Account: name, Type: "USERPASS", Identity: user, PasswordHash: "$1"})
		}
	}
	return tx
}

func keyNamed(name string) *command.AddAPIKey {
	return &command.AddAPIKey{Name: name, Digest: apikey.Digest(name), Lifetime: 1, Identity: "x", PasswordHash: "$1"}
}

func TestAPIKeyRefusals(t *testing.T) {
	tx, at := newKeyStore(t), txtest.As("a")
	txtest.Done(t, tx, at, account.AddAPIKey, keyNamed("taken"))
	type key = *command.AddAPIKey
	for code, changes := range map[command.Code][]func(key){
		command.CodeInvalidValue: {
			func(k key) { k.Name = "" }, func(k key) { k.Name = "a b" }, func(k key) { k.Name = "-" }, func(k key) { k.Name = "a\n" },
			func(k key) { k.Name = strings.Repeat("a", 65) }, func(k key) { k.Digest = k.Digest[1:] },
			func(k key) { k.Lifetime = 0 }, func(k key) { k.Lifetime = 366*86400 + 1 },
		},
		command.CodeCannotAuthenticate: {func(k key) { k.PasswordHash = "$0" }, func(k key) { k.Identity = "r" }, func(k key) { k.Identity = "none" }},
		command.CodeIdentityExists:     {func(k key) { k.Name = "taken" }, func(k key) { k.Digest = apikey.Digest("taken") }},
	} {
		for _, change := range changes {
			k := keyNamed("new")
			change(k)
			txtest.Refused(t, tx, at, code, account.AddAPIKey, k)
		}
	}
	txtest.Refused(t, tx, txtest.As("ab"), command.CodeAccessDenied, account.DeleteAPIKey, &command.DeleteAPIKey{Account: "a", Name: "taken"})
	txtest.Refused(t, tx, at, command.CodeKeyNotFound, account.DeleteAPIKey, &command.DeleteAPIKey{Account: "a", Name: "taken", Created: at.Time - 1})

	for i := range 99 {
		txtest.Done(t, tx, at, account.AddAPIKey, keyNamed(fmt.Sprint(i)))
	}
	txtest.Refused(t, tx, at, command.CodeInvalidValue, account.AddAPIKey, keyNamed("new"))
	at.Time += 1e6 // expired keys make way, one at a time
	txtest.Done(t, tx, at, account.AddAPIKey, keyNamed("taken"))
	txtest.Done(t, tx, at, account.AddAPIKey, keyNamed("new"))
	keys, err := apikey.List(tx, "a")
	require.NoError(t, err)
	require.Len(t, keys, 100)
	require.NoError(t, invariants.Check(tx))

	apikey.Put(tx, "root", keys[0])
	require.ErrorContains(t, invariants.Check(tx), "cannot log in to the account")
}

func TestAPIKeysEndWithTheirLogin(t *testing.T) {
	tx, random := newKeyStore(t), rand.New(rand.NewPCG(1, 2))
	type maker struct{ account, user string }
	model := map[string]maker{}
	for step := range 500 {
		m := maker{[]string{"a", "ab"}[random.IntN(2)], []string{"x", "y"}[random.IntN(2)]}
		at := kv.Stamp{Revision: uint64(100 + 10*step), Time: int64(2000 + step), Issuer: "root"}
		switch random.IntN(16) {
		case 0:
			txtest.Done(t, tx, at, account.SetPassword, &command.SetPassword{Identity: m.user, PasswordHash: "$1"})
			maps.DeleteFunc(model, func(_ string, of maker) bool { return of.user == m.user })
		case 1:
			txtest.Done(t, tx, at, account.DeleteIdentity, &command.DeleteIdentity{Account: m.account, Type: "USERPASS", Identity: m.user})
			txtest.Done(t, tx, at, account.AddIdentity, &command.AddIdentity{Account: m.account, Type: "USERPASS", Identity: m.user})
			maps.DeleteFunc(model, func(_ string, of maker) bool { return of == m })
		case 2:
			txtest.Done(t, tx, at, account.RevokeAccountTokens, &command.RevokeAccountTokens{Account: m.account, Before: math.MaxInt64})
			maps.DeleteFunc(model, func(_ string, of maker) bool { return of.account == m.account })
		case 3:
			txtest.Done(t, tx, at, account.Delete, &command.DeleteAccount{Name: m.account})
			txtest.Done(t, tx, at, account.Update, &command.UpdateAccount{Name: m.account, Status: new("ACTIVE")})
			maps.DeleteFunc(model, func(_ string, of maker) bool { return of.account == m.account })
		case 4:
			if names := slices.Sorted(maps.Keys(model)); len(names) > 0 {
				txtest.Done(t, tx, at, account.DeleteAPIKey, &command.DeleteAPIKey{Account: model[names[0]].account, Name: names[0]})
				delete(model, names[0])
			}
		default:
			k := keyNamed(fmt.Sprint(step))
			k.Identity, at.Issuer, model[k.Name] = m.user, m.account, m
			txtest.Done(t, tx, at, account.AddAPIKey, k)
		}
		stored := map[string]maker{}
		for _, name := range []string{"a", "ab"} {
			keys, err := apikey.List(tx, name)
			require.NoError(t, err)
			for _, k := range keys {
				stored[k.Name] = maker{name, k.Identity}
			}
		}
		require.Equal(t, model, stored, step)
		require.NoError(t, invariants.Check(tx))
	}
}
