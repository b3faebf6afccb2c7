package limit_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func show(h limit.Holding) string {
	return fmt.Sprintf("RSE %d: %d files, %d bytes of %d %t", h.RSE, h.Files, h.Bytes, h.Limit, h.Limited)
}

func TestHoldings(t *testing.T) {
	tx := newStore(t)
	lock(t, tx, "THREE", 2, 20)
	lock(t, tx, "TWO", 1, 10)
	lock(t, tx, "TWO", -1, -10) // gone again
	lock(t, tx, "MOCK", 1, 0)   // an empty file
	setLocal(t, tx, "ONE", 0)
	setLocal(t, tx, "THREE", 50)
	all, err := limit.Holdings(tx, 1)
	require.NoError(t, err)
	var shown []string
	for _, h := range all {
		require.EqualValues(t, 1, h.Account)
		shown = append(shown, show(h))
	}
	require.Equal(t, []string{
		"RSE 1: 0 files, 0 bytes of 0 true", "RSE 3: 2 files, 20 bytes of 50 true", "RSE 4: 1 files, 0 bytes of 0 false",
	}, shown)

	txtest.Done(t, tx, txtest.Root, limit.Set, &command.SetAccountLimit{Account: "adm", Rse: "THREE", Bytes: 7})
	shown = nil
	for h, err := range limit.Holders(tx, 3) {
		require.NoError(t, err)
		shown = append(shown, h.Name+" "+show(h.Holding))
	}
	require.Equal(t, []string{"adm RSE 3: 0 files, 0 bytes of 7 true", "ann RSE 3: 2 files, 20 bytes of 50 true"}, shown)

	sum, err := limit.Sum(tx, 1, []*rse.RSE{elementOf(t, tx, "ONE"), elementOf(t, tx, "THREE"), elementOf(t, tx, "MOCK")})
	require.NoError(t, err)
	require.Equal(t, rse.Tally{Files: 3, Bytes: 20}, sum)
}

// The history has the last usage of each day on which it changed, for about a year.
func TestHistory(t *testing.T) {
	const day = 24 * 3600 * 1_000_000
	tx := newStore(t)
	one := elementOf(t, tx, "ONE").ID
	at := txtest.Root
	change := func(time, files int64) {
		var c limit.UsageChanges
		c.Add(1, one, files, 10*files)
		at.Revision++
		at.Time = time
		require.NoError(t, c.Write(tx, at))
	}
	history := func() []rse.Sample {
		all, err := limit.History(tx, 1, one)
		require.NoError(t, err)
		return all
	}
	require.Empty(t, history())
	change(1*day, 1)
	change(2*day-1, 1)
	change(2*day, 1)
	change(9*day, -3)
	require.Equal(t, []rse.Sample{
		{Time: 2*day - 1, Tally: rse.Tally{Files: 2, Bytes: 20}}, {Time: 2 * day, Tally: rse.Tally{Files: 3, Bytes: 30}}, {Time: 9 * day},
	}, history())
	for i := range int64(1000) {
		change((10+i)*day, 1)
	}
	all := history()
	require.Len(t, all, 367)
	require.EqualValues(t, (10+999-366)*day, all[0].Time)
	require.Equal(t, rse.Sample{Time: (10 + 999) * day, Tally: rse.Tally{Files: 1000, Bytes: 10_000}}, all[366])
}

// With an RSE go the limits and the usage there. The rest of the account stays, and global limits.
func TestDeletedRSEsLeaveNothing(t *testing.T) {
	tx := newStore(t)
	setLocal(t, tx, "ONE", 5)
	setLocal(t, tx, "TWO", 6)
	setGlobal(t, tx, "ONE", 7)
	one := elementOf(t, tx, "ONE").ID
	for _, change := range [][2]int64{{1000, 1}, {1 << 50, -1}} { // locked, and released much later
		var c limit.UsageChanges
		c.Add(1, one, change[1], change[1])
		require.NoError(t, c.Write(tx, kv.Stamp{Revision: 9, Time: change[0]}))
	}
	txtest.Refused(t, tx, txtest.As("ann"), command.CodeAccessDenied, limit.DeleteRSE, &command.DeleteRSE{Name: "ONE"})
	txtest.Refused(t, tx, txtest.Root, command.CodeRSENotFound, limit.DeleteRSE, &command.DeleteRSE{Name: "NONE"})
	txtest.Done(t, tx, txtest.Root, limit.DeleteRSE, &command.DeleteRSE{Name: "ONE"})
	require.Equal(t, []string{"TWO 6", "ONE 7"}, limitsOf(t, tx))
	history, err := limit.History(tx, 1, one)
	require.NoError(t, err)
	require.Empty(t, history)
	for u, err := range limit.AllUsage(tx) {
		require.NoError(t, err)
		t.Errorf("%+v is left", u)
	}
	var c limit.UsageChanges
	_, err = c.Allowance(tx, 1)
	require.NoError(t, err, "a global limit of an RSE that is gone is of no use and does no harm")
}

// As in Rucio, a deleted account keeps its limits: its rules still hold data, and it may come back.
func TestDeletedAccountsKeepTheirLimits(t *testing.T) {
	tx := newStore(t)
	setLocal(t, tx, "ONE", 5)
	lock(t, tx, "ONE", 1, 3)
	txtest.Done(t, tx, txtest.Root, account.Delete, &command.DeleteAccount{Name: "ann"})
	set := &command.SetAccountLimit{Account: "ann", Rse: "ONE", Bytes: 9}
	txtest.Refused(t, tx, txtest.Root, command.CodeAccountNotFound, limit.Set, set)
	h, err := limit.HoldingAt(tx, 1, 1)
	require.NoError(t, err)
	require.Equal(t, "RSE 1: 1 files, 3 bytes of 5 true", show(h))
	txtest.Done(t, tx, txtest.Root, account.Update, &command.UpdateAccount{Name: "ann", Status: new("ACTIVE")})
	txtest.Done(t, tx, txtest.Root, limit.Set, set)
}
