package notify

import (
	"cmp"
	"context"
	"maps"
	"net/http"
	"net/url"

	"github.com/dapple-catalogue/dapple/client"
)

// replica names a copy of a file.
type replica struct{ scope, name, rse string }

func replicaOf(e *client.Change) replica { return replica{e.Scope, e.Name, e.RSE} }

// request is a pending transfer, as the API describes it.
type request struct {
	ID        string `json:"id"`
	RSEID     string `json:"dest_rse_id"`
	Rule      string `json:"rule_id"`
	Account   string `json:"account"`
	Activity  string `json:"activity"`
	Attempts  int    `json:"retry_count"`
	CreatedAt string `json:"created_at"`
	// Attributes names the dataset of the rule, if the rule is on a dataset.
	Attributes struct {
		Scope *string `json:"ds_scope"`
		Name  *string `json:"ds_name"`
	} `json:"attributes"`
}

// storedFile holds a file's size and checksums, and the URL of one of its replicas, for the notification messages
// about that replica.
type storedFile struct {
	bytes, adler32, md5 any
	url, protocol       any
	// copies is set if the file has an available replica at another RSE.
	copies bool
}

// writeReplica emits the transfer messages for a replica's state change.
func (w *catalogueWriter) writeReplica(ctx context.Context, e *client.Change, emit emit) error {
	switch {
	case e.New == e.Old:
		return nil
	// Remember the file's details for the later deletion-done message: once the replica is deleted, the catalogue
	// may no longer know the file's size.
	case e.New == "BEING_DELETED":
		file, err := w.lookUpFile(ctx, e)
		w.doomed.Add(replicaOf(e), file)
		return err
	case e.New == "COPYING":
		return w.writeQueued(ctx, e, emit)
	case e.Old == "COPYING" && e.New == "AVAILABLE":
		return w.writeCopied(ctx, e, emit)
	case e.Old == "COPYING" && e.New == "UNAVAILABLE":
		return w.writeFailed(ctx, e, emit)
	}
	return nil
}

func (w *catalogueWriter) getRequest(ctx context.Context, e *client.Change) (r request, there bool, err error) {
	return ifFound(r, w.api.Call(ctx, http.MethodGet, []string{"requests", e.Scope, e.Name, e.RSE}, nil, &r))
}

// lookUpFile returns the size and checksums of an event's file, and its PFN at the event's RSE.
func (w *catalogueWriter) lookUpFile(ctx context.Context, e *client.Change) (file storedFile, err error) {
	query := client.ReplicaQuery{DIDs: []client.DIDName{{Scope: e.Scope, Name: e.Name}}, AllStates: true, IgnoreAvailability: true, OnlyOwn: true}
	for r, err := range w.api.ListReplicas(ctx, query) {
		if _, there, err := ifFound(r, err); err != nil || !there {
			return file, err
		}
		file.bytes, file.adler32, file.md5 = r.Bytes, textOrNil(r.Adler32), textOrNil(r.MD5)
		if pfns := r.RSEs[e.RSE]; len(pfns) > 0 {
			file.url = pfns[0]
			if u, err := url.Parse(pfns[0]); err == nil {
				file.protocol = u.Scheme
			}
		}
		for rse, state := range r.States {
			file.copies = file.copies || rse != e.RSE && state == "AVAILABLE"
		}
	}
	return file, nil
}

func textOrNil(text string) any {
	if text == "" {
		return nil
	}
	return text
}

// writeQueued emits the message transfer-queued for a replica that has become COPYING. It emits nothing if the
// replica has no transfer request, because it is then a client's upload.
func (w *catalogueWriter) writeQueued(ctx context.Context, e *client.Change, emit emit) error {
	r, there, err := w.getRequest(ctx, e)
	if err != nil || !there {
		return err
	}
	file, err := w.lookUpFile(ctx, e)
	if err != nil {
		return err
	}
	w.copies.Add(replicaOf(e), r)
	var retries any
	if r.Attempts > 0 {
		retries = r.Attempts
	}
	return emit("transfer-queued", map[string]any{
		"request-id": r.ID, "request-type": "transfer", "scope": e.Scope, "name": e.Name, "dst-rse-id": r.RSEID, "dst-rse": e.RSE, "state": "queued",
		"retry-count": retries, "rule-id": r.Rule, "activity": r.Activity, "file-size": file.bytes, "bytes": file.bytes,
		"checksum-md5": file.md5, "checksum-adler": file.adler32, "queued_at": apiTime(r.CreatedAt),
	})
}

