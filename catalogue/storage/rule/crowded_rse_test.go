package rule_test

import (
	"fmt"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// An RSE with too little free space is chosen only if there is no other, or if it has the data.
func TestRulesAvoidFullRSEs(t *testing.T) {
	s := newStore(t)
	s.files("ONE", "there")
	for name, value := range map[string]int64{"MinFreeSpace": 100, "MaxSpaceAvailable": 109} {
		done(s, rse.SetLimit, &command.SetRSELimit{Rse: "ONE", Name: name, Value: value})
	}
	at := func(name, expression string, copies uint32) []string {
		return s.lockedAt(name, s.must(name, &command.RuleOptions{RseExpression: expression, Copies: copies}).Number)
	}
	for i := range 8 {
		name := fmt.Sprint("f", i)
		s.files("TWO", name)
		require.Equal(t, []string{"THREE"}, at(name, "ONE|THREE", 1), name)
	}
	require.Equal(t, []string{"ONE", "THREE"}, at("f0", "ONE|THREE", 2))
	require.Equal(t, []string{"ONE"}, at("there", "ONE|THREE", 1))
	require.Equal(t, []string{"ONE"}, at("f1", "ONE", 1))
}

// A person's folder gets the copies of other files only if there is no other RSE.
func TestRulesAvoidFoldersInPlace(t *testing.T) {
	s := newStore(t)
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "in_place", Value: "true"})
	at := func(name, expression string, copies uint32) []string {
		return s.lockedAt(name, s.must(name, &command.RuleOptions{RseExpression: expression, Copies: copies}).Number)
	}
	for i := range 8 {
		name := fmt.Sprint("f", i)
		s.files("TWO", name)
		require.Equal(t, []string{"THREE"}, at(name, "ONE|THREE", 1), name)
	}
	require.Equal(t, []string{"ONE", "THREE"}, at("f0", "ONE|THREE", 2))
	s.files("ONE", "there")
	require.Equal(t, []string{"ONE"}, at("there", "ONE|THREE", 1))
}
