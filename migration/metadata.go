package migration

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"iter"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// fields are the metadata of one DID as an answer has them.
type fields map[string]json.RawMessage

// text returns a key as a text, "" if it has none.
func (f fields) text(key string) string {
	var text string
	if json.Unmarshal(f[key], &text) != nil {
		return ""
	}
	return text
}

// adler32 returns the checksum of a file with its leading zeros, which old clients left out.
func (f fields) adler32() string {
	sum := f.text("adler32")
	if sum == "" {
		return ""
	}
	return strings.Repeat("0", max(0, 8-len(sum))) + strings.ToLower(sum)
}

// is reports whether a key is true.
func (f fields) is(key string) bool { return string(f[key]) == "true" }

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
	if key == keyGUID { // with or without hyphens, in any case
		return strconv.Quote(strings.ToLower(strings.ReplaceAll(f.text(key), "-", "")))
	}
	return canonical(raw)
}

// canonical writes JSON as encoding/json does, with sorted keys, and with equal numbers as equal texts.
func canonical(raw json.RawMessage) string {
	decoder := json.NewDecoder(strings.NewReader(string(raw)))
	decoder.UseNumber()
	var value any
	if decoder.Decode(&value) != nil {
		return string(raw)
	}
	text, err := json.Marshal(plain(value))
	if err != nil {
		return string(raw)
	}
	return string(text)
}

