package catalogue_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/confine"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

func guidOf(n int) string { return fmt.Sprintf("%032x", n+0xabc) }

// indexedValues holds the values that the model stores and queries, by key. Many are equal, but written in another way.
var indexedValues = map[string]struct{ stored, asked []string }{
	"guid": {
		[]string{`"` + guidOf(0) + `"`, `"` + guidOf(1) + `"`, `"` + guidOf(2) + `"`},
		[]string{guidOf(0), strings.ToUpper(guidOf(1)), "-" + guidOf(2), guidOf(3), "*c", "None"},
	},
	"project":    {[]string{`"a"`, `"5"`, `"5.0"`, `"\u00e4"`}, []string{"a", "5", "5.0", "ä", "a*", "None", `"5"`}},
	"run_number": {[]string{`5`, `"5"`, `50`, `0`}, []string{"5", "5.0", "5e1", "-0", "7", `"5"`}},
	"own": {
		[]string{`5`, `"5.0"`, `0.5e1`, `true`, `"true"`, `"True"`, `"x"`, `"'x'"`, `[1]`, `null`, `"2026-01-02"`, `"Fri, 02 Jan 2026 00:00:00 UTC"`},
		[]string{"5", "+05", "True", "true", "x", "[1]", "null", "2026-01-02T01:00:00+01:00", "2026-01-02", "None", "*", `"5.0"`, `'x'`, `"True"`},
	},
}

// indexModel changes a catalogue at random.
type indexModel struct {
	*didStore
	*rand.Rand
	keys []string
}

func (m *indexModel) pick(from ...string) string { return from[m.IntN(len(from))] }

// name returns one of a few names, which are those of files at one time and of datasets at another.
func (m *indexModel) name() string { return fmt.Sprintf("n%02d", m.IntN(60)) }

func (m *indexModel) meta(file bool) map[string]string {
	meta := map[string]string{}
	for _, key := range m.keys {
		if m.IntN(4) > 0 && (file || key != "guid") {
			meta[key] = m.pick(indexedValues[key].stored...)
		}
	}
	return meta
}

// change runs a random command, which may be refused.
func (m *indexModel) change() {
	s, scope, name := m.didStore, m.pick("s", "s", "a"), m.name()
	switch m.IntN(13) {
	case 0, 1, 2, 3:
		add, remove := &command.AddReplicas{Rse: "ONE"}, &command.DeleteReplicas{Rse: "ONE"}
		for _, n := range m.Perm(60)[:[]int{2, 55}[m.IntN(2)]] {
			name = fmt.Sprintf("n%02d", n)
			if _, d, err := did.Find(s.tx, scope, name); err != nil {
				add.Files = append(add.Files, &command.NewFile{Scope: scope, Name: name, Bytes: 1, Adler32: "0cc737eb", Meta: m.meta(true)})
			} else if d.Type == command.TypeFile {
				remove.Files = append(remove.Files, &command.ReplicaName{Scope: scope, Name: name})
			}
		}
		_ = didTry(s, "root", catalogue.DeleteReplicas, remove)
		_ = didTry(s, "root", catalogue.AddReplicas, add)
	case 4:
		c := &command.NewCollection{Scope: scope, Name: name, Type: uint32(command.TypeDataset), Meta: m.meta(false)}
		_ = didTry(s, "root", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{c}})
		child := &command.Child{File: &command.NewFile{Scope: scope, Name: m.name()}}
		_ = didTry(s, "root", catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{{Scope: scope, Name: name, Children: []*command.Child{child}}}})
	case 5, 6:
		c := &command.DIDMetadata{Scope: scope, Name: name, Set: m.meta(m.IntN(2) == 0)}
		_ = didTry(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{c}, Recursive: m.IntN(2) == 0})
	case 7:
		c := &command.DIDMetadata{Scope: scope, Name: name, Delete: []string{m.pick(m.keys...)}}
		_ = didTry(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{c}})
	case 8:
		m.expireOrRestore()
	case 9:
		listed := m.pick("", "own", "project, own", "own,run_number,project", "own,run_number,project")
		_ = didTry(s, "root", catalogue.SetSetting, set(metaindex.Setting, listed))
	case 10:
		didDo(s, "", catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.Level10})
	default:
		s.index([]uint32{1, 40, 300, 2000}[m.IntN(4)])
	}
}

