package limit_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// lock stores locks of ann at an RSE.
func lock(t *testing.T, tx *txtest.Tx, element string, files, bytes int64) {
	t.Helper()
	var c limit.UsageChanges
	c.Add(1, elementOf(t, tx, element).ID, files, bytes)
	require.NoError(t, c.Write(tx, txtest.Root))
}

func elementOf(t *testing.T, v kv.View, name string) *rse.RSE {
	t.Helper()
	r, err := rse.Get(v, name)
	require.NoError(t, err)
	return r
}

// allows asks for room for ann.
func allows(t *testing.T, tx *txtest.Tx, c *limit.UsageChanges, element string, size uint64) bool {
	t.Helper()
	a, err := c.Allowance(tx, 1)
	require.NoError(t, err)
	ok, err := a.Allows(elementOf(t, tx, element), size)
	require.NoError(t, err)
	return ok
}

func TestAllowance(t *testing.T) {
	for _, c := range []struct {
		name   string
		local  map[string]int64 // limits
		global map[string]int64
		used   map[string]int64
		at     string
		size   uint64
		want   bool
	}{
		{name: "no limit, nothing asked", at: "ONE"},
		{name: "no limit at a mock RSE", at: "MOCK", size: 1 << 60, want: true},
		{name: "a limit elsewhere", local: map[string]int64{"TWO": 100}, at: "ONE", size: 1},
		{name: "more than the size", local: map[string]int64{"ONE": 101}, at: "ONE", size: 100, want: true},
		{name: "exactly the size", local: map[string]int64{"ONE": 100}, at: "ONE", size: 100},
		{name: "used up", local: map[string]int64{"ONE": 100}, used: map[string]int64{"ONE": 100}, at: "ONE"},
		{name: "nearly used up", local: map[string]int64{"ONE": 100}, used: map[string]int64{"ONE": 99}, at: "ONE", want: true},
		{name: "over the limit", local: map[string]int64{"ONE": 100}, used: map[string]int64{"ONE": 200}, at: "ONE"},
		{name: "endless", local: map[string]int64{"ONE": -1}, used: map[string]int64{"ONE": 1 << 60}, at: "ONE", size: 1 << 62, want: true},
		{name: "a global limit alone", global: map[string]int64{"ONE|TWO": 100}, at: "ONE", size: 1},
		{
			name: "exactly the size of a global limit", local: map[string]int64{"ONE": -1}, global: map[string]int64{"ONE|TWO": 100},
			at: "ONE", size: 100, want: true,
		},
		{name: "over a global limit", local: map[string]int64{"ONE": -1}, global: map[string]int64{"ONE|TWO": 100}, at: "ONE", size: 101},
		{
			name: "a global limit used at another RSE", local: map[string]int64{"ONE": -1}, global: map[string]int64{"ONE|TWO": 100},
			used: map[string]int64{"TWO": 60, "THREE": 1000}, at: "ONE", size: 41,
		},
		{
			name: "a global limit with some left", local: map[string]int64{"ONE": -1}, global: map[string]int64{"ONE|TWO": 100},
			used: map[string]int64{"TWO": 60, "THREE": 1000}, at: "ONE", size: 40, want: true,
		},
		{
			name: "a global limit that is full, and nothing asked", local: map[string]int64{"ONE": -1}, global: map[string]int64{"ONE|TWO": 100},
			used: map[string]int64{"TWO": 100}, at: "ONE",
		},
		{
			name: "a global limit of other RSEs", local: map[string]int64{"ONE": -1}, global: map[string]int64{"TWO|THREE": 0},
			at: "ONE", size: 40, want: true,
		},
		{
			name: "one of two global limits", local: map[string]int64{"ONE": 400}, global: map[string]int64{"ONE|TWO": 400, "ONE|THREE": 10},
			at: "ONE", size: 300,
		},
		{
			name: "an endless global limit", local: map[string]int64{"ONE": -1}, global: map[string]int64{"*": -1},
			used: map[string]int64{"ONE": math.MaxInt64, "TWO": math.MaxInt64}, at: "ONE", size: 1, want: true,
		},
		{
			name: "more than a number holds", local: map[string]int64{"ONE": -1}, global: map[string]int64{"*": math.MaxInt64},
			used: map[string]int64{"ONE": math.MaxInt64, "TWO": math.MaxInt64}, at: "ONE", size: 1,
		},
		{name: "a size beyond all limits", local: map[string]int64{"ONE": math.MaxInt64}, at: "ONE", size: math.MaxUint64},
	} {
		t.Run(c.name, func(t *testing.T) {
			tx := newStore(t)
			for element, bytes := range c.local {
				setLocal(t, tx, element, bytes)
			}
			for expression, bytes := range c.global {
				setGlobal(t, tx, expression, bytes)
			}
			for element, bytes := range c.used {
				lock(t, tx, element, 1, bytes)
			}
			require.Equal(t, c.want, allows(t, tx, &limit.UsageChanges{}, c.at, c.size))
		})
	}
}

