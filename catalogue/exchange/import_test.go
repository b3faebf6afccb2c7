package exchange_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/exchange"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// document names the known RSE A, the new RSE NEW, and the new account al.
func document() *command.Import {
	davs := &command.ProtocolSettings{Scheme: new("davs"), Hostname: new("a.example"), Port: new(int32(443)), Prefix: new("/x"), Impl: new("x")}
	return &command.Import{
		Rses: []*command.ImportedRSE{
			{
				Name: "A", Uuid: txtest.UUID(9), Settings: &command.RSESettings{City: new("Bern"), AvailabilityWrite: new(false)},
				Protocols: []*command.ProtocolSettings{davs}, Attributes: map[string]string{"tier": "2", "lfn2pfn_algorithm": "hash", "verify_checksum": "True", "A": "true"},
				Limits: []*command.RSELimit{{Name: "MinFreeSpace", Value: 7}},
			},
			{Name: "NEW", Uuid: txtest.UUID(8), Settings: &command.RSESettings{RseType: new("TAPE")}},
		},
		Distances:  []*command.SetDistance{{Source: "A", Destination: "NEW", Distance: 3}},
		Accounts:   []*command.UpdateAccount{{Name: "al", Email: new("al@example.org")}},
		Identities: []*command.AddIdentity{{Account: "al", Type: "X509", Identity: "/CN=al"}},
	}
}

// storeWithRSEs returns a store that contains only RSEs, numbered from 1.
func storeWithRSEs(t *testing.T, names ...string) *txtest.Tx {
	t.Helper()
	tx := txtest.New()
	for i, name := range names {
		txtest.Done(t, tx, next(tx), rse.Add, &command.AddRSE{Name: name, Uuid: txtest.UUID(byte(i + 1))})
	}
	return tx
}

// next returns the stamp of the next command of root.
func next(tx *txtest.Tx) kv.Stamp {
	at := txtest.Root
	at.Revision = max(at.Revision, tx.Revision()+1)
	return at
}

func TestImport(t *testing.T) {
	tx := storeWithRSEs(t, "A", "OTHER")
	before := tx.Writes
	planned, err := exchange.Try(tx, "root", document())
	require.NoError(t, err)
	require.Equal(t, before, tx.Writes, "a trial changes nothing")

	at := next(tx)
	txtest.Done(t, tx, at, exchange.Import, document())
	require.NoError(t, invariants.Check(tx))
	a, err := rse.Get(tx, "A")
	require.NoError(t, err)
	require.Equal(t, []any{"Bern", true, false}, []any{a.City, a.AvailableRead, a.AvailableWrite})
	require.Equal(t, []rse.Attribute{{Key: "city", Value: "Bern"}, {Key: "tier", Value: "2"}}, a.Attributes, "defaults need no attribute")
	require.Equal(t, "a.example", a.Protocols[0].Hostname)
	added, err := rse.Get(tx, "NEW")
	require.NoError(t, err)
	require.Equal(t, "TAPE", added.Type)
	d, found, err := rse.GetDistance(tx, a.ID, added.ID)
	require.NoError(t, err)
	require.True(t, found)
	require.EqualValues(t, 3, d.Distance)
	al, err := account.Get(tx, "al")
	require.NoError(t, err)
	require.Equal(t, "al@example.org", al.Email)
	granted, err := account.IdentityHasAccount(tx, account.IdentityX509, "/CN=al", "al")
	require.NoError(t, err)
	require.True(t, granted)
	_, err = rse.Get(tx, "OTHER")
	require.NoError(t, err, "what is not named stays")

	require.Equal(t, []changes.Change{
		{Kind: changes.RSEChanged, RSE: "A", Type: "settings", Key: "availability_write", Old: "true", Value: `"false"`},
		{Kind: changes.RSEChanged, RSE: "A", Type: "settings", Key: "city", Value: `"Bern"`},
		{Kind: changes.RSEChanged, RSE: "A", Type: "protocol", Key: "davs"},
		{Kind: changes.RSEChanged, RSE: "A", Type: "attribute", Key: "tier", Value: `"2"`},
		{Kind: changes.RSEChanged, RSE: "A", Type: "limit", Key: "MinFreeSpace", Value: "7"},
		{Kind: changes.RSEAdded, RSE: "NEW"},
		{Kind: changes.RSEChanged, RSE: "A", Type: "distance", Key: "NEW", Value: "3"},
	}, planned[:7])
	require.Equal(t, []changes.Kind{changes.AccountAdded, changes.AccountChanged}, []changes.Kind{planned[7].Kind, planned[8].Kind})

	writes := tx.Writes
	txtest.Done(t, tx, next(tx), exchange.Import, document())
	require.Equal(t, writes, tx.Writes, "the same again changes nothing")
}

