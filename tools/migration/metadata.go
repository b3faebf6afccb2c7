package migration

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/dapple-catalogue/dapple/client"
)

// fields holds the metadata of one DID as raw JSON values, by key.
type fields map[string]json.RawMessage

// text returns the string value of a key, or "" if there is none.
func (f fields) text(key string) string {
	var text string
	if json.Unmarshal(f[key], &text) != nil {
		return ""
	}
	return text
}

// adler32 returns a file's Adler-32 checksum, padded to 8 hexadecimal digits, because old clients left out the
// leading zeros.
func (f fields) adler32() string {
	sum := f.text("adler32")
	if sum == "" {
		return ""
	}
	return strings.Repeat("0", max(0, 8-len(sum))) + strings.ToLower(sum)
}

func (f fields) isTrue(key string) bool { return string(f[key]) == "true" }

// size returns the size of a file in bytes, 0 if it has none.
func (f fields) size() (bytes uint64) {
	if json.Unmarshal(f["bytes"], &bytes) != nil {
		return 0
	}
	return bytes
}

// value returns the value of a key, normalized so that equal values are equal texts; "null" if there is none.
func (f fields) value(key string) string {
	raw := f[key]
	if len(raw) == 0 || string(raw) == "null" {
		return "null"
	}
	// A GUID may be written with or without hyphens, and in upper or lower case.
	if key == keyGUID {
		return strconv.Quote(strings.ToLower(strings.ReplaceAll(f.text(key), "-", "")))
	}
	return canonicalJSON(raw)
}

// canonicalJSON re-encodes JSON with sorted keys and normalized numbers, so that equal values have equal text.
func canonicalJSON(raw json.RawMessage) string {
	decoder := json.NewDecoder(strings.NewReader(string(raw)))
	decoder.UseNumber()
	var value any
	if decoder.Decode(&value) != nil {
		return string(raw)
	}
	text, err := json.Marshal(normalizeNumbers(value))
	if err != nil {
		return string(raw)
	}
	return string(text)
}

// normalizeNumbers turns numbers with a fraction or an exponent into float64. Integers are kept, because they
// may have more digits than a float64.
func normalizeNumbers(value any) any {
	switch value := value.(type) {
	case json.Number:
		if f, err := value.Float64(); err == nil && strings.ContainsAny(value.String(), ".eE") {
			return f
		}
	case []any:
		for i := range value {
			value[i] = normalizeNumbers(value[i])
		}
	case map[string]any:
		for key := range value {
			value[key] = normalizeNumbers(value[key])
		}
	}
	return value
}

const (
	keyGUID    = "guid"
	keyExpired = "expired_at"
	keyOpen    = "is_open"

	keyEndOfLife = "eol_at"
)

// fixedKeys are the built-in metadata keys whose values a migration copies unchanged. The other built-in keys are
// derived, such as the size of a closed dataset, or record past events, such as the DID's creation and last access.
var fixedKeys = [...]string{
	"campaign", "datatype", "hidden", "lumiblocknr", "panda_id", "phys_group", "prod_step", "project", "provenance",
	"purge_replicas", "run_number", "stream_name", "task_id", "transient", "version",
}

// fileKeys are the built-in metadata keys that a migration copies for files, but not for datasets or containers.
var fileKeys = [...]string{"events", keyGUID}

// metadata holds the built-in (fixed) and the user-defined (own) metadata of some DIDs, by DID name.
type metadata struct{ fixed, own map[string]fields }

// readMetadata reads the metadata of DIDs of one scope from the migration's source or target, including
// user-defined keys if own is set. If the target rejects a DID's name, that DID counts as missing there.
func (r *run) readMetadata(ctx context.Context, api *client.Client, dids []client.DIDName, own bool) (m metadata, err error) {
	m.fixed, err = metadataByName(api.MetadataOfMany(ctx, dids, client.FixedMetadata))
	if err == nil && own {
		m.own, err = metadataByName(api.MetadataOfMany(ctx, dids, client.OwnMetadata))
	}
	if api == r.source || !isUnknown(err) {
		return m, err
	}
	m = metadata{map[string]fields{}, map[string]fields{}}
	if len(dids) < 2 {
		return m, nil
	}
	for half := range slices.Chunk(dids, (len(dids)+1)/2) {
		part, err := r.readMetadata(ctx, api, half, own)
		if err != nil {
			return m, err
		}
		maps.Copy(m.fixed, part.fixed)
		maps.Copy(m.own, part.own)
	}
	return m, nil
}