func TestRegisteredReplicasMayFillAQuotaFromLevel13(t *testing.T) {
	for level, want := range map[uint64]bool{kv.Level12: false, kv.Level13: true} {
		tx := newStore(t)
		setLocal(t, tx, "ONE", 100)
		kv.PutFeatureLevel(tx, level)
		one := elementOf(t, tx, "ONE")
		for size, fits := range map[uint64]bool{99: true, 100: want, 101: false} {
			a, err := new(limit.UsageChanges).Allowance(tx, 1)
			require.NoError(t, err)
			allowed, err := a.AllowsNew(one, size)
			require.NoError(t, err)
			require.Equal(t, fits, allowed, "%d bytes at level %d", size, level)
		}
		var c rse.CounterChanges
		c.AddClaims(1, one.ID, rse.Claims{Unlocked: 100}, 1)
		require.NoError(t, rse.AdjustCounters(tx, txtest.Root, &c))
		require.Equal(t, want, allows(t, tx, &limit.UsageChanges{}, "ONE", 100), "a rule at level %d", level)
		require.False(t, allows(t, tx, &limit.UsageChanges{}, "ONE", 101))
	}
}

// The running command's locks and releases count at once, whether the allowance was requested before or after
// them.
func TestAllowanceCountsTheRunningCommand(t *testing.T) {
	tx := newStore(t)
	setLocal(t, tx, "ONE", 100)
	setLocal(t, tx, "TWO", -1)
	setGlobal(t, tx, "ONE|TWO", 150)
	lock(t, tx, "ONE", 1, 50)
	one, two := elementOf(t, tx, "ONE").ID, elementOf(t, tx, "TWO").ID

	var c limit.UsageChanges
	c.Add(1, one, 1, 20)
	require.True(t, allows(t, tx, &c, "ONE", 29))
	require.False(t, allows(t, tx, &c, "ONE", 30))
	require.True(t, allows(t, tx, &c, "TWO", 80))
	require.False(t, allows(t, tx, &c, "TWO", 81))
	c.Add(1, two, 1, 75)
	c.Add(2, two, 1, 1000) // of another account
	require.True(t, allows(t, tx, &c, "ONE", 5))
	require.False(t, allows(t, tx, &c, "ONE", 6))
	c.Add(1, one, -1, -50)
	require.True(t, allows(t, tx, &c, "ONE", 55))
	require.False(t, allows(t, tx, &c, "ONE", 56))
	require.NoError(t, c.Write(tx, txtest.Root))
	require.True(t, allows(t, tx, &c, "ONE", 55))
	require.False(t, allows(t, tx, &c, "ONE", 56))
	u, err := limit.GetUsage(tx, 1, one)
	require.NoError(t, err)
	require.Equal(t, rse.Tally{Files: 1, Bytes: 20}, u.Tally)
}

