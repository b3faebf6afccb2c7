package world

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// subscribedProject is the project of the datasets that get their rule from a subscription.
const subscribedProject = "subscribed"

func (k *keeper) subscribe(ctx context.Context) error {
	return k.AddSubscription(ctx, "root", "two-copies", client.SubscriptionOptions{
		Filter: json.RawMessage(`{"project": ["` + subscribedProject + `"]}`), Comment: new("all sites"),
		Rules: json.RawMessage(fmt.Sprintf(`[{"copies": %d, "rse_expression": "SITE1|SITE2|SITE3", "grouping": "NONE", "activity": "User Subscriptions"}]`, keptCopies)),
	})
}

// publish makes a dataset that the subscription keeps, and gives half of them a short life.
func (k *keeper) publish() {
	ctx, cancel := deadline(30 * time.Second)
	defer cancel()
	d, err := k.addFiles(ctx)
	if !k.done(err) {
		return
	}
	dataset := client.NewDID{Scope: keptScope, Name: d.name, Type: "DATASET", Meta: map[string]any{"project": subscribedProject}, Children: d.files}
	if k.rand.IntN(2) == 0 {
		dataset.Lifetime = time.Duration(1+k.rand.IntN(10)) * time.Second
	}
	if k.done(k.AddDIDs(ctx, []client.NewDID{dataset})) {
		d.subscribed, d.expires = dataset.Lifetime == 0, dataset.Lifetime > 0
	}
}

// awaitPublished waits until a dataset with a lifetime is gone, or one without has exactly one rule, which it notes.
func (k *keeper) awaitPublished(d *keptDataset) {
	dataset, last := client.DIDName{Scope: keptScope, Name: d.name}, ""
	if !k.world.supervise(2*time.Minute, func() bool {
		ctx, cancel := deadline(10 * time.Second)
		defer cancel()
		if d.expires {
			_, err := k.GetDID(ctx, dataset)
			last = fmt.Sprint("it has not expired: ", err)
			return errors.Is(err, client.ErrNotFound)
		}
		rules := 0
		for rule, err := range k.RulesOf(ctx, dataset) {
			if err != nil {
				return false
			}
			d.rule, rules = rule.ID, rules+1
		}
		last = fmt.Sprintf("it has %d rules", rules)
		return rules == 1
	}) {
		k.world.fail("subscriptions and lifetimes", "%s after two minutes: %s", d.name, last)
	}
}