func (m *indexModel) expireOrRestore() {
	for range 6 {
		_ = didTry(m.didStore, "root", catalogue.SetMetadata, lifetimeOf(m.name(), "-1"))
	}
	didDo(m.didStore, "", catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 100})
	for range 6 {
		_ = didTry(m.didStore, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: 100, Dids: namesOf(m.name())})
	}
}

func (m *indexModel) groups() (groups [][]query.Condition) {
	for range 1 + m.IntN(4)/2 {
		var group []query.Condition
		for _, i := range m.Perm(len(m.keys))[:1+m.IntN(4)/3] {
			key := m.keys[i]
			group = append(group, query.Condition{Key: key + m.pick("", "", "", "", "", ".ne"), Value: m.pick(indexedValues[key].asked...)})
		}
		if m.IntN(4) == 0 {
			group = append(group, query.Condition{Key: "name", Value: m.pick("n1*", "*1", m.name())})
		}
		groups = append(groups, group)
	}
	return groups
}

// indexReads counts the records that are read, and the scans of each table.
type indexReads struct {
	kv.View
	records int
	scans   [256]int
}

func (r *indexReads) Get(key []byte) ([]byte, bool, error) {
	r.records++
	return r.View.Get(key)
}

func (r *indexReads) Scan(low, high []byte, visit func(key, value []byte) (bool, error)) error {
	r.scans[low[0]]++
	return r.View.Scan(low, high, func(key, value []byte) (bool, error) {
		r.records++
		return visit(key, value)
	})
}

func foundBy(t *testing.T, v kv.View, scope string, groups [][]query.Condition, o query.SearchOptions) (names []string) {
	t.Helper()
	search, err := query.NewSearch(scope, groups, o)
	require.NoError(t, err)
	for found, err := range search.DIDs(v, always) {
		require.NoError(t, err)
		names = append(names, found.Name)
	}
	return names
}

// Searches find the same with the index as by a scan, after every command of random histories.
func TestIndexedSearchesAreExact(t *testing.T) {
	testrun.Slow(t)
	var used [256]int
	for seed := range uint64(6) {
		m := &indexModel{newDIDStore(t), rand.New(rand.NewPCG(seed, 52)), slices.Sorted(maps.Keys(indexedValues))}
		if seed%2 == 1 { // as a release leaves it
			m.level(kv.Level9)
			m.tx.Delete(kv.SystemKey("indexed/guid"))
		}
		for step := range 100 {
			m.change()
			plain := m.tx.Clone()
			kv.PutFeatureLevel(plain, kv.Level9)
			indexed := &indexReads{View: m.tx}
			for range 12 {
				scope, groups := m.pick("s", "a"), m.groups()
				o := query.SearchOptions{Type: m.pick("all", "file", "dataset"), MixedKeys: true, Recursive: m.IntN(5) == 0, Offset: m.IntN(5) / 4}
				require.Equal(t, foundBy(t, plain, scope, groups, o), foundBy(t, indexed, scope, groups, o), "seed %d, step %d: %v %+v", seed, step, groups, o)
			}
			guid := guidOf(m.IntN(4))
			want, wantErr := kv.Collect(query.ParentsByGUID(plain, guid, always))
			got, err := kv.Collect(query.ParentsByGUID(indexed, guid, always))
			require.Equal(t, []any{want, wantErr}, []any{got, err}, "seed %d, step %d", seed, step)
			for table, n := range indexed.scans {
				used[table] += n
			}
		}
	}
	require.Greater(t, min(used[kv.TableMetadataIndex], used[kv.TableIndexQueue]), 500, "the histories hardly use the index")
}

