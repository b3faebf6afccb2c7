package catalogue_test

import (
	"maps"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/replaytest"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

// replicaModel is a simple model of the replicas in scope s: maps that are copied before each
// command and restored if it is refused.
type replicaModel struct {
	sizes  map[string]uint64
	states map[[2]string]command.ReplicaState // RSE, file
	bad    map[[2]string]string               // states of the declarations, oldest first
	lost   map[string]bool                    // files whose last good replica was bad
	upload map[[2]string]bool                 // replicas that were registered as COPYING, and have not arrived
	doubt  map[[2]string]bool                 // those of them that are older than the loss of their file
}

func (m *replicaModel) clone() *replicaModel {
	return &replicaModel{sizes: maps.Clone(m.sizes), states: maps.Clone(m.states), bad: maps.Clone(m.bad), lost: maps.Clone(m.lost), upload: maps.Clone(m.upload), doubt: maps.Clone(m.doubt)}
}

// follow tells whether files are lost, after a command has changed their replicas. declared says that it has made some bad.
func (m *replicaModel) follow(declared bool, names ...string) {
	for _, name := range names {
		good := false
		for key, state := range m.states {
			if key[1] == name {
				good = good || command.LockOf(state) == command.LockOK
			}
		}
		if good {
			delete(m.lost, name)
		} else if declared && !m.lost[name] {
			m.lost[name] = true
			for key := range m.states {
				m.doubt[key] = m.doubt[key] || key[1] == name
			}
		}
	}
}

// add registers files. doomed tells which of them have a replica at the RSE that is to be deleted.
func (m *replicaModel) add(rse string, files []*command.NewFile, doomed map[string]bool) bool {
	seen, skipped := map[string]bool{}, 0
	for _, f := range files {
		size, known := m.sizes[f.Name]
		if seen[f.Name] || known && size != f.Bytes {
			return false
		}
		seen[f.Name] = true
		m.sizes[f.Name] = f.Bytes
		key := [2]string{rse, f.Name}
		if _, there := m.states[key]; !there {
			m.states[key] = command.ReplicaState(f.State)
			m.upload[key], m.doubt[key] = m.states[key] == command.StateCopying, false
			m.follow(false, f.Name)
		} else if command.ReplicaState(f.State) == command.StateAvailable && m.states[key] != command.StateAvailable {
			return false
		} else if m.lost[f.Name] && !m.arrives(key) || !m.lost[f.Name] && m.isUseless(key, f, doomed[f.Name]) {
			if !m.lost[f.Name] && m.states[key] != command.StateBad && !strings.Contains(m.bad[key], "B") {
				return false
			}
			skipped++ // a bad replica does not stop the other files
		}
	}
	return skipped < len(files)
}

// arrives reports whether a replica is being uploaded.
func (m *replicaModel) arrives(key [2]string) bool {
	return m.upload[key] && m.states[key] == command.StateCopying
}

// isUseless reports whether a registration would leave a replica bad or about to be deleted.
func (m *replicaModel) isUseless(key [2]string, f *command.NewFile, doomed bool) bool {
	switch state := m.states[key]; state {
	case command.StateAvailable, command.StateTemporarilyUnavailable, command.StateCopying, command.ReplicaState(f.State):
		return false
	default:
		return doomed || state != command.StateUnavailable || strings.Contains(m.bad[key], "B")
	}
}

func (m *replicaModel) update(rse string, changes []*command.ReplicaChange) bool {
	declared := map[string]bool{}
	for _, c := range changes {
		key := [2]string{rse, c.Name}
		from, there := m.states[key]
		to := command.ReplicaState(c.State)
		if !there || to == 'T' && from != 'A' && from != 'T' {
			return false
		}
		if to == 'A' && m.lost[c.Name] && m.upload[key] && m.doubt[key] { // it would need a checksum
			return false
		}
		m.states[key] = to
		m.upload[key] = m.upload[key] && (to == command.StateCopying || to == command.StateUnavailable)
		if to == 'A' {
			m.settle(key, 'R')
		}
		declared[c.Name] = declared[c.Name] || to == command.StateBad
	}
	for name, bad := range declared { // only what the command leaves behind counts
		m.follow(bad, name)
	}
	return true
}

// settle changes the state of the current declarations about a replica.
func (m *replicaModel) settle(key [2]string, to byte) {
	states := []byte(m.bad[key])
	for i := range states {
		if states[i] == 'B' {
			states[i] = to
		}
	}
	m.bad[key] = string(states)
}

func (m *replicaModel) remove(rse string, names []string) bool {
	seen := map[string]bool{}
	for _, name := range names {
		key := [2]string{rse, name}
		if _, there := m.states[key]; !there || seen[name] {
			return false
		}
		seen[name] = true
	}
	for _, name := range names {
		key := [2]string{rse, name}
		delete(m.states, key)
		m.settle(key, 'D')
		if m.copies(name) == 0 && !m.lost[name] {
			delete(m.sizes, name)
		}
	}
	return true
}

func (m *replicaModel) copies(name string) (n int) {
	for key := range m.states {
		if key[1] == name {
			n++
		}
	}
	return n
}

// declare returns how many replicas could not be declared.
func (m *replicaModel) declare(rse string, names []string, force, suspicious bool) (not int) {
	seen := map[string]bool{}
	for _, name := range names {
		key := [2]string{rse, name}
		_, there := m.states[key]
		if seen[name] {
			continue
		}
		seen[name] = true
		standing := false
		for _, state := range m.bad[key] {
			standing = standing || state == 'B'
		}
		switch {
		case !there, standing && !force && !suspicious:
			not++
		case suspicious:
			m.bad[key] += "S"
		default:
			m.states[key], m.upload[key] = 'D', false
			m.follow(true, name)
			if !standing {
				m.bad[key] += "B"
			}
		}
	}
	return not
}

// matches compares the catalogue with the model.
func (m *replicaModel) matches(t *rapid.T, s *didStore, rses, names []string) {
	tallies := map[[2]string]rse.Tally{}
	for _, name := range names {
		copies := 0
		for _, rseName := range rses {
			key := [2]string{rseName, name}
			state, there := m.states[key]
			r := s.replica(rseName, name)
			if (r != nil) != there || there && r.State != state {
				t.Fatalf("%v is %v, want %c", key, r, state)
			}
			if there {
				copies++
				counter := [2]string{rseName, string(state)}
				tallies[counter] = rse.Tally{Files: tallies[counter].Files + 1, Bytes: tallies[counter].Bytes + m.sizes[name]}
			}
			if got := s.badStatesOf(rseName, name); got != m.bad[key] {
				t.Fatalf("declarations of %v are %q, want %q", key, got, m.bad[key])
			}
		}
		d, err := did.Get(s.tx, "s", name)
		if (err == nil) != (copies > 0 || m.lost[name]) {
			t.Fatalf("%s has %d replicas, lost: %t, and its DID: %v", name, copies, m.lost[name], err)
		}
		if err == nil && (d.Availability() == "LOST") != m.lost[name] {
			t.Fatalf("%s is %s, lost: %t", name, d.Availability(), m.lost[name])
		}
	}
	for _, rseName := range rses {
		for _, state := range rse.CounterStates {
			if got, want := s.tally(rseName, command.ReplicaState(state)), tallies[[2]string{rseName, string(state)}]; got != want {
				t.Fatalf("%s holds %v in %c, want %v", rseName, got, state, want)
			}
		}
	}
}

// Random commands have the same effect on the catalogue and the model, and refused ones have none.
func TestReplicasAgainstModel(t *testing.T) {
	rses, names := []string{"ONE", "TWO"}, []string{"a", "b", "c", "d/e"}
	rapid.Check(t, func(t *rapid.T) {
		s := newReplicaStore(t)
		m := &replicaModel{sizes: map[string]uint64{}, states: map[[2]string]command.ReplicaState{}, bad: map[[2]string]string{}, lost: map[string]bool{}, upload: map[[2]string]bool{}, doubt: map[[2]string]bool{}}
		some := rapid.SliceOfN(rapid.SampledFrom(names), 1, 3)
		letter := rapid.SampledFrom([]byte(rse.CounterStates))
		for range rapid.IntRange(1, 15).Draw(t, "commands") {
			rse, chosen, after := rapid.SampledFrom(rses).Draw(t, "rse"), some.Draw(t, "names"), m.clone()
			var (
				err  error
				want bool
			)
			switch rapid.IntRange(0, 4).Draw(t, "command") {
			case 0, 1:
				add, doomed := addTo(rse), map[string]bool{}
				for _, name := range chosen {
					if r := s.replica(rse, name); r != nil {
						doomed[name] = r.Tombstone == did.Obsolete
					}
					add.Files = append(add.Files, newFile(name, func(f *command.NewFile) {
						f.Bytes = rapid.SampledFrom([]uint64{10, 10, 10, 11}).Draw(t, "bytes")
						f.State = uint32(letter.Draw(t, "state"))
					}))
				}
				want, err = after.add(rse, add.Files, doomed), didTry(s, "root", catalogue.AddReplicas, add)
			case 2:
				update := updateAt(rse)
				for _, name := range chosen {
					update.Files = append(update.Files, change(name, command.ReplicaState(letter.Draw(t, "state"))))
				}
				want, err = after.update(rse, update.Files), didTry(s, "root", catalogue.UpdateReplicaStates, update)
			case 3:
				want, err = after.remove(rse, chosen), didTry(s, "root", catalogue.DeleteReplicas, deleteAt(rse, chosen...))
			case 4:
				declaration := badAt(rse, chosen...)
				declaration.Force = rapid.Bool().Draw(t, "force")
				var not []string
				if rapid.Bool().Draw(t, "suspicious") {
					not = declaredAs(s, "root", catalogue.DeclareSuspicious, &command.DeclareSuspicious{Replicas: declaration.Replicas})
					require.Len(t, not, after.declare(rse, chosen, false, true))
				} else {
					not = declaredAs(s, "root", catalogue.DeclareBad, declaration)
					require.Len(t, not, after.declare(rse, chosen, declaration.Force, false))
				}
				want = true
			}
			if (err == nil) != want {
				t.Fatalf("got %v, want %v", err, want)
			}
			if want {
				m = after
			}
			m.matches(t, s, rses, names)
		}
		replaytest.Require(t, s.tx)
	})
}