// writeCopied emits the message transfer-done for a replica that has changed from COPYING to AVAILABLE. It emits
// nothing if it has seen no transfer request for the replica and the file has no other copy, because the replica is
// then most likely a client's upload.
func (w *catalogueWriter) writeCopied(ctx context.Context, e *client.Change, emit emit) error {
	file, err := w.lookUpFile(ctx, e)
	if err != nil {
		return err
	}
	r, seen := w.copies.Get(replicaOf(e))
	if !seen && !file.copies {
		return nil
	}
	if err := emit("transfer-done", transferFields(e, &r, &file)); err != nil {
		return err
	}
	w.copies.Remove(replicaOf(e))
	return nil
}

// writeFailed emits the message transfer-failed after movers have given up copying a file. The transfer request no
// longer exists, so the failure reason is the error of a STUCK rule on the file. If there is no such error, it
// emits nothing.
func (w *catalogueWriter) writeFailed(ctx context.Context, e *client.Change, emit emit) error {
	reason := ""
	for r, err := range w.api.RulesOfFile(ctx, client.DIDName{Scope: e.Scope, Name: e.Name}) {
		if _, there, err := ifFound(r, err); err != nil || !there {
			return err
		}
		if r.State == "STUCK" && r.Error != nil {
			reason = *r.Error
		}
	}
	if reason == "" {
		return nil
	}
	file, err := w.lookUpFile(ctx, e)
	if err != nil {
		return err
	}
	r, _ := w.copies.Get(replicaOf(e))
	fields := transferFields(e, &r, &file)
	fields["reason"], fields["transferred_at"] = reason, nil
	return emit("transfer-failed", fields)
}

// unknownTransferFields has the placeholders for the fields of a transfer message that only the mover knows.
var unknownTransferFields = map[string]any{
	"duration": -1, "guid": nil, "previous-request-id": nil, "src-type": nil, "src-rse": nil, "src-url": nil, "dst-type": nil, "reason": nil,
	"transfer-endpoint": nil, "transfer-id": nil, "transfer-link": nil, "submitted_at": nil, "started_at": nil, "datatype": nil,
}

func transferFields(e *client.Change, r *request, file *storedFile) map[string]any {
	fields := maps.Clone(unknownTransferFields)
	maps.Copy(fields, map[string]any{
		"activity": textOrNil(r.Activity), "request-id": textOrNil(r.ID), "checksum-adler": file.adler32, "checksum-md5": file.md5,
		"file-size": file.bytes, "bytes": file.bytes, "protocol": file.protocol, "scope": e.Scope, "name": e.Name,
		"dataset": r.Attributes.Name, "datasetScope": r.Attributes.Scope, "dst-rse": e.RSE, "dst-url": file.url,
		"created_at": apiTime(r.CreatedAt), "transferred_at": timeText(e.Time), "tool-id": "dapple", "account": cmp.Or(r.Account, e.Account),
	})
	return fields
}

// writeDeleted emits deletion-done if a mover has deleted a replica. It ignores a replica that was only removed
// from the catalogue.
func (w *catalogueWriter) writeDeleted(ctx context.Context, e *client.Change, emit emit) error {
	if e.Old != "BEING_DELETED" {
		return nil
	}
	file, seen := w.doomed.Get(replicaOf(e))
	if !seen {
		var err error
		if file, err = w.lookUpFile(ctx, e); err != nil {
			return err
		}
	}
	err := emit("deletion-done", map[string]any{
		"scope": e.Scope, "name": e.Name, "rse": e.RSE, "file-size": file.bytes, "bytes": file.bytes, "url": file.url, "protocol": file.protocol,
		"datatype": nil, "duration": nil,
	})
	if err != nil {
		return err
	}
	w.doomed.Remove(replicaOf(e))
	return nil
}