// withGUIDs registers files in one command, each with its own GUID and the same project.
func (s *didStore) withGUIDs(from, to int) {
	s.t.Helper()
	add := &command.AddReplicas{Rse: "ONE"}
	for n := from; n < to; n++ {
		meta := map[string]string{"guid": `"` + guidOf(n) + `"`, "project": `"p"`}
		add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: fmt.Sprintf("f%05d", n), Bytes: 1, Adler32: "0cc737eb", Meta: meta})
	}
	didDo(s, "root", catalogue.AddReplicas, add)
}

func (s *didStore) keysIn(table byte) int {
	s.t.Helper()
	keys, err := kv.List(s.tx, []byte{table}, func(_, _ []byte) (bool, error) { return true, nil })
	require.NoError(s.t, err)
	return len(keys)
}

// A search by an indexed value reads a few records apart from those that it finds, whether they are queued or not.
func TestIndexedSearchesReadLittle(t *testing.T) {
	s := newDIDStore(t)
	s.unchecked = true
	didDo(s, "root", catalogue.SetSetting, set(metaindex.Setting, "project"))
	s.index(100)
	s.withGUIDs(0, 1500)
	s.collections(command.TypeDataset, "set")
	s.attach("set", "f00700")
	didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "set", Set: map[string]string{"project": `"p"`}}}})
	require.Equal(t, []int{1, 6}, []int{s.keysIn(kv.TableMetadataIndex), s.keysIn(kv.TableIndexQueue)})
	for range 3 {
		v := &indexReads{View: s.tx}
		require.Equal(t, []string{"f00700"}, foundBy(t, v, "s", [][]query.Condition{{{Key: "project", Value: "p"}, {Key: "guid", Value: guidOf(700)}}}, query.SearchOptions{Type: "all"}))
		require.Equal(t, []string{"set"}, foundBy(t, v, "s", [][]query.Condition{{{Key: "project", Value: "p"}}}, query.SearchOptions{}))
		parents, err := kv.Collect(query.ParentsByGUID(v, guidOf(700), always))
		require.NoError(t, err)
		require.Equal(t, []did.FullName{{Scope: "s", Name: "set"}}, parents)
		require.Less(t, v.records, 80)
		require.Len(t, foundBy(t, v, "s", [][]query.Condition{{{Key: "project", Value: "p"}}}, query.SearchOptions{Type: "all"}), 1501)
		require.NoError(t, invariants.Check(s.tx))
		before := s.tx.Writes
		s.index(6000)
		require.Less(t, s.tx.Writes-before, 2100, "a step is bounded")
	}
	require.Equal(t, []int{3001, 0}, []int{s.keysIn(kv.TableMetadataIndex), s.keysIn(kv.TableIndexQueue)})

	didDo(s, "root", catalogue.SetSetting, set(metaindex.Setting, ""))
	require.True(t, s.work().Index)
	s.index(6000)
	require.False(t, s.work().Index)
	require.Equal(t, 1500, s.keysIn(kv.TableMetadataIndex), "only the GUIDs stay")
}

// The queue is bounded, because every search by an indexed value reads it.
func TestFullIndexQueueIsBypassed(t *testing.T) {
	s := newDIDStore(t)
	s.unchecked = true
	s.tx.Put(kv.SystemKey("index-queue"), []byte{kv.SystemFormat, 0, 0xff, 0x1f}) // 4,095 chunks
	s.withGUIDs(0, 1030)
	require.Equal(t, []int{6, 2}, []int{s.keysIn(kv.TableMetadataIndex), s.keysIn(kv.TableIndexQueue)})
}

func TestInvariantsOfTheIndex(t *testing.T) {
	s := newDIDStore(t)
	s.withGUIDs(0, 40)
	s.withGUIDs(40, 41)
	entries, err := kv.List(s.tx, []byte{kv.TableMetadataIndex}, func(key, _ []byte) ([]byte, error) { return slices.Clone(key), nil })
	require.NoError(t, err)
	for want, damage := range map[string]func(kv.Writer){
		"is not in the index":      func(tx kv.Writer) { tx.Delete(entries[0]) },
		"has no such value":        func(tx kv.Writer) { tx.Put(append(slices.Clone(entries[0]), 'x'), nil) },
		"the queue has the chunks": func(tx kv.Writer) { tx.Put(kv.AppendNumber([]byte{kv.TableIndexQueue, 0}, 1), nil) },
	} {
		tx := s.tx.Clone()
		damage(tx)
		require.ErrorContains(t, invariants.Check(tx), want)
	}
}

