package dids

import (
	"bytes"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

func attachmentRoutes() []edge.Route {
	return []edge.Route{
		edge.Post("/dids/attachments", attachMany),
		edge.Post("/dids/bulkfiles", listFilesOfMany).Reading().Long(),
		edge.Get("/dids/:scope/*name/dids", listContent).Long(),
		edge.Post("/dids/:scope/*name/dids", attachChildren),
		edge.Delete("/dids/:scope/*name/dids", detachChildren),
		edge.Get("/dids/:scope/*name/dids/history", listContentHistory).Long(),
		edge.Get("/dids/:scope/*name/files", listFiles).Long(),
		edge.Get("/dids/:scope/*name/parents", listParents).Long(),
		edge.Get("/archives/:scope/*name/files", listArchive).Long(),
	}
}

// attachChildren serves POST /dids/<scope>/<name>/dids.
func attachChildren(req *edge.Request) {
	body, ok := req.DecodeFields()
	if !ok {
		return
	}
	scope, name := req.DID()
	left := req.Limits().Items
	a, err := body.Attachment(&left)
	if err != nil {
		req.Fail(err)
		return
	}
	a.Scope, a.Name = scope, name
	if req.ProposeFiles(command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{a}}) {
		req.WriteCreated()
	}
}

// attachMany serves POST /dids/attachments. The body is a list of attachments, or an object with that
// list and the options ignore_duplicate and into_closed.
func attachMany(req *edge.Request) {
	raw, err := req.ReadBody()
	if err != nil {
		req.Fail(err)
		return
	}
	attach, err := rucio.ReadAttachments(req.Keys(), raw, req.Limits().Items)
	if err != nil {
		req.Fail(err)
		return
	}
	if len(attach.Attachments) == 0 || req.ProposeFiles(command.TypeAttachDIDs, attach) {
		req.WriteCreated()
	}
}

// detachChildren serves DELETE /dids/<scope>/<name>/dids.
func detachChildren(req *edge.Request) {
	body := req.BodyFields()
	dids, err := body.DIDs(req.Limits().Items, true)
	body.Check(err)
	detach := &command.DetachDIDs{}
	detach.Scope, detach.Name = req.DID()
	for _, did := range dids {
		detach.Children = append(detach.Children, &command.DIDName{Scope: did.Scope, Name: did.Name})
	}
	req.ProposeEmpty(command.TypeDetachDIDs, detach)
}

// listContent serves GET /dids/<scope>/<name>/dids.
func listContent(req *edge.Request) {
	scope, name := req.DID()
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		for child, err := range did.Children(v, scope, name) {
			if err != nil {
				return err
			}
			b := rucio.AppendDIDName(append(st.Open(), '{'), "", child.Scope, child.Name)
			b = append(append(append(b, `, "type": "`...), child.Type.String()...), '"')
			if err := st.Line(append(rucio.AppendFileSums(b, child.DID), '}')); err != nil {
				return err
			}
		}
		return nil
	})
}

// listParents serves GET /dids/<scope>/<name>/parents. The list is empty if the DID does not exist.
func listParents(req *edge.Request) {
	scope, name := req.DID()
	// A page cannot resume at a store key, because the first parent comes from the DID's own record and not from a
	// scan of keys. So each page reads the list from its start.
	req.PageByItem()
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		for parent, err := range did.Parents(v, scope, name) {
			if command.CodeOf(err) == command.CodeDIDNotFound {
				return nil
			}
			if err != nil {
				return err
			}
			b := rucio.AppendDIDName(append(st.Open(), '{'), "", parent.Scope, parent.Name)
			b = append(append(append(b, `, "type": "`...), parent.Type.String()...), `"}`...)
			if err := st.Line(b); err != nil {
				return err
			}
		}
		return nil
	})
}

// listFiles serves GET /dids/<scope>/<name>/files.
func listFiles(req *edge.Request) {
	scope, name := req.DID()
	long, err := req.QueryFlag("long")
	if err != nil {
		req.Fail(err)
		return
	}
	req.ReadRows(func(v state.View, st *edge.Stream) error { return writeFiles(v, st, scope, name, long, nil) })
}

