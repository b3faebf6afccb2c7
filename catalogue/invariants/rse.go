package invariants

import (
	"bytes"
	"encoding/binary"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

func (c *invariants) checkRSE(key, value []byte) {
	id, _ := mustGet2(kv.ParseID(key))
	r := mustGet(rse.ParseRecord(id, value))
	requireCanonical(value, rse.AppendRecord(nil, r))
	checkRSETexts(r)
	if r.Deleted == 0 {
		c.requireValue(kv.TextKey(kv.TableRSEName, r.Name), key, "the index by name")
	}
	c.requireValue(append([]byte{kv.TableRSEUUID}, r.UUID[:]...), key, "the index by id")
}

func checkRSETexts(r *rse.RSE) {
	checkName("name", r.Name)
	for _, a := range r.Attributes {
		checkText("attribute", a.Key, names.MaxText)
	}
	for i := range r.Protocols {
		p := &r.Protocols[i]
		plain := p.Scheme != "" && names.IsPlainText(p.Scheme+p.Hostname+p.Prefix+p.Impl)
		require(plain, "protocol %d has a text with control characters, or no scheme", i)
	}
}

func (c *invariants) checkRSEName(key, value []byte) {
	id, _ := mustGet2(kv.ParseID(value))
	r := mustGet(rse.ByID(c.v, id))
	require(r.Name == string(key) && r.Deleted == 0, "the name refers to RSE %q, deleted at %d", r.Name, r.Deleted)
}

func (c *invariants) checkRSEPath(key, value []byte) {
	at, path := mustGet2(kv.ParseID(key))
	checkText("path", string(path), names.MaxPFN)
	ref := mustGet(kv.ParseRef(value))
	d := mustGet(did.MustLoad(c.v, ref))
	i, there := d.Replica(at)
	require(there && d.Replicas[i].Path == string(path), "file %d:%s is not there", ref.Scope, ref.Name)
}

func (c *invariants) checkPlainPath(key, value []byte) {
	at, rest := mustGet2(kv.ParseID(key))
	plain, name, _ := bytes.Cut(rest, []byte{0})
	ref := mustGet(kv.ParseRef(name))
	d := mustGet(did.MustLoad(c.v, ref))
	i, there := d.Replica(at)
	require(there && d.Replicas[i].Path != string(plain) && names.PlainPath(d.Replicas[i].Path) == string(plain),
		"file %d:%s is not there", ref.Scope, ref.Name)
	requireCanonical(value, nil)
}

func (c *invariants) checkCounter(key, value []byte) {
	id, _ := mustGet2(kv.ParseID(key))
	stored := mustGet(rse.ParseCounters(id, value))
	requireCanonical(value, rse.AppendCounters(nil, stored))
	recounted := c.tallyOf(id)
	delete(c.tallies, id)
	require(stored.States == recounted.States, "counters of %s are %v, recounted %v", rse.CounterStates, stored.States, recounted.States)
}

func (c *invariants) checkCounterHistory(key, value []byte) {
	id, rest := mustGet2(kv.ParseID(key))
	requireKeyEnd(rest)
	mustGet(rse.ByID(c.v, id))
	checkSamples(value)
}

func (c *invariants) tallyOf(id uint32) *rse.Counters {
	if c.tallies[id] == nil {
		c.tallies[id] = &rse.Counters{}
	}
	return c.tallies[id]
}

// reportMissingCounters reports RSEs that have replicas but no counters.
func (c *invariants) reportMissingCounters() {
	for id, t := range c.tallies {
		if t.Total().Files > 0 {
			c.found = append(c.found, newViolation("RSE %d holds %d replicas and has no counters", id, t.Total().Files))
		}
	}
}

func (c *invariants) requireLiveRSE(id uint32) {
	r := mustGet(rse.ByID(c.v, id))
	require(r.Deleted == 0, "RSE %q is deleted", r.Name)
}

func (c *invariants) checkDistance(key, value []byte) {
	source, rest := mustGet2(kv.ParseID(key))
	destination, rest := mustGet2(kv.ParseID(rest))
	requireKeyEnd(rest)
	c.requireLiveRSE(source)
	c.requireLiveRSE(destination)
	d := mustGet(rse.ParseDistance(value))
	requireCanonical(value, rse.AppendDistance(nil, &d))
}

func (c *invariants) checkUsage(key, value []byte) {
	id, rest := mustGet2(kv.ParseID(key))
	source, rest := mustGet2(kv.ParseText0(rest))
	_, rest = mustGet2(kv.ParseNumber(rest))
	requireKeyEnd(rest)
	c.requireLiveRSE(id)
	checkText("source", source, names.MaxText)
	u := mustGet(rse.ParseUsage(source, value))
	requireCanonical(value, rse.AppendUsage(nil, &u))
}

func (c *invariants) checkSpace(key, value []byte) {
	id, rest := mustGet2(kv.ParseID(key))
	requireKeyEnd(rest)
	c.requireLiveRSE(id)
	r := mustGet(rse.ParseSpaceReport(value))
	requireCanonical(value, rse.AppendSpaceReport(nil, &r))
}

func (c *invariants) checkLimit(key, value []byte) {
	id, name := mustGet2(kv.ParseID(key))
	c.requireLiveRSE(id)
	checkText("limit", string(name), names.MaxText)
	r := kv.NewRecordReader(value, rse.LimitFormat)
	limit := r.Varint()
	must(r.Done())
	requireCanonical(value, binary.AppendVarint([]byte{rse.LimitFormat}, limit))
}

// requireKeyEnd fails the check if rest, the bytes that remain after a key was parsed, is not empty.
func requireKeyEnd(rest []byte) {
	if len(rest) != 0 {
		must(kv.ErrKey)
	}
}
