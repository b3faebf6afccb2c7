package rule_test

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// stuckFor makes a rule of an account for a new dataset of one file, for which there is no room.
func (s *store) stuckFor(holder, name, expression string) *rule.Rule {
	s.t.Helper()
	s.files("ONE", name+".file")
	s.dataset(name)
	o := at(expression)
	o.Account = holder
	r := s.must(name, o)
	s.attach(name, name+".file")
	require.Equal(s.t, command.RuleStuck, s.stateOf(r))
	return r
}

// A command evaluates few of the long expressions that stuck rules have, and the next ones go on with the others.
func TestASweepEvaluatesFewExpressionsAtOnce(t *testing.T) {
	testrun.OnlyLong(t)
	const rules = 40
	s := limited(t)
	s.limit("ann", 5)
	var all []*rule.Rule
	for i := range rules {
		all = append(all, s.stuckFor("ann", fmt.Sprintf("d%02d", i), long(i)))
	}
	s.carryOut(shortly)
	s.limit("ann", 1_000_000)
	s.now += shortly.Microseconds()
	tx := &evaluations{Tx: s.tx.Clone()}
	_, err := rule.CarryOut(tx, kv.Stamp{Revision: s.revision + 1, Time: s.now}, &command.CarryOutRules{Limit: 20})
	require.NoError(t, err)
	require.Less(t, tx.n, rules/2)
	for range 20 {
		s.carryOut(2 * time.Second)
	}
	for _, r := range all {
		require.Equal(t, command.RuleOK, s.stateOf(r))
	}
}

// A command looks up the room of few accounts if each may lock at many RSEs.
func TestASweepLooksUpTheRoomOfFewAccountsAtOnce(t *testing.T) {
	const accounts, places = 20, 200
	s := newStore(t)
	for i := range places {
		done(s, rse.Add, &command.AddRSE{Name: fmt.Sprintf("R%d", i), Uuid: txtest.UUID(byte(i + 10))})
	}
	for i := range accounts {
		name := fmt.Sprintf("user%d", i)
		done(s, account.Add, &command.AddAccount{Name: name, Type: "USER"})
		done(s, limit.Set, &command.SetAccountLimit{Account: name, Rse: "ONE", Bytes: 5})
		done(s, limit.Set, &command.SetAccountLimit{Account: name, RseExpression: "*", Bytes: 5})
		s.stuckFor(name, "d"+name, "*")
	}
	s.carryOut(shortly)
	done(s, limit.Set, &command.SetAccountLimit{Account: "user0", Rse: "ONE", Bytes: 6})
	s.now += shortly.Microseconds()
	tx := &reads{Tx: s.tx, table: kv.TableAccountUsage}
	_, err := rule.CarryOut(tx, kv.Stamp{Revision: s.revision + 1, Time: s.now}, &command.CarryOutRules{Limit: 100})
	require.NoError(t, err)
	require.Greater(t, tx.n, places)
	require.Less(t, tx.n, accounts*places/2)
}

// ceiling refuses a command that reads what an account has locked, as if that were too much for one command.
type ceiling struct {
	*txtest.Tx
	account []byte // prefix of the keys
	refusal error
}

func (c *ceiling) Get(key []byte) ([]byte, bool, error) {
	if bytes.HasPrefix(key, c.account) {
		c.refusal = command.Errorf(command.CodeTooManyItems, "too much for one command")
	}
	if c.refusal != nil {
		return nil, false, c.refusal
	}
	return c.Tx.Get(key)
}

// A stuck rule that costs more than any command may does not keep the leader from the other rules.
func TestASweepGetsPastARuleThatCostsTooMuch(t *testing.T) {
	s := limited(t)
	done(s, account.Add, &command.AddAccount{Name: "bob", Type: "USER"})
	for _, name := range []string{"ann", "bob"} {
		done(s, limit.Set, &command.SetAccountLimit{Account: name, Rse: "ONE", Bytes: 5})
	}
	costly, other := s.stuckFor("bob", "first", "ONE"), s.stuckFor("ann", "second", "ONE")
	s.carryOut(shortly)
	s.limit("ann", 1000)
	bob, _, err := account.Find(s.tx, "bob")
	require.NoError(t, err)

	s.now += shortly.Microseconds()
	turn := uint32(0)
	for range 20 {
		s.now += 2 * time.Second.Microseconds()
		s.revision += 1_000_000
		tx := &ceiling{Tx: s.tx.Clone(), account: kv.IDKey(kv.TableAccountUsage, bob.ID)}
		_, err := rule.CarryOut(tx, kv.Stamp{Revision: s.revision, Time: s.now}, &command.CarryOutRules{Limit: 1000 >> turn, Turn: turn})
		if err != nil || tx.refusal != nil {
			turn++
			continue
		}
		s.tx, turn = tx.Tx, 0
	}
	require.Equal(t, command.RuleOK, s.stateOf(other))
	require.Equal(t, command.RuleStuck, s.stateOf(costly))
}