const kindOwnMetadata = "metadata"

// countUserMetadata adds one item to the migration's summary if a DID has any user-defined metadata at the source.
// The item counts as copied if reason is "", and otherwise as skipped for that reason.
func (r *run) countUserMetadata(did client.DIDName, there metadata, reason string) {
	switch {
	case len(there.own[did.Name]) == 0:
	case reason == "":
		r.countCopied(kindOwnMetadata)
	default:
		r.countSkipped(kindOwnMetadata, nameOf(did), reason)
	}
}

// noteUnchangeable reports the differences between a DID at the source (from) and at the target (to) that the
// migration cannot correct, such as its owner.
func (r *run) noteUnchangeable(kind string, did client.DIDName, from, to fields) {
	if owner := cmp.Or(to.text("account"), r.self); from.text("account") != owner && (to != nil || kind == kindFile) {
		r.noteInexact(kind, nameOf(did), "it belongs to another account")
	}
	for _, flag := range [...]string{"suppressed", "obsolete"} {
		if from.isTrue(flag) && !to.isTrue(flag) {
			r.noteInexact(kind, nameOf(did), "its flag "+flag+" is left out")
		}
	}
	if to != nil && kind == kindCollection {
		r.noteCollection(did, from, to)
	}
	if end := from.text(keyExpired); kind == kindFile && hasEnded(end) && !sameTime(end, to.text(keyExpired)) {
		r.noteInexact(kind, nameOf(did), "its lifetime has passed, and is left out")
	}
	if r.system.rucio && from.value(keyEndOfLife) != to.value(keyEndOfLife) {
		r.noteInexact(kind, nameOf(did), "Rucio's API does not set eol_at")
	}
}

func (r *run) noteCollection(did client.DIDName, from, to fields) {
	if from.text("did_type") != to.text("did_type") {
		r.noteInexact(kindCollection, nameOf(did), "the target has a DID of another type with this name")
	}
	if from.isTrue("monotonic") != to.isTrue("monotonic") {
		r.noteInexact(kindCollection, nameOf(did), "monotonic differs")
	}
	if from.countOf("events") != to.countOf("events") {
		r.noteInexact(kindCollection, nameOf(did), "its sum of events differs: Dapple shows that of its files, once it is closed")
	}
}

func metadataByName(list iter.Seq2[map[string]json.RawMessage, error]) (map[string]fields, error) {
	all := map[string]fields{}
	for one, err := range list {
		if err != nil {
			return nil, err
		}
		name := fields(one).text("name")
		delete(one, "scope")
		delete(one, "name")
		all[name] = one
	}
	return all, nil
}

// metadataChange is the update that makes a DID's metadata at the target equal to that at the source.
type metadataChange struct {
	client.DIDMetadata
	// drop are keys that only the target has.
	drop []string
	// keys lists all differing keys, for the report.
	keys string
}

func newMetadataChange(did client.DIDName, set map[string]any, drop []string) *metadataChange {
	keys := strings.Join(slices.Sorted(slices.Values(append(slices.Collect(maps.Keys(set)), drop...))), ", ")
	return &metadataChange{client.DIDMetadata{Scope: did.Scope, Name: did.Name, Meta: set}, drop, keys}
}

func (c *metadataChange) String() string { return c.Scope + ":" + c.Name }

