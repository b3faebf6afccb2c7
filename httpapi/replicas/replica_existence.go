package replicas

import (
	"encoding/json"
	"slices"
	"strconv"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
	"github.com/dapple-catalogue/dapple/httpapi/state"
)

// checkExistence reports for many DIDs whether they exist, and for files at which RSEs, in the order of
// the request. Each DID costs one read of the store.
func checkExistence(req *edge.Request) {
	body := req.BodyFields()
	dids, err := body.DIDs(req.Limits().Items, true)
	body.Check(err)
	expression := body.OptionalString("rse_expression")
	details := body.FlexibleBool("details", false)
	if body.Err != nil {
		req.Fail(body.Err)
		return
	}
	req.ReadRows(func(v state.View, st *edge.Stream) error {
		chosen, err := rsesOf(v, expression)
		if err != nil {
			return err
		}
		lines := existenceLines{dids: did.NewReader(v), chosen: chosen}
		if req.FellBack {
			// Check before the first line is sent, while an error can still become a response.
			if err := requireAll(lines.dids, dids); err != nil {
				return err
			}
		}
		if details {
			lines.details = v
		}
		for _, did := range dids {
			b, err := lines.appendLine(st.Open(), did)
			if err != nil {
				return err
			}
			if err := st.Item(lines.idOf(did), b); err != nil {
				return err
			}
		}
		return nil
	})
}

// requireAll returns CodeDIDNotFound unless all DIDs exist.
func requireAll(reader *did.Reader, dids []did.FullName) error {
	for _, one := range dids {
		_, found, err := reader.Load(one.Scope, one.Name)
		if err != nil {
			return err
		}
		if !found {
			return did.NotFound(one.Scope, one.Name)
		}
	}
	return nil
}

// rsesOf returns the names of the RSEs that an expression matches, keyed by internal RSE id. An empty expression
// matches all RSEs.
func rsesOf(v kv.View, expression string) (map[uint32]string, error) {
	names := map[uint32]string{}
	if expression != "" {
		found, err := rse.ResolveExpression(v, expression)
		for _, r := range found {
			names[r.ID] = r.Name
		}
		return names, err
	}

	// Keep none of the RSEs. Shared ones would stay in the own cache of each confined account.
	for r, err := range rse.All(v) {
		if err != nil {
			return nil, err
		}
		names[r.ID] = r.Name
	}
	return names, nil
}

// existenceLines encodes the lines of a response without encoding/json, since there are thousands. It
// reuses its buffers from one line to the next.
type existenceLines struct {
	dids   *did.Reader
	chosen map[uint32]string // names of the RSEs to report, keyed by internal RSE id
	rses   []string
	id     []byte
	// details is the view from which to read each replica's details, or nil if the request does not ask for them.
	details kv.View
	scopes  did.ScopeIDs
}

// appendLine appends the JSON response line that says whether a DID exists. For a file, the line also lists those
// of the requested RSEs that have an available replica.
func (l *existenceLines) appendLine(b []byte, did did.FullName) ([]byte, error) {
	d, found, err := l.dids.Load(did.Scope, did.Name)
	if err != nil {
		return b, err
	}
	b = rucio.AppendJSONString(append(b, `{"scope":`...), did.Scope)
	b = rucio.AppendJSONString(append(b, `,"name":`...), did.Name)
	b = strconv.AppendBool(append(b, `,"exists":`...), found)
	if found {
		b = rucio.AppendJSONString(append(b, `,"type":`...), d.Type.String())
		if d.Type == command.TypeFile {
			b = l.appendRSEs(append(b, `,"rses":[`...), d.Replicas)
		}
		if d.Type == command.TypeFile && l.details != nil {
			if b, err = l.appendDetails(append(b, `,"replicas":`...), did, d); err != nil {
				return b, err
			}
			if d.Lasting {
				b = append(b, `,"outlives_rules":true`...)
			}
		}
	}
	return append(b, '}', '\n'), nil
}

// appendDetails appends a file's replicas in all states. It includes their paths even if no protocol
// can read them.
func (l *existenceLines) appendDetails(b []byte, file did.FullName, d *did.DID) ([]byte, error) {
	type detail struct {
		RSE       string `json:"rse"`
		State     string `json:"state"`
		Path      string `json:"path"`
		Good      bool   `json:"good"`
		Borrowed  bool   `json:"borrowed"`
		Returns   any    `json:"returns"`
		Locked    bool   `json:"locked"`
		Tombstone any    `json:"tombstone"`
		Copied    bool   `json:"copied,omitempty"`
	}
	list := make([]detail, 0, len(d.Replicas))
	for i := range d.Replicas {
		r := &d.Replicas[i]
		if _, wanted := l.chosen[r.RSE]; !wanted {
			continue
		}
		element, err := rse.SharedByID(l.details, r.RSE)
		if err != nil {
			return b, err
		}
		one := detail{
			RSE: element.Name, State: r.State.String(), Path: r.Path, Locked: len(r.Locks) > 0, Tombstone: tombstoneText(r.Tombstone),
			Borrowed: r.Borrowed, Returns: tombstoneText(r.Returns), Copied: d.Created < r.Created && r.Created < r.WrittenAt(),
		}
		if one.Good, err = l.isGood(file, r); err != nil {
			return b, err
		}
		if element.Deterministic {
			one.Path = "/" + element.Path(file.Scope, file.Name)
		}
		list = append(list, one)
	}
	text, err := json.Marshal(list)
	return append(b, text...), err
}

// isGood reports whether a replica is reliable enough that another replica of the file may be deleted.
func (l *existenceLines) isGood(file did.FullName, r *did.Replica) (bool, error) {
	scope, _, err := l.scopes.Find(l.details, file.Scope)
	if err != nil {
		return false, err
	}
	verdict, err := did.VerdictOn(l.details, kv.Ref{Scope: scope, Name: file.Name}, r)
	return verdict == did.Good && !r.Adopted, err
}

// tombstoneText formats a tombstone's time with microseconds, or returns nil if there is no tombstone.
func tombstoneText(at int64) any {
	switch at {
	case 0:
		return nil
	case did.Obsolete:
		at = 0
	}
	return time.UnixMicro(at).UTC().Format("2006-01-02T15:04:05.000000")
}

// appendRSEs completes a JSON array that b has opened: it appends the sorted names of the requested RSEs that have
// an available replica, and the closing bracket.
func (l *existenceLines) appendRSEs(b []byte, replicas []did.Replica) []byte {
	l.rses = l.rses[:0]
	for i := range replicas {
		if name, wanted := l.chosen[replicas[i].RSE]; wanted && replicas[i].State == command.StateAvailable {
			l.rses = append(l.rses, name)
		}
	}
	slices.Sort(l.rses)
	for i, name := range l.rses {
		if i > 0 {
			b = append(b, ',')
		}
		b = rucio.AppendJSONString(b, name)
	}
	return append(b, ']')
}

// idOf returns SCOPE:NAME, which identifies the DID's response line when the list is split into pages. The result
// is valid until the next call.
func (l *existenceLines) idOf(did did.FullName) []byte {
	l.id = append(append(append(l.id[:0], did.Scope...), ':'), did.Name...)
	return l.id
}