// plain turns numbers with a fraction or an exponent into float64, so that equal ones have one text. Integers stay,
// because they may have more digits.
func plain(value any) any {
	switch value := value.(type) {
	case json.Number:
		if f, err := value.Float64(); err == nil && strings.ContainsAny(value.String(), ".eE") {
			return f
		}
	case []any:
		for i := range value {
			value[i] = plain(value[i])
		}
	case map[string]any:
		for key := range value {
			value[key] = plain(value[key])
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

// fixedKeys are the copied keys of the API. The others follow from other data, such as the size of a closed
// dataset, or say how a DID was used.
var fixedKeys = [...]string{
	"campaign", "datatype", "hidden", "lumiblocknr", "panda_id", "phys_group", "prod_step", "project", "provenance",
	"purge_replicas", "run_number", "stream_name", "task_id", "transient", "version",
}

// fileKeys are further ones that only files have of their own.
var fileKeys = [...]string{"events", keyGUID}

// metadata holds the metadata of some DIDs from both plugins of a server, by name.
type metadata struct{ fixed, own map[string]fields }

// readMetadata reads the metadata of DIDs of one scope. The target lacks a DID whose name it refuses.
func (r *run) readMetadata(ctx context.Context, api *client.Client, dids []client.DIDName, own bool) (m metadata, err error) {
	m.fixed, err = byName(api.MetadataOfMany(ctx, dids, client.FixedMetadata))
	if err == nil && own {
		m.own, err = byName(api.MetadataOfMany(ctx, dids, client.OwnMetadata))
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

// countOwn counts the keys that clients have added to a DID, which are one record. reason is "" if the DID is at the target.
func (r *run) countOwn(did client.DIDName, there metadata, reason string) {
	switch {
	case len(there.own[did.Name]) == 0:
	case reason == "":
		r.carry(kindOwnMetadata)
	default:
		r.skip(kindOwnMetadata, nameOf(did), reason)
	}
}

// noteFixed notes what differs in a DID that is at the target, and that the run does not change.
func (r *run) noteFixed(kind string, did client.DIDName, from, to fields) {
	if owner := cmp.Or(to.text("account"), r.self); from.text("account") != owner && (to != nil || kind == kindFile) {
		r.alter(kind, nameOf(did), "it belongs to another account")
	}
	for _, flag := range [...]string{"suppressed", "obsolete"} {
		if from.is(flag) && !to.is(flag) {
			r.alter(kind, nameOf(did), "its flag "+flag+" is left out")
		}
	}
	if to != nil && kind == kindCollection {
		r.noteCollection(did, from, to)
	}
	if end := from.text(keyExpired); kind == kindFile && hasEnded(end) && !sameTime(end, to.text(keyExpired)) {
		r.alter(kind, nameOf(did), "its lifetime has passed, and is left out")
	}
	if r.system.rucio && from.value(keyEndOfLife) != to.value(keyEndOfLife) {
		r.alter(kind, nameOf(did), "Rucio's API does not set eol_at")
	}
}

func (r *run) noteCollection(did client.DIDName, from, to fields) {
	if from.text("did_type") != to.text("did_type") {
		r.alter(kindCollection, nameOf(did), "the target has a DID of another type with this name")
	}
	if from.is("monotonic") != to.is("monotonic") {
		r.alter(kindCollection, nameOf(did), "monotonic differs")
	}
	if from.count("events") != to.count("events") {
		r.alter(kindCollection, nameOf(did), "its sum of events differs: Dapple shows that of its files, once it is closed")
	}
}

func byName(list iter.Seq2[map[string]json.RawMessage, error]) (map[string]fields, error) {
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
	// keys are all keys that differ, for people.
	keys string
}

func newMetadataChange(did client.DIDName, set map[string]any, drop []string) *metadataChange {
	keys := strings.Join(slices.Sorted(slices.Values(append(slices.Collect(maps.Keys(set)), drop...))), ", ")
	return &metadataChange{client.DIDMetadata{Scope: did.Scope, Name: did.Name, Meta: set}, drop, keys}
}

func (c *metadataChange) String() string { return c.Scope + ":" + c.Name }

// compareMetadata returns what differs between the metadata of a DID, with the past that the target lacks, or nil.
func (r *run) compareMetadata(did client.DIDName, there, here metadata, past map[string]any) *metadataChange {
	set := map[string]any{}
	maps.Copy(set, past)
	var drop []string
	from, to := there.fixed[did.Name], here.fixed[did.Name]
	compare := func(keys ...string) {
		for _, key := range keys {
			if bytes.Equal(from[key], to[key]) { // as in most cases, for which no value need be decoded
				continue
			}
			if value := from.value(key); value != to.value(key) {
				set[key] = json.RawMessage(value)
			}
		}
	}
	compare(fixedKeys[:]...)
	if !r.system.rucio { // which stores another day than it is told
		compare(keyEndOfLife)
	}
	if from.text("did_type") == typeFile {
		compare(fileKeys[:]...)
	}
	if end := from.text(keyExpired); !hasEnded(end) && !sameTime(end, to.text(keyExpired)) {
		set["lifetime"] = secondsUntil(end)
	}
	from, to = there.own[did.Name], here.own[did.Name]
	compare(slices.Collect(maps.Keys(from))...)
	for key, value := range from {
		if to[key] == nil && set[key] == nil { // unlike a fixed key, one with the value null differs from a missing one
			set[key] = value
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

// setMetadata notes the changes and makes them.
func (r *run) setMetadata(ctx context.Context, kind string, added map[string]bool, changes []*metadataChange) error {
	for _, c := range changes {
		if !added[c.Name] { // else the difference is the whole DID
			r.differ(Difference{Kind: kind, Item: c.String(), Change: Update, Detail: c.keys})
		}
	}
	if !r.copies {
		return nil
	}
	return r.changeMetadata(ctx, changes, func(c *metadataChange, err error) { r.refuse(kind, c.String()+" "+c.keys, err) })
}

// changeMetadata makes changes. If those of a DID are refused, it tries each key alone, so that one does not
// keep out the others.
func (r *run) changeMetadata(ctx context.Context, changes []*metadataChange, refuse func(*metadataChange, error)) error {
	for _, c := range changes {
		for _, key := range c.drop {
			err := r.target.DeleteMetadata(ctx, client.DIDName{Scope: c.Scope, Name: c.Name}, key)
			if err != nil && !isRefusal(err) {
				return err
			}
			if err != nil {
				refuse(c, err)
			}
		}
	}
	set := func(some []*metadataChange) error {
		dids := make([]client.DIDMetadata, len(some))
		for i, c := range some {
			dids[i] = c.DIDMetadata
		}
		return r.target.SetMetadataOfMany(ctx, dids)
	}
	var single []*metadataChange
	changes = slices.DeleteFunc(changes, func(c *metadataChange) bool { return len(c.Meta) == 0 })
	err := inParts(changes, set, func(c *metadataChange, _ error) {
		for _, key := range slices.Sorted(maps.Keys(c.Meta)) {
			single = append(single, newMetadataChange(client.DIDName{Scope: c.Scope, Name: c.Name}, map[string]any{key: c.Meta[key]}, nil))
		}
	})
	if err != nil {
		return err
	}
	return inParts(single, set, refuse)
}

// timeLayouts lists the time formats that servers use.
var timeLayouts = [...]string{"Mon, 02 Jan 2006 15:04:05 UTC", "2006-01-02T15:04:05", time.RFC3339}

// parseTime reads a time of an answer, the zero time for none.
func parseTime(text string) time.Time {
	for _, layout := range timeLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t
		}
	}
	return time.Time{}
}

// tolerance is by how much the ends of lifetimes may differ, because the API sets them relative to the time of a
// request.
const tolerance = time.Minute

func sameTime(a, b string) bool {
	if a == b {
		return true
	}
	return a != "" && b != "" && parseTime(a).Sub(parseTime(b)).Abs() < tolerance
}

// hasEnded reports whether the end of a lifetime is past; "" is no end.
func hasEnded(end string) bool { return end != "" && time.Now().After(parseTime(end)) }

// secondsUntil returns how long a lifetime has left, or nil if it has no end.
func secondsUntil(end string) any {
	if end == "" {
		return nil
	}
	return time.Until(parseTime(end)).Seconds()
}
