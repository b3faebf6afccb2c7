package catalogue_test

import (
	"errors"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/replaytest"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func TestRandomCommandsAgainstModel(t *testing.T) {
	// Frequent commands come first, because they lead to more states.
	files := []string{"a.zip", "f2", "b.zip", "f0", "f1", "f3"}
	archives := []string{"a.zip", "b.zip"}
	datasets, containers := []string{"d0", "d1", "d2"}, []string{"c0", "c1", "c2"}
	late := []string{"d3", "c3"} // created during the test
	all := slices.Concat(files, datasets, containers, late)
	rapid.Check(t, func(t *rapid.T) {
		s := newDIDStore(t)
		level := rapid.SampledFrom(txtest.Levels).Draw(t, "level")
		kv.PutFeatureLevel(s.tx, level)
		m := &didModel{
			kinds:    map[string]command.DIDType{},
			closed:   map[string]bool{},
			mono:     map[string]bool{},
			replicas: map[[2]string]bool{},
			edges:    map[[2]string]bool{},
			packed:   map[[2]string]bool{},
			ended:    map[string]endedModel{},
			kept:     map[[2]string]string{},
			created:  map[string]int64{},
			bad:      map[[2]string]bool{},
			waits:    map[string]bool{},
			lost:     map[string]bool{},
			level9:   level >= kv.Level9, level10: level >= kv.Level10, level20: level >= kv.Level20,
		}
		s.files("f0", "f1", "a.zip")
		m.register("ONE", []string{"f0", "f1", "a.zip"}, false)
		s.collections(command.TypeDataset, datasets...)
		s.collections(command.TypeContainer, containers...)
		for i := range datasets {
			m.kinds[datasets[i]], m.kinds[containers[i]] = command.TypeDataset, command.TypeContainer
		}
		s.unchecked = true
		some := func(from []string) []string {
			return rapid.SliceOfN(rapid.SampledFrom(from), 1, 3).Draw(t, "names")
		}
		withSizes := func(names []string) []*command.Child {
			children := make([]*command.Child, len(names))
			for i, name := range names {
				children[i] = sized(name, modelBytes)
				if slices.Contains(files, name) { // a lost file comes back only with its checksum
					children[i].File.Adler32 = "0cc737eb"
				}
			}
			return children
		}
		withEvents := func(children []*command.Child) []*command.Child {
			for _, c := range children {
				c.File.Meta = map[string]string{did.MetaEvents: `3`}
			}
			return children
		}
		run := func(expect func(m *didModel) bool, command func() error) {
			next := m.clone()
			want, err := expect(next), command()
			require.Equal(t, want, err == nil, "%v", err)
			if err == nil {
				m = next
			}
			modelCheck(t, s.tx, m, all)
		}
		t.Repeat(map[string]func(*rapid.T){
			"make": func(*rapid.T) {
				name := rapid.SampledFrom(late).Draw(t, "name")
				kind, mono := command.TypeContainer, rapid.Bool().Draw(t, "mono")
				if strings.HasPrefix(name, "d") {
					kind = command.TypeDataset
				}
				run(func(m *didModel) bool {
					_, known := m.kinds[name]
					m.kinds[name], m.mono[name] = kind, mono
					return !known
				}, func() error {
					return didTry(s, "root", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{
						{Scope: "s", Name: name, Type: uint32(kind), Monotonic: mono},
					}})
				})
			},
			"register": func(*rapid.T) {
				rse, names := rapid.SampledFrom([]string{"ONE", "TWO"}).Draw(t, "rse"), rapid.SliceOfNDistinct(rapid.SampledFrom(files), 1, 3, rapid.ID).Draw(t, "files")
				run(func(m *didModel) bool { return m.register(rse, names, false) }, func() error {
					add := &command.AddReplicas{Rse: rse}
					for _, c := range withSizes(names) {
						add.Files = append(add.Files, c.File)
					}
					return didTry(s, "root", catalogue.AddReplicas, add)
				})
			},
			"attach": func(*rapid.T) {
				ignore := rapid.Bool().Draw(t, "ignore")
				c := &command.AttachDIDs{Bulk: true, IgnoreDuplicate: ignore, IntoClosed: rapid.Bool().Draw(t, "into closed")}
				for range rapid.IntRange(1, 2).Draw(t, "attachments") {
					parent := rapid.SampledFrom(slices.Concat(archives, containers, datasets, late)).Draw(t, "parent")
					from := rapid.SampledFrom(fitting(m.kinds[parent], files, archives, datasets, containers, all)).Draw(t, "from")
					c.Attachments = append(c.Attachments, &command.Attachment{Scope: "s", Name: parent, Children: withSizes(some(from))})
				}
				for _, a := range c.Attachments { // only files have a size to check
					for _, child := range a.Children {
						child.HasBytes = slices.Contains(files, child.File.Name)
					}
				}
				run(func(m *didModel) bool {
					for _, a := range c.Attachments {
						var names []string
						for _, child := range a.Children {
							names = append(names, child.File.Name)
						}
						if catalogue.IsArchiveName(a.Name) && slices.ContainsFunc(names, func(n string) bool { _, known := m.kinds[n]; return !known && !slices.Contains(files, n) }) {
							return false // it would need a size
						}
						if !m.attach(a.Name, names, ignore, c.IntoClosed) {
							return false
						}
					}
					return true
				}, func() error { return didTry(s, "root", catalogue.AttachDIDs, c) })
			},
			"attach at RSE": func(*rapid.T) {
				dataset, names := rapid.SampledFrom(datasets).Draw(t, "dataset"), some(files)
				run(func(m *didModel) bool {
					return m.kinds[dataset] != 0 && m.register("ONE", names, true) && m.attach(dataset, names, true, false)
				}, func() error {
					return didTry(s, "root", catalogue.AttachDIDs, &command.AttachDIDs{IgnoreDuplicate: true, Attachments: []*command.Attachment{
						{Scope: "s", Name: dataset, Rse: "ONE", Children: withEvents(withSizes(names))},
					}})
				})
			},
			"detach": func(*rapid.T) {
				parent := rapid.SampledFrom(slices.Concat(datasets, containers, late)).Draw(t, "parent")
				names := some(all)
				if at := m.children(parent); len(at) > 0 { // usually a DID that is attached
					names = append(names[:rapid.IntRange(0, 1).Draw(t, "others")], some(at)...)
				}
				run(func(m *didModel) bool { return m.detach(parent, names) }, func() error { return didTry(s, "root", catalogue.DetachDIDs, detachFrom(parent, names...)) })
			},
			"delete": func(*rapid.T) {
				rse, from := rapid.SampledFrom([]string{"ONE", "ONE", "TWO"}).Draw(t, "rse"), files
				if at := m.at(rse); len(at) > 0 && rapid.IntRange(0, 3).Draw(t, "miss") > 0 {
					from = at
				}
				names := rapid.SliceOfNDistinct(rapid.SampledFrom(from), 1, min(3, len(from)), rapid.ID).Draw(t, "files")
				if m.shrinksClosed(rse, names) {
					return
				}
				run(func(m *didModel) bool { return m.remove(rse, names) }, func() error {
					c := &command.DeleteReplicas{Rse: rse}
					for _, name := range names {
						c.Files = append(c.Files, &command.ReplicaName{Scope: "s", Name: name})
					}
					return didTry(s, "root", catalogue.DeleteReplicas, c)
				})
			},
			"declare": func(*rapid.T) {
				rse, name := rapid.SampledFrom([]string{"ONE", "TWO"}).Draw(t, "rse"), rapid.SampledFrom(files).Draw(t, "file")
				run(func(m *didModel) bool { m.declare(rse, name); return true }, func() error {
					return didTry(s, "root", catalogue.DeclareBad, badAt(rse, name))
				})
			},
			"status": func(*rapid.T) {
				name, open := rapid.SampledFrom(all).Draw(t, "name"), rapid.Bool().Draw(t, "open")
				run(func(m *didModel) bool {
					kind, known := m.kinds[name]
					ok := known && kind != command.TypeFile && m.closed[name] == open
					m.closed[name] = !open
					return ok
				}, func() error {
					return didTry(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: name, Open: open})
				})
			},
			"end": func(*rapid.T) {
				name, limit := rapid.SampledFrom(slices.Concat(datasets, containers, late)).Draw(t, "name"), rapid.Uint32Range(1, 4).Draw(t, "limit")
				run(func(m *didModel) bool { return m.end(name) }, func() error { return s.endModelled(name, limit) })
			},
			"resurrect": func(*rapid.T) {
				name, limit := rapid.SampledFrom(slices.Concat(datasets, containers, late)).Draw(t, "name"), rapid.Uint32Range(1, 4).Draw(t, "limit")
				if ended := slices.Sorted(maps.Keys(m.ended)); len(ended) > 0 {
					name = rapid.SampledFrom(ended).Draw(t, "ended")
				}
				run(func(m *didModel) bool { return m.resurrect(name) }, func() error {
					err := didTry(s, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: limit, Dids: namesOf(name)})
					return errors.Join(err, s.finishWork(limit))
				})
			},
			"forget": func(*rapid.T) {
				run(func(m *didModel) bool {
					for name := range m.ended {
						m.forget(name)
					}
					return true
				}, func() error { return s.forgetAll(rapid.Uint32Range(1, 4).Draw(t, "limit")) })
			},
			"times": func(*rapid.T) {
				name, seconds := rapid.SampledFrom(all).Draw(t, "name"), rapid.Int64Range(1, 3).Draw(t, "seconds")
				run(func(m *didModel) bool {
					_, known := m.kinds[name]
					m.created[name] = seconds * second
					return known && level >= kv.Level9
				}, func() error { return setTimes(s, "root", name, map[string]string{did.MetaCreated: clockText(seconds)}) })
			},
			"metadata": func(*rapid.T) {
				name, recursive := rapid.SampledFrom(all).Draw(t, "name"), rapid.Bool().Draw(t, "recursive")
				key, value := did.MetaEvents, rapid.SampledFrom([]string{`5`, `7`, `null`}).Draw(t, "value") // invariants.Check recounts the sums
				run(func(m *didModel) bool { return m.kinds[name] == command.TypeFile }, func() error {
					return didTry(s, "root", catalogue.SetMetadata, &command.SetMetadata{Recursive: recursive, Dids: []*command.DIDMetadata{
						{Scope: "s", Name: name, Set: map[string]string{key: value}},
					}})
				})
			},
		})
		require.NoError(t, invariants.Check(s.tx))
		replaytest.Require(t, s.tx)
	})
}

// shrinksClosed reports whether a deletion takes a file out of a closed dataset at kv.Level10. That dataset may then
// expire, which the model does not follow: TestClosedDatasetsEndWithTheirLastFile covers it.
func (m *didModel) shrinksClosed(rse string, names []string) bool {
	next := m.clone()
	if !m.level10 || !next.remove(rse, names) {
		return false
	}
	for edge := range m.edges {
		if m.closed[edge[0]] && !next.edges[edge] {
			return true
		}
	}
	return false
}