// Many rules may lock a huge file: the usage overflows, and is right again without them.
func TestUsageSurvivesAnOverflow(t *testing.T) {
	tx := newStore(t)
	lock(t, tx, "ONE", 1, 7)
	for range 5 {
		lock(t, tx, "ONE", 1, math.MaxInt64)
	}
	for range 5 {
		lock(t, tx, "ONE", -1, -math.MaxInt64)
	}
	u, err := limit.GetUsage(tx, 1, elementOf(t, tx, "ONE").ID)
	require.NoError(t, err)
	require.Equal(t, rse.Tally{Files: 1, Bytes: 7}, u.Tally)
	var c limit.UsageChanges
	c.Add(1, elementOf(t, tx, "ONE").ID, -2, 0)
	require.ErrorIs(t, c.Write(tx, txtest.Root), kv.ErrRecord)
}

// An RSE may have a limit for all its replicas.
func TestSpaceOfAnRSE(t *testing.T) {
	tx := newStore(t)
	space := func(element string, size uint64) bool {
		a, err := new(limit.UsageChanges).Allowance(tx, 1)
		require.NoError(t, err)
		ok, err := a.HasSpace(elementOf(t, tx, element), size)
		require.NoError(t, err)
		return ok
	}
	require.True(t, space("ONE", 1<<60), "no limit")
	for _, element := range []string{"ONE", "MOCK"} {
		txtest.Done(t, tx, txtest.Root, rse.SetLimit, &command.SetRSELimit{Rse: element, Name: "MaxSpaceAvailable", Value: 250})
	}
	var held rse.CounterChanges
	held.Add(elementOf(t, tx, "ONE").ID, command.StateAvailable, 1, 50)
	require.NoError(t, rse.AdjustCounters(tx, txtest.Root, &held))
	require.True(t, space("ONE", 200))
	require.False(t, space("ONE", 201))
	require.True(t, space("MOCK", 1<<60))
	txtest.Done(t, tx, txtest.Root, rse.SetLimit, &command.SetRSELimit{Rse: "ONE", Name: "MaxSpaceAvailable", Value: -1})
	require.True(t, space("ONE", 1<<60), "endless")
}

// A collection may be spread over several RSEs, and what a global limit does not allow may go elsewhere.
func TestAllowanceAmongRSEs(t *testing.T) {
	for _, c := range []struct {
		name   string
		local  map[string]int64
		global map[string]int64
		at     []string
		size   uint64
		copies int
		want   bool
	}{
		{name: "all at one RSE", local: map[string]int64{"ONE": 100}, at: []string{"ONE"}, size: 100, copies: 1, want: true},
		{name: "too large", local: map[string]int64{"ONE": 100}, at: []string{"ONE"}, size: 101, copies: 1},
		{name: "some here, some there", local: map[string]int64{"ONE": 60, "TWO": 60}, at: []string{"ONE", "TWO"}, size: 100, copies: 1, want: true},
		{name: "two copies", local: map[string]int64{"ONE": 60, "TWO": 60}, at: []string{"ONE", "TWO"}, size: 100, copies: 2},
		{name: "a copy at a mock RSE", local: map[string]int64{"ONE": 100}, at: []string{"ONE", "MOCK"}, size: 100, copies: 2, want: true},
		{name: "a global limit", local: map[string]int64{"ONE": -1, "TWO": -1}, global: map[string]int64{"ONE|TWO": 99}, at: []string{"ONE", "TWO"}, size: 100, copies: 1},
		{
			name: "enough outside a global limit", local: map[string]int64{"ONE": -1, "TWO": -1}, global: map[string]int64{"ONE": 10},
			at: []string{"ONE", "TWO"}, size: 100, copies: 1, want: true,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			tx := newStore(t)
			for element, bytes := range c.local {
				setLocal(t, tx, element, bytes)
			}
			for expression, bytes := range c.global {
				setGlobal(t, tx, expression, bytes)
			}
			var places []*rse.RSE
			for _, name := range c.at {
				places = append(places, elementOf(t, tx, name))
			}
			a, err := (&limit.UsageChanges{}).Allowance(tx, 1)
			require.NoError(t, err)
			allowed, err := a.AllowsAmong(places, c.size, c.copies)
			require.NoError(t, err)
			require.Equal(t, c.want, allowed)
		})
	}
}
