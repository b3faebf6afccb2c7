package notify

import (
	"cmp"
	"context"
	"errors"

	lru "github.com/hashicorp/golang-lru/v2"

	"github.com/dapple-catalogue/dapple/client"
)

// cacheSize is the capacity of each cache (of rules, transfer requests and files) from which notification messages
// are filled in. A lower value costs more API requests, and more messages about finished transfers then lack
// fields.
const cacheSize = 10_000

// clusterAccount is the account that notifications name for a change that the cluster made itself, without a user's
// request. It is root, as for Rucio's daemons.
const clusterAccount = "root"

// catalogueWriter turns events of the catalogue's change feed into notifications for message brokers and webhooks.
type catalogueWriter struct {
	api *client.Client
	// silent caches the ids of rules whose accounts want no messages.
	silent *lru.Cache[string, struct{}]
	// copies caches the transfer request of each replica that is being copied, and doomed caches the file details of
	// each replica that is being deleted. Messages about the outcome take their fields from these caches.
	copies *lru.Cache[replica, request]
	doomed *lru.Cache[replica, storedFile]
}

func newCatalogueWriter(api *client.Client) *catalogueWriter {
	return &catalogueWriter{api: api, silent: newCache[string, struct{}](), copies: newCache[replica, request](), doomed: newCache[replica, storedFile]()}
}

func newCache[K comparable, V any]() *lru.Cache[K, V] {
	cache, _ := lru.New[K, V](cacheSize) // fails only for a size below 1
	return cache
}

func (w *catalogueWriter) eventKinds() string { return "did,attachment,rule,replica" }

func (w *catalogueWriter) writeMessages(ctx context.Context, e *client.Change, emit emit) (settled bool, err error) {
	w.api = clientAfterEvent(w.api, e)
	switch e.Kind {
	case "did.added", "did.deleted":
		err = w.writeCollection(ctx, e, emit)
	case "did.changed":
		err = w.writeStatus(ctx, e, emit)
	case "attachment.added":
		err = writeAttached(e, emit)
	case "attachment.removed":
		err = w.writeDetached(ctx, e, emit)
	case "rule.added", "rule.changed":
		if becomesOK(e) {
			err = w.writeRuleOK(ctx, e.Key, emit)
		}
	case "replica.added", "replica.changed":
		err = w.writeReplica(ctx, e, emit)
	case "replica.deleted":
		err = w.writeDeleted(ctx, e, emit)
	}
	return true, err
}

// clientAfterEvent returns a client whose reads wait until the node has applied the change e. Otherwise a lagging
// node could report that a new item does not exist.
func clientAfterEvent(api *client.Client, e *client.Change) *client.Client {
	return api.Reading(client.Reads{MinIndex: e.Index})
}

// ifFound turns client.ErrNotFound into the result false, and passes other results through.
func ifFound[T any](value T, err error) (T, bool, error) {
	if errors.Is(err, client.ErrNotFound) {
		return value, false, nil
	}
	return value, err == nil, err
}

func (w *catalogueWriter) writeCollection(ctx context.Context, e *client.Change, emit emit) error {
	if e.Type == "FILE" {
		return nil
	}
	fields := map[string]any{"account": cmp.Or(e.Account, clusterAccount), "scope": e.Scope, "name": e.Name}
	if e.Kind == "did.deleted" {
		return emit("ERASE", fields)
	}
	meta, _, err := ifFound(w.api.Metadata(ctx, client.DIDName{Scope: e.Scope, Name: e.Name}))
	if err != nil {
		return err
	}
	fields["expired_at"] = apiTime(meta["expired_at"])
	if e.Type == "CONTAINER" {
		return emit("CREATE_CNT", fields)
	}
	return emit("CREATE_DTS", fields)
}

// writeStatus emits the messages for a collection that was closed or opened.
func (w *catalogueWriter) writeStatus(ctx context.Context, e *client.Change, emit emit) error {
	fields := map[string]any{"scope": e.Scope, "name": e.Name}
	switch {
	case e.Key != "" || e.Old == e.New:
		return nil
	case e.New == "OPEN":
		return emit("OPEN", fields)
	}
	did := client.DIDName{Scope: e.Scope, Name: e.Name}
	meta, _, err := ifFound(w.api.Metadata(ctx, did))
	if err != nil {
		return err
	}
	fields["bytes"], fields["length"], fields["events"] = meta["bytes"], meta["length"], meta["events"]
	if err := emit("CLOSE", fields); err != nil {
		return err
	}
	return w.writeRulesOfClosed(ctx, did, emit)
}

func writeAttached(e *client.Change, emit emit) error {
	if e.Type == "FILE" {
		return nil
	}
	return emit("REGISTER_CNT", map[string]any{
		"account": cmp.Or(e.Account, clusterAccount), "scope": e.Scope, "name": e.Name, "childscope": e.ChildScope, "childname": e.ChildName, "childtype": e.Type,
	})
}

// writeDetached emits Rucio's DETACH message for a DID that has left a collection. If the cluster itself detached
// the DID, it also emits a message for the cause: a lost file or an expired collection.
func (w *catalogueWriter) writeDetached(ctx context.Context, e *client.Change, emit emit) error {
	parent := "CONTAINER"
	if e.Type == "FILE" {
		parent = "DATASET"
	}
	err := emit("DETACH", map[string]any{
		"scope": e.Scope, "name": e.Name, "did_type": "DIDType." + parent, "child_scope": e.ChildScope, "child_name": e.ChildName, "child_type": "DIDType." + e.Type,
	})
	if err != nil || e.Account != "" {
		return err
	}
	if e.Type != "FILE" {
		return w.writeErased(ctx, e, emit)
	}
	lost, err := isLost(ctx, w.api, e)
	if err != nil || !lost {
		return err
	}
	return emit("LOST", map[string]any{"scope": e.ChildScope, "name": e.ChildName, "dataset_scope": e.Scope, "dataset_name": e.Name})
}

// writeErased emits Rucio's ERASE_CNT message, which says that an expired collection was removed from its parent
// container. It emits nothing if that container no longer exists.
func (w *catalogueWriter) writeErased(ctx context.Context, e *client.Change, emit emit) error {
	_, there, err := ifFound(w.api.GetDID(ctx, client.DIDName{Scope: e.Scope, Name: e.Name}))
	if err != nil || !there {
		return err
	}
	return emit("ERASE_CNT", map[string]any{
		"scope": e.Scope, "name": e.Name, "childscope": e.ChildScope, "childname": e.ChildName, "childtype": e.Type,
	})
}

// isLost reports whether a file left a dataset because it was lost.
func isLost(ctx context.Context, api *client.Client, e *client.Change) (bool, error) {
	meta, _, err := ifFound(api.Metadata(ctx, client.DIDName{Scope: e.ChildScope, Name: e.ChildName}))
	return meta["availability"] == "LOST", err
}
