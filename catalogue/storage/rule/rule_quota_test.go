package rule_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// limited returns a store in which the account ann, which is a group, may lock 25 bytes at ONE.
func limited(t *testing.T) *store {
	s := newStore(t)
	done(s, account.Add, &command.AddAccount{Name: "ann", Type: "GROUP"})
	s.limit("ann", 25)
	return s
}

// addForAccount makes a rule of ann at ONE.
func (s *store) addFor(name string) (*rule.Rule, error) {
	s.t.Helper()
	return s.addWith(name, &command.RuleOptions{Account: "ann", RseExpression: "ONE", Copies: 1})
}

func TestRulesNeedRoom(t *testing.T) {
	s := limited(t)
	s.files("ONE", "a", "b", "c")
	_, err := s.addFor("a")
	require.NoError(t, err)
	_, err = s.addFor("b")
	require.NoError(t, err)
	_, err = s.addFor("c")
	require.Equal(t, command.CodeInsufficientAccountLimit, command.CodeOf(err))
}

// A rule for a large container is compared with the limit as a whole, not only what the first command locks.
func TestLargeRulesNeedRoom(t *testing.T) {
	s := limited(t)
	var sets []string
	for i := range 3 {
		var files []string
		for k := range 400 {
			files = append(files, fmt.Sprintf("%d.%d", i, k))
		}
		sets = append(sets, fmt.Sprintf("set%d", i))
		s.files("TWO", files...)
		s.dataset(sets[i], files...)
	}
	s.container("all", sets...) // 12,000 bytes
	s.limit("ann", 11_999)
	_, err := s.addFor("all")
	require.Equal(t, command.CodeInsufficientAccountLimit, command.CodeOf(err))

	done(s, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: "THREE", Bytes: 6000})
	r := s.must("all", &command.RuleOptions{Account: "ann", RseExpression: "ONE|THREE"}) // some datasets here, some there
	require.Equal(t, command.RuleReplicating, r.State)
	done(s, limit.Set, &command.SetAccountLimit{Account: "ann", RseExpression: "ONE|THREE", Bytes: 11_000})
	_, err = s.addWith("all", &command.RuleOptions{Account: "ann", RseExpression: "THREE|ONE", Copies: 1})
	require.Equal(t, command.CodeInsufficientAccountLimit, command.CodeOf(err))
}

// A file that is in several datasets takes room once, if it may be anywhere.
func TestSharedFilesNeedRoomOnce(t *testing.T) {
	s := limited(t)
	s.many("d", 600)
	var names []string
	for i := range 600 {
		names = append(names, fmt.Sprintf("d.%04d", i))
	}
	s.dataset("e", names...)
	s.container("all", "d", "e") // 6,000 bytes
	anywhere := func() *command.RuleOptions {
		return &command.RuleOptions{Account: "ann", RseExpression: "ONE", Copies: 1, Grouping: uint32(command.GroupNone)}
	}
	s.limit("ann", 5999)
	_, err := s.addWith("all", anywhere())
	require.Equal(t, command.CodeInsufficientAccountLimit, command.CodeOf(err))
	s.limit("ann", 6001)
	r := s.must("all", anywhere())
	s.stepsUntil(1000, func() bool { return s.stateOf(r) == command.RuleOK })
}

// A rule that is split leaves rules that need no room, so it needs none for their files either.
func TestSplitRulesNeedNoRoom(t *testing.T) {
	s := limited(t)
	s.many("d", 1100)
	s.container("all", "d")
	o := at("ONE")
	o.Account, o.SplitContainer = "ann", true
	r := s.must("all", o)
	s.stepsUntil(1000, func() bool {
		_, found, err := rule.Load(s.tx, r.Number)
		return err == nil && !found
	})
	require.Len(t, s.replica("d.1099", "ONE").Locks, 1)
}

func TestRulesNeedSpace(t *testing.T) {
	s := limited(t)
	s.files("TWO", "a", "b")
	done(s, rse.SetLimit, &command.SetRSELimit{Rse: "ONE", Name: "MaxSpaceAvailable", Value: 15})
	_, err := s.addFor("a")
	require.NoError(t, err)
	_, err = s.addFor("b")
	require.Equal(t, command.CodeRSEOverQuota, command.CodeOf(err))
}
