package form

import (
	"net/url"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// Whatever the console changes, its pages say how to do it with dapple.
func TestEveryActionHasACommand(t *testing.T) {
	for _, all := range actionGroups {
		for name, a := range all {
			require.NotNil(t, a.Command, name)
		}
	}
}

// A text that begins with a dash is the value of its option, not another one.
func TestReasonsThatBeginWithADash(t *testing.T) {
	values := url.Values{"reason": {"-5 °C"}, "comment": {"-5 °C"}}
	for name, option := range map[string]string{
		"declare-bad": "--reason", "declare-several-bad": "--reason", "deny-rule": "--reason", "add-rule": "--comment",
	} {
		require.Contains(t, dailyActions[name].Command(values), option+"=-5 °C", name)
	}
}

func TestLongLists(t *testing.T) {
	for field, a := range map[string]Action{"replicas": dailyActions["declare-several-bad"], "content": setupActions["add-did"]} {
		values := url.Values{"did": {"s:set"}, "rse": {strings.Repeat("A", 50)}, field: {strings.Repeat("s:f\n", maxLines)}}
		_, err := a.Request(values)
		require.NoError(t, err)
		values[field][0] += "s:f"
		_, err = a.Request(values)
		require.ErrorContains(t, err, "the limit of a form is 10000")
	}
	_, err := badRequest(url.Values{"rse": {strings.Repeat("A", 1000)}, "replicas": {strings.Repeat("s:f\n", 1000)}})
	require.ErrorContains(t, err, "This name is too long")
}
