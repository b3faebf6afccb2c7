package notify

import (
	"context"

	"github.com/dapple-catalogue/dapple/client"
)

// becomesOK reports whether an event says that a rule is satisfied now and was not before.
func becomesOK(e *client.Change) bool { return e.New == "OK" && e.Old != "OK" }

// writeRuleOK emits the messages for a satisfied rule, if the rule's notification setting asks for them. The change
// feed lacks that setting, so it is read from the rule. If the rule has since been deleted, no message is sent.
func (w *catalogueWriter) writeRuleOK(ctx context.Context, id string, emit emit) error {
	if w.silent.Contains(id) {
		return nil
	}
	r, there, err := ifFound(w.api.GetRule(ctx, id))
	if err != nil || !there {
		return err
	}
	switch r.Notification {
	case "YES":
		return w.writeSatisfied(ctx, &r, emit)
	case "CLOSE", "PROGRESS":
		meta, _, err := ifFound(w.api.Metadata(ctx, client.DIDName{Scope: r.Scope, Name: r.Name}))
		if err != nil || meta["is_open"] == true { // the message is due only once the rule's collection is closed, and is sent then
			return err
		}
		return w.writeSatisfied(ctx, &r, emit)
	}
	w.silent.Add(id, struct{}{})
	return nil
}

// writeRulesOfClosed emits the messages for the satisfied rules that were waiting for their collection to be closed.
func (w *catalogueWriter) writeRulesOfClosed(ctx context.Context, did client.DIDName, emit emit) error {
	for r, err := range w.api.RulesOf(ctx, did) {
		if _, there, err := ifFound(r, err); err != nil || !there {
			return err
		}
		if r.State != "OK" || r.Notification != "CLOSE" && r.Notification != "PROGRESS" {
			continue
		}
		if err := w.writeSatisfied(ctx, &r, emit); err != nil {
			return err
		}
	}
	return nil
}

func (w *catalogueWriter) writeSatisfied(ctx context.Context, r *client.Rule, emit emit) error {
	if err := emit("RULE_OK", map[string]any{"scope": r.Scope, "name": r.Name, "rule_id": r.ID}); err != nil {
		return err
	}
	if r.Notification == "PROGRESS" {
		return emit("RULE_PROGRESS", map[string]any{"scope": r.Scope, "name": r.Name, "rule_id": r.ID, "progress": 100})
	}
	if r.DIDType == "FILE" {
		return nil
	}
	for l, err := range w.api.DatasetLocksBelow(ctx, client.DIDName{Scope: r.Scope, Name: r.Name}) {
		if err != nil {
			return err
		}
		if l.RuleID != r.ID {
			continue
		}
		err := emit("DATASETLOCK_OK", map[string]any{"scope": l.Scope, "name": l.Name, "rse": l.RSE, "rse_id": l.RSEID, "rule_id": l.RuleID})
		if err != nil {
			return err
		}
	}
	return nil
}