// listFilesOfMany serves POST /dids/bulkfiles; DIDs that do not exist have no files.
func listFilesOfMany(req *edge.Request) {
	if _, ok := req.Negotiate(edge.TypeLines); !ok {
		return
	}
	body, ok := req.DecodeFields()
	if !ok {
		return
	}
	dids, err := body.DIDs(req.Limits().Items, false)
	if err != nil {
		req.Fail(err)
		return
	}
	// A page cannot resume at a store key, because one requested DID may contain another, and the same keys are
	// then read twice. So each page reads the list from its start.
	req.PageByItem()
	req.StreamLines(func(v state.View, st *edge.Stream) error {
		for _, did := range rucio.Unique(dids) {
			parent := rucio.AppendDIDName([]byte(", "), "parent_", did.Scope, did.Name)
			err := writeFiles(v, st, did.Scope, did.Name, false, parent)
			if err != nil && command.CodeOf(err) != command.CodeDIDNotFound {
				return err
			}
		}
		return nil
	})
}

// writeFiles streams the files under a DID, and appends the JSON fields in more to each row.
func writeFiles(v state.View, st *edge.Stream, scope, name string, long bool, more []byte) error {
	for file, err := range did.Files(v, scope, name) {
		if err != nil {
			return err
		}
		meta, err := did.MetadataOf(v, file.Scope, file.Name, file.DID)
		if err != nil {
			return err
		}
		b := rucio.AppendDIDName(append(st.Open(), '{'), "", file.Scope, file.Name)
		b = rucio.AppendUint(append(b, `, "bytes": `...), file.Bytes)
		b = rucio.AppendJSONStringOrNull(append(b, `, "adler32": `...), file.Adler32)
		b = rucio.AppendSHA256(b, file.SHA256)
		guid, _ := did.FindMetadata(meta, "guid")
		b = rucio.AppendRaw(append(b, `, "guid": `...), string(bytes.ToUpper([]byte(guid))))
		events, _ := did.FindMetadata(meta, "events")
		b = rucio.AppendRaw(append(b, `, "events": `...), events)
		if long {
			block, _ := did.FindMetadata(meta, "lumiblocknr")
			b = rucio.AppendRaw(append(b, `, "lumiblocknr": `...), block)
		}
		if err := st.Line(append(append(b, more...), '}')); err != nil {
			return err
		}
	}
	return nil
}

// listArchive serves GET /archives/<scope>/<name>/files. The list is empty if the DID is not an
// archive or does not exist.
func listArchive(req *edge.Request) {
	scope, name := req.DID()
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		for file, err := range did.Constituents(v, scope, name) {
			if err != nil {
				return err
			}
			b := rucio.AppendDIDName(append(st.Open(), '{'), "", file.Scope, file.Name)
			if err := st.Line(append(rucio.AppendFileSums(b, file.DID), '}')); err != nil {
				return err
			}
		}
		return nil
	})
}

// listContentHistory serves GET /dids/<scope>/<name>/dids/history with the children of a deleted
// collection that can still be restored. The catalogue keeps no other history of detached children.
func listContentHistory(req *edge.Request) {
	scope, name := req.DID()
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		id, found, err := new(did.ScopeIDs).Find(v, scope)
		if err != nil || !found {
			return err
		}
		scopes := kv.ScopeNames{}
		for child, err := range did.KeptChildren(v, kv.Ref{Scope: id, Name: name}) {
			if err != nil {
				return err
			}
			full, err := did.NameOf(v, scopes, child.Ref)
			if err != nil {
				return err
			}
			b := rucio.AppendDIDName(append(st.Open(), '{'), "", full.Scope, full.Name)
			b = rucio.AppendJSONString(append(b, `, "type": `...), child.Type.String())
			if err := st.Line(append(b, `, "bytes": null, "adler32": null, "md5": null}`...)); err != nil {
				return err
			}
		}
		return nil
	})
}
