package rule_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// many makes a dataset of so many files at ONE.
func (s *store) many(name string, files int) {
	s.t.Helper()
	names := make([]string, files)
	for i := range names {
		names[i] = fmt.Sprintf("%s.%04d", name, i)
	}
	s.files("ONE", names...)
	s.dataset(name, names...)
}

// A rule that finds no RSE for a large dataset surveys it in each of the leader's steps, and yet they end.
func TestAStuckRuleOnALargeDatasetComesToAnEnd(t *testing.T) {
	s := newStore(t)
	s.many("d", 2100)
	s.container("all", "d")
	done(s, account.Add, &command.AddAccount{Name: "ann", Type: "USER"})
	done(s, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: "TWO", Bytes: 10_000}) // half of it
	r := s.wait("ann", "all", "TWO")
	for range 2 { // at first, and when it is tried again
		s.now += day.Microseconds()
		for range 40 {
			due, err := rule.Due(s.tx, s.now)
			require.NoError(t, err)
			if !due {
				break
			}
			done(s, rule.CarryOut, &command.CarryOutRules{Limit: 1000})
		}
		require.Zero(t, s.reload(r).Unsettled)
		require.Equal(t, command.RuleStuck, s.stateOf(r))
	}
}

// reads counts the records of one table that a command reads.
type reads struct {
	*txtest.Tx
	table byte
	n     int
}

func (r *reads) Get(key []byte) ([]byte, bool, error) {
	if key[0] == r.table {
		r.n++
	}
	return r.Tx.Get(key)
}

// Many rules that begin on one dataset cost one survey, for any size of the leader's step.
func TestRulesShareSurveys(t *testing.T) {
	s := newStore(t)
	s.many("d", 300)
	for i := range 20 {
		s.wait("root", "d", "ONE"+strings.Repeat("|ONE", i))
	}
	tx := &reads{Tx: s.tx, table: kv.TableDID}
	_, err := rule.CarryOut(tx, kv.Stamp{Revision: s.revision + 1, Time: s.now + time.Minute.Microseconds()}, &command.CarryOutRules{Limit: 1})
	require.NoError(t, err)
	require.Less(t, tx.n, 1000)
}
