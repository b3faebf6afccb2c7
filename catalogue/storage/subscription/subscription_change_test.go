package subscription_test

import (
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/subscription"
	"github.com/dapple-catalogue/dapple/command"
)

// A subscription that is deactivated keeps its end for when it is active again.
func TestDeactivatedSubscriptionKeepsItsEnd(t *testing.T) {
	s := newStore(t)
	const day = 24 * 3600
	update := func(o *command.SubscriptionOptions) *subscription.Subscription {
		done(s, subscription.Update, &command.UpdateSubscription{Account: "root", Name: "all", Options: o})
		now, err := subscription.Get(s.tx, "root", "all")
		require.NoError(t, err)
		return now
	}
	s.subscribe("all", `{}`, &command.RuleOptions{RseExpression: "ONE", Copies: 1})
	end := update(&command.SubscriptionOptions{Lifetime: new(int64(day))}).Expires

	require.False(t, update(&command.SubscriptionOptions{Lifetime: new(int64)}).Active(s.at.Time))
	require.Empty(t, s.make("s", "one", nil))
	require.Equal(t, end, update(&command.SubscriptionOptions{Comment: new("again")}).Expires)
	require.Len(t, s.make("s", "two", nil), 1)
	s.at.Time += (day * time.Second).Microseconds()
	require.Empty(t, s.make("s", "three", nil), "it is over")
}

func TestSubscriptionKeepsItsLastProblem(t *testing.T) {
	s := newStore(t)
	now := func() *subscription.Subscription {
		got, err := subscription.Get(s.tx, "root", "both")
		require.NoError(t, err)
		return got
	}
	s.subscribe("both", `{}`, &command.RuleOptions{RseExpression: "TWO|ONE", Copies: 2})
	done(s, rse.Update, &command.UpdateRSE{Name: "TWO", Settings: &command.RSESettings{AvailabilityWrite: new(false)}})
	require.Empty(t, s.make("s", "first", nil))
	require.True(t, now().Broken)
	require.Contains(t, now().Problem, "s:first: ")

	done(s, rse.Update, &command.UpdateRSE{Name: "TWO", Settings: &command.RSESettings{AvailabilityWrite: new(true)}})
	require.Len(t, s.make("s", "second", nil), 1)
	require.False(t, now().Broken, "it works again")
	require.Contains(t, now().Problem, "s:first: ", "the first dataset has no rule yet")
	done(s, subscription.Update, &command.UpdateSubscription{Account: "root", Name: "both", Options: &command.SubscriptionOptions{Comment: new("seen")}})
	require.Empty(t, now().Problem)
}
