package rule_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// evaluations counts how often RSE expressions are evaluated, each of which reads the names of all RSEs.
type evaluations struct {
	*txtest.Tx
	n int
}

func (e *evaluations) Scan(low, high []byte, yield func(key, value []byte) (bool, error)) error {
	if len(low) == 1 && low[0] == kv.TableRSEName {
		e.n++
	}
	return e.Tx.Scan(low, high, yield)
}

// waiting makes rules for files, one each, that the leader locks. It returns what one of its commands does.
func waiting(t *testing.T, expression func(i int) string) (evaluated, locked int) {
	s := newStore(t)
	const files = 100
	rules := make([]*rule.Rule, files)
	for i := range rules {
		name := fmt.Sprintf("f%03d", i)
		s.files("ONE", name)
		o := at(expression(i))
		o.DelayInjection = 1
		rules[i] = s.must(name, o)
	}
	tx := &evaluations{Tx: s.tx}
	_, err := rule.CarryOut(tx, kv.Stamp{Revision: s.revision + 1, Time: s.now + time.Minute.Microseconds()}, &command.CarryOutRules{Limit: 2 * files})
	require.NoError(t, err)
	for _, r := range rules {
		locked += int(s.reload(r).OK)
	}
	return tx.n, locked
}

// long returns an expression with many conditions, most of which select nothing.
func long(i int) string {
	return "ONE" + strings.Repeat(fmt.Sprintf("|tier=%d", i), 450)
}

// Rules that share an RSE expression share its evaluation, and a command evaluates few long ones.
func TestExpressionsCount(t *testing.T) {
	testrun.OnlyLong(t)
	evaluated, locked := waiting(t, func(int) string { return long(7) })
	require.Equal(t, 1, evaluated)
	require.Greater(t, locked, 95)

	evaluated, locked = waiting(t, long)
	require.Less(t, evaluated, 70)
	require.Equal(t, evaluated, locked)
}
