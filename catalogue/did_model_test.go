package catalogue_test

import (
	"maps"
	"slices"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// didModel is a simple model of the DIDs in scope s: maps that are copied before each command and
// restored if it is refused.
type didModel struct {
	kinds           map[string]command.DIDType
	closed          map[string]bool
	mono            map[string]bool
	replicas        map[[2]string]bool // file, RSE
	edges           map[[2]string]bool // collection, child
	packed          map[[2]string]bool // archive, file
	ended           map[string]endedModel
	kept            map[[2]string]string // collection, child -> which of the two keeps the attachment
	created         map[string]int64     // imported times of creation
	bad             map[[2]string]bool   // file, RSE
	waits           map[string]bool      // files without a good replica
	lost            map[string]bool      // files that waited when they lost their last replica
	level9, level10 bool                 // files wait since kv.Level9
	level20         bool
}

// endedModel models the data that the catalogue keeps of an expired collection besides its attachments.
type endedModel struct {
	kind         command.DIDType
	closed, mono bool
}

const modelBytes = 10

func (m *didModel) clone() *didModel {
	return &didModel{
		kinds: maps.Clone(m.kinds), closed: maps.Clone(m.closed), mono: maps.Clone(m.mono), replicas: maps.Clone(m.replicas), edges: maps.Clone(m.edges), packed: maps.Clone(m.packed),
		ended: maps.Clone(m.ended), kept: maps.Clone(m.kept), created: maps.Clone(m.created),
		bad: maps.Clone(m.bad), waits: maps.Clone(m.waits), lost: maps.Clone(m.lost), level9: m.level9, level10: m.level10, level20: m.level20,
	}
}

// end removes a collection and keeps its attachments. It returns false if there is none.
func (m *didModel) end(name string) bool {
	kind, known := m.kinds[name]
	if !known || kind == command.TypeFile {
		return false
	}
	m.forget(name)
	for e := range m.edges {
		if e[0] == name || e[1] == name {
			delete(m.edges, e)
			m.kept[e] = name
		}
	}
	m.ended[name] = endedModel{kind: kind, closed: m.closed[name], mono: m.mono[name]}
	delete(m.kinds, name)
	delete(m.closed, name)
	delete(m.mono, name)
	delete(m.created, name)
	return true
}

// forget forgets an expired collection.
func (m *didModel) forget(name string) {
	delete(m.ended, name)
	maps.DeleteFunc(m.kept, func(_ [2]string, keeper string) bool { return keeper == name })
}

// resurrect restores an expired collection. It returns false if there is none, or if the name is
// taken.
func (m *didModel) resurrect(name string) bool {
	was, ended := m.ended[name]
	if _, exists := m.kinds[name]; exists || !ended {
		return false
	}
	m.kinds[name], m.closed[name], m.mono[name] = was.kind, was.closed, was.mono
	for e, keeper := range m.kept {
		if keeper != name {
			continue
		}
		delete(m.kept, e)
		other := e[0]
		if other == name {
			other = e[1]
		}
		if _, exists := m.kinds[other]; !exists {
			if _, waits := m.ended[other]; waits {
				m.kept[e] = other
			}
		} else if !under(m.edges, e[1], e[0]) && e[0] != e[1] && !m.lost[e[1]] {
			m.edges[e] = true
		}
	}
	delete(m.ended, name)
	return true
}

// under reports whether edges lead from one DID to another.
func under(edges map[[2]string]bool, top, name string) bool {
	for e := range edges {
		if e[0] == top && (e[1] == name || under(edges, e[1], name)) {
			return true
		}
	}
	return false
}

func has(edges map[[2]string]bool, column int, name string) bool {
	for e := range edges {
		if e[column] == name {
			return true
		}
	}
	return false
}

// register adds replicas. It returns false if that is refused. Below feature level 20, a bad replica does not matter
// where files are attached, unless it was the last.
func (m *didModel) register(rse string, names []string, attached bool) bool {
	skipped := 0
	for _, name := range names {
		if t, known := m.kinds[name]; known && t != command.TypeFile {
			return false
		}
		m.kinds[name] = command.TypeFile
		if at := [2]string{name, rse}; !m.replicas[at] {
			m.replicas[at] = true
			delete(m.waits, name)
			delete(m.lost, name)
		} else if m.level20 && m.bad[at] {
			return false // the registration calls the replica available
		} else if m.waits[name] || m.level9 && m.bad[at] && !attached {
			if !m.level10 || attached {
				return false
			}
			skipped++ // a bad replica does not stop the other files
		}
	}
	return skipped == 0 || skipped < len(names)
}

// declare makes a replica bad, if there is one. Declaring it again changes nothing.
func (m *didModel) declare(rse, name string) {
	declared := [2]string{name, rse}
	if !m.replicas[declared] || m.bad[declared] {
		return
	}
	m.bad[declared] = true
	for at := range m.replicas {
		if at[0] == name && !m.bad[at] {
			return
		}
	}
	m.waits[name] = m.level9
}

func (m *didModel) attach(parent string, children []string, ignore, intoClosed bool) bool {
	children = slices.Compact(slices.Sorted(slices.Values(children)))
	t, known := m.kinds[parent]
	switch {
	case !known:
		return false
	case t == command.TypeFile:
		return catalogue.IsArchiveName(parent) && m.pack(parent, children, ignore)
	case m.closed[parent] && (!intoClosed || !m.level9):
		return false
	}
	for _, child := range children {
		ct, known := m.kinds[child]
		switch {
		case !known, child == parent, m.lost[child], (t == command.TypeDataset) != (ct == command.TypeFile), ct != m.kinds[children[0]]:
			return false
		case t == command.TypeContainer && under(m.edges, child, parent):
			return false
		case m.edges[[2]string{parent, child}] && !ignore:
			return false
		}
	}
	for _, child := range children {
		m.edges[[2]string{parent, child}] = true
	}
	return true
}

func (m *didModel) pack(archive string, children []string, ignore bool) bool {
	for _, child := range children {
		t, known := m.kinds[child]
		e := [2]string{archive, child}
		if child == archive || known && t != command.TypeFile || m.packed[e] && !ignore || under(m.packed, child, archive) {
			return false
		}
		m.kinds[child] = command.TypeFile
		m.packed[e] = true
	}
	return true
}

func (m *didModel) detach(parent string, children []string) bool {
	t, known := m.kinds[parent]
	if !known || t == command.TypeFile || !has(m.edges, 0, parent) || m.mono[parent] {
		return false
	}
	for _, child := range children {
		e := [2]string{parent, child}
		if !m.edges[e] {
			return false
		}
		delete(m.edges, e)
	}
	return true
}

func (m *didModel) remove(rse string, names []string) bool {
	for _, name := range slices.Sorted(slices.Values(names)) {
		at := [2]string{name, rse}
		if !m.replicas[at] {
			return false
		}
		delete(m.replicas, at)
		delete(m.bad, at)
		if m.waits[name] && !has(m.replicas, 0, name) {
			delete(m.waits, name)
			if !has(m.packed, 1, name) {
				m.lost[name] = true
				maps.DeleteFunc(m.edges, func(e [2]string, _ bool) bool { return e[1] == name })
			}
		}
		m.sweep()
	}
	return true
}

// sweep removes files that have neither a replica nor an archive, until there are none.
func (m *didModel) sweep() {
	for again := true; again; {
		again = false
		for name, t := range m.kinds {
			if t != command.TypeFile || m.lost[name] || has(m.replicas, 0, name) || has(m.packed, 1, name) {
				continue
			}
			delete(m.kinds, name)
			delete(m.created, name)
			maps.DeleteFunc(m.edges, func(e [2]string, _ bool) bool { return e[1] == name })
			maps.DeleteFunc(m.packed, func(e [2]string, _ bool) bool { return e[0] == name })
			again = true
		}
	}
}

// children returns the children of a collection in order.
func (m *didModel) children(name string) []string { return m.across(0, name) }

// parents returns the parents of a DID in order.
func (m *didModel) parents(name string) []string { return m.across(1, name) }

// across returns the other ends of the edges with a name at one end, in order.
func (m *didModel) across(column int, name string) []string {
	var all []string
	for e := range m.edges {
		if e[column] == name {
			all = append(all, e[1-column])
		}
	}
	slices.Sort(all)
	return all
}

// at returns the files with a replica at an RSE in order.
func (m *didModel) at(rse string) []string {
	var all []string
	for r := range m.replicas {
		if r[1] == rse {
			all = append(all, r[0])
		}
	}
	slices.Sort(all)
	return all
}

// modelCheck compares the store with the model.
func modelCheck(t *rapid.T, tx *txtest.Tx, m *didModel, all []string) {
	for _, name := range all {
		d, err := did.Get(tx, "s", name)
		kind, known := m.kinds[name]
		if !known {
			require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err), name)
			continue
		}
		require.NoError(t, err, name)
		require.Equal(t, kind, d.Type, name)
		if created, imported := m.created[name]; imported {
			require.Equal(t, created, d.Created, name)
		}
		require.Equal(t, has(m.packed, 1, name), d.Constituent, name)
		require.Equal(t, m.parents(name), parentNames(t, tx, name), name)
		if kind == command.TypeFile {
			require.Equal(t, m.lost[name], d.Lost, name)
			continue
		}
		require.Equal(t, !m.closed[name], d.Open, name)
		want := m.children(name)
		var got []string
		for child, err := range did.Children(tx, "s", name) {
			require.NoError(t, err)
			got = append(got, child.Name)
		}
		require.Equal(t, want, got, name)
		require.EqualValues(t, len(want), d.Length, name)
	}
}

// fitting returns the DIDs that may be attached to a parent of a type, and occasionally all.
func fitting(t command.DIDType, files, archives, datasets, containers, all []string) [][]string {
	switch t {
	case command.TypeContainer:
		return [][]string{containers, datasets, slices.Concat(datasets, containers), all}
	case command.TypeFile:
		return [][]string{files, archives, all}
	default:
		return [][]string{files, all}
	}
}