// compareMetadata returns the update that makes a DID's metadata at the target (here) equal to that at the source
// (there), or nil if none is needed. past holds timestamps and access counts that the update must set as well.
func (r *run) compareMetadata(did client.DIDName, there, here metadata, past map[string]any) *metadataChange {
	set := map[string]any{}
	maps.Copy(set, past)
	var drop []string
	from, to := there.fixed[did.Name], here.fixed[did.Name]
	compare := func(keys ...string) {
		for _, key := range keys {
			if bytes.Equal(from[key], to[key]) { // the common case, which needs no decoding
				continue
			}
			if value := from.value(key); value != to.value(key) {
				set[key] = json.RawMessage(value)
			}
		}
	}
	compare(fixedKeys[:]...)
	// Do not copy the DID's end-of-life date if the migration's target is a Rucio server: Rucio would store a
	// different day than the one that it is sent.
	if !r.system.rucio {
		compare(keyEndOfLife)
	}
	if from.text("did_type") == typeFile {
		compare(fileKeys[:]...)
	}
	if end := from.text(keyExpired); !hasEnded(end) && !sameTime(end, to.text(keyExpired)) {
		set["lifetime"] = secondsUntil(end)
	}
	from, to = there.own[did.Name], here.own[did.Name]
	for key, value := range from {
		// A user-defined key that the target lacks is copied even if its value is null.
		if to[key] == nil || !bytes.Equal(value, to[key]) && from.value(key) != to.value(key) {
			set[key] = value // copy the source's JSON text unchanged, so that 3.0 does not become the integer 3
		}
	}
	for key := range to {
		if _, kept := from[key]; !kept {
			drop = append(drop, key)
		}
	}
	if len(set)+len(drop) == 0 {
		return nil
	}
	return newMetadataChange(did, set, drop)
}

// setMetadata reports each metadata change as a difference between source and target. It also applies the changes
// to the target, unless the run only compares. added holds the names of the DIDs that were missing at the target,
// which are not reported a second time.
func (r *run) setMetadata(ctx context.Context, kind string, added map[string]bool, changes []*metadataChange) error {
	for _, c := range changes {
		if !added[c.Name] { // a DID that the target lacked was already reported as missing, so do not report its metadata too
			r.reportDifference(Difference{Kind: kind, Item: c.String(), Change: Update, Detail: c.keys})
		}
		if len(c.drop) > 0 {
			r.addToRemovals(rankReference, r.keyRemoval(kind, c), true)
		}
	}
	if !r.copies {
		return nil
	}
	return r.changeMetadata(ctx, changes, func(c *metadataChange, err error) { r.reportRefusal(kind, c.String()+" "+c.keys, err) })
}

// keyRemoval returns the removal of the keys of a DID that only the target has.
func (r *run) keyRemoval(kind string, c *metadataChange) removal {
	did, keys := client.DIDName{Scope: c.Scope, Name: c.Name}, c.drop
	return removal{kind: kind, item: c.String() + " " + strings.Join(keys, ", "), do: func(ctx context.Context) error {
		for _, key := range keys {
			if err := r.target.DeleteMetadata(ctx, did, key); err != nil && !errors.Is(err, client.ErrNotFound) {
				return err
			}
		}
		return nil
	}}
}

// changeMetadata sets the keys of metadata changes. If a DID's change is refused, it tries each key alone, so that one
// key does not block the others.
func (r *run) changeMetadata(ctx context.Context, changes []*metadataChange, refuse func(*metadataChange, error)) error {
	set := func(some []*metadataChange) error {
		dids := make([]client.DIDMetadata, len(some))
		for i, c := range some {
			dids[i] = c.DIDMetadata
		}
		return r.target.SetMetadataOfMany(ctx, dids)
	}
	var single []*metadataChange
	changes = slices.DeleteFunc(changes, func(c *metadataChange) bool { return len(c.Meta) == 0 })
	err := sendBisecting(changes, set, func(c *metadataChange, _ error) {
		for _, key := range slices.Sorted(maps.Keys(c.Meta)) {
			single = append(single, newMetadataChange(client.DIDName{Scope: c.Scope, Name: c.Name}, map[string]any{key: c.Meta[key]}, nil))
		}
	})
	if err != nil {
		return err
	}
	return sendBisecting(single, set, refuse)
}