func TestInvariantsOfTheFactsInTheIndex(t *testing.T) {
	s := newDIDStore(t)
	s.level(kv.Level20)
	didDo(s, "root", catalogue.SetSetting, set(metaindex.Setting, "project"))
	s.index(100)
	s.withGUIDs(0, 1)
	ref, _, err := did.Find(s.tx, "s", "f00000")
	require.NoError(t, err)

	putEntry := func(facts metaindex.Facts) func(*txtest.Tx) {
		term, err := did.SearchTerm("project", "p", command.TypeFile).WithFacts(s.tx, facts)
		require.NoError(t, err)
		return func(tx *txtest.Tx) { term.Put(tx, ref) }
	}
	for _, c := range []struct {
		want   string
		damage func(*txtest.Tx)
	}{
		{"the entry has the facts", putEntry(metaindex.Facts{Bytes: 2, Value: `"p"`})},
		{"the entry has the facts", putEntry(metaindex.Facts{Bytes: 1, Value: `"q"`})},
		{"the entry has the facts", func(tx *txtest.Tx) { kv.PutFeatureLevel(tx, kv.Level19) }},
		{"lacks the file's size and value", putEntry(metaindex.Facts{})},
		{"has no such value", func(tx *txtest.Tx) { tx.Delete(did.Key(ref)); tx.Delete(did.MetadataKey(ref)) }},
	} {
		tx := s.tx.Clone()
		c.damage(tx)
		require.ErrorContains(t, invariants.Check(tx), c.want)
	}
}

// Whatever range a lookup covers, a confined account gets no facts of another scope's files.
func TestIndexShowsNoFactsOfOtherScopes(t *testing.T) {
	s := newDIDStore(t)
	s.level(kv.Level20)
	didDo(s, "root", catalogue.SetSetting, set(metaindex.Setting, "project"))
	s.index(100)
	s.withGUIDs(0, 3)
	own := &command.NewFile{Scope: "a", Name: "own", Bytes: 7, Adler32: "0cc737eb", Meta: map[string]string{"project": `"p"`}}
	didDo(s, "root", catalogue.AddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{own}})

	sizeShownBy := func(v kv.View) (size uint64) {
		lookup := metaindex.Lookup{Terms: []metaindex.Term{did.SearchTerm("project", "p", command.TypeFile)}}
		lookup.Preview = func(_ []byte, facts metaindex.Facts) (bool, error) {
			size += facts.Bytes
			return false, nil
		}
		require.NoError(t, lookup.Scan(v, []byte{kv.TableDID}, []byte{kv.TableDID + 1}, nil))
		return size
	}
	access, err := confine.AccessOf(s.tx, "alice")
	require.NoError(t, err)
	require.EqualValues(t, 10, sizeShownBy(s.tx))
	require.EqualValues(t, 7, sizeShownBy(&confine.View{Store: s.tx, Access: access}))
}

func TestSettingOfIndexedKeys(t *testing.T) {
	s := newDIDStore(t)
	for value, want := range map[string]string{
		"a,,b": "is not a metadata key", "a.b": "is not a metadata key", "guid": "always has an index", "a, a": "listed twice",
		"bytes": "cannot have an index", "events": "cannot have an index", "hidden": "cannot have an index", "type": "cannot have an index",
		"a,b,c,d,e,f,g,h,i": "at most 8 keys",
	} {
		require.ErrorContains(t, didTry(s, "root", catalogue.SetSetting, set(metaindex.Setting, value)), want)
	}
	s.level(kv.Level9)
	require.ErrorContains(t, didTry(s, "root", catalogue.SetSetting, set(metaindex.Setting, "a")), "unknown setting")
	s.withGUIDs(0, 40)
	s.withGUIDs(40, 41)
	s.index(1000)
	require.Zero(t, s.keysIn(kv.TableMetadataIndex)+s.keysIn(kv.TableIndexQueue), "earlier releases must reach the same state")
}