// A failed read must end the import, and must not count as a mistake in the document.
func TestImportStopsAtAFailedRead(t *testing.T) {
	tx := storeWithRSEs(t, "A")
	kv.PutFeatureLevel(tx, kv.NewestFeatureLevel)

	require.NoError(t, txtest.Faults(t, tx, func(failing changes.Tx) error {
		_, err := exchange.Try(failing, "root", document())
		return err
	}))
}

func TestImportNamesEveryMistake(t *testing.T) {
	tx := storeWithRSEs(t, "A")
	kv.PutFeatureLevel(tx, kv.NewestFeatureLevel)
	refusal := func(issuer string, c *command.Import) string {
		_, err := exchange.Try(tx, issuer, c)
		require.NotEqual(t, command.CodeInternal, command.CodeOf(err))
		require.Error(t, err)
		return err.Error()
	}
	wrong := document()
	wrong.Rses[0].Protocols[0].Port = new(int32(-1))
	wrong.Rses[0].Attributes["lfn2pfn_algorithm"] = "no such"
	wrong.Rses[1].Name = "NO NAME"
	text := refusal("root", wrong)
	for _, place := range []string{"3 mistakes: ", "rses.A.protocols[0]: ", "rses.A.attributes.lfn2pfn_algorithm: ", "rses.NO NAME: "} {
		require.Contains(t, text, place)
	}
	wrong = document()
	wrong.Distances[0].Destination = "NOWHERE"
	wrong.Accounts[0].Type = new("ROBOT")
	text = refusal("root", wrong)
	require.Contains(t, text, "distances.A.NOWHERE: RSE 'NOWHERE' cannot be found")
	require.Contains(t, text, "accounts.al: ")
	require.Contains(t, refusal("joe", &command.Import{}), "can not import data")

	txtest.Done(t, tx, next(tx), account.Add, &command.AddAccount{Name: "gone", Type: "USER"})
	txtest.Done(t, tx, next(tx), account.Delete, &command.DeleteAccount{Name: "gone"})
	require.Contains(t, refusal("root", &command.Import{Accounts: []*command.UpdateAccount{{Name: "gone"}}}), "is deleted")

	many := &command.Import{}
	for range 50 {
		many.Distances = append(many.Distances, &command.SetDistance{Source: "A", Destination: "NO"})
	}
	require.Contains(t, refusal("root", many), "the first 20 mistakes")
}

// An issuer's permissions on an RSE depend on the attributes that the RSE had before the import.
func TestImportGrantsItselfNothing(t *testing.T) {
	tx := storeWithRSEs(t, "A")
	kv.PutFeatureLevel(tx, kv.NewestFeatureLevel)
	txtest.Done(t, tx, next(tx), account.Add, &command.AddAccount{Name: "joe", Type: "USER"})
	txtest.Done(t, tx, next(tx), account.SetAttribute, &command.SetAccountAttribute{Account: "joe", Key: "country-fr", Value: "admin"})
	kv.PutSetting(tx, account.SettingPermission+"operate", "anyone")
	for _, action := range []string{"add_rse_attribute", "update_rse", "add_protocol"} {
		kv.PutSetting(tx, account.SettingPermission+action, "attribute:country-{country}=admin")
	}
	for country, allowed := range map[string]bool{"de": false, "fr": true} {
		txtest.Done(t, tx, next(tx), rse.SetAttribute, &command.SetRSEAttribute{Rse: "A", Key: "country", Value: country})
		_, err := exchange.Try(tx, "joe", &command.Import{Rses: []*command.ImportedRSE{{Name: "A", Attributes: map[string]string{"country": "fr", "tier": "2"}}}})
		require.Equal(t, allowed, err == nil, "%s: %v", country, err)
	}
}
