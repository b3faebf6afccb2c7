package rule_test

import (
	"flag"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// model computes the expected locks in the simplest way: by walking down from each rule's DID. It
// knows the attachments and the rules. It takes the places and states of copies from the store.
type model struct {
	*store
	types     map[string]command.DIDType
	children  map[string]map[string]bool
	requested []requestedRule
	limited   int64 // what ann may lock at each RSE
}

// requestedRule is a rule as its client requested it.
type requestedRule struct {
	id       []byte
	did      string
	rses     []string
	copies   int
	grouping command.RuleGrouping
	account  string
}

var modelExpressions = map[string][]string{
	"ONE": {"ONE"}, "TWO": {"TWO"}, "ONE|THREE": {"ONE", "THREE"}, "*": {"ONE", "TWO", "THREE"}, `*\ONE`: {"TWO", "THREE"},
}

// Random rules, attachments, states, deletions and limits lead to the locks that the model expects,
// in any order.
func TestRulesAgreeWithModel(t *testing.T) {
	if checks := flag.Lookup("rapid.checks"); testrun.Long() && checks.Value.String() == checks.DefValue {
		require.NoError(t, checks.Value.Set("3000"))
		t.Cleanup(func() { require.NoError(t, checks.Value.Set(checks.DefValue)) })
	}
	rapid.Check(t, func(t *rapid.T) {
		m := &model{store: newStore(t), types: map[string]command.DIDType{}, children: map[string]map[string]bool{}, limited: 60}
		done(m.store, account.Add, &command.AddAccount{Name: "ann", Type: "USER"})
		for _, element := range []string{"ONE", "TWO", "THREE"} {
			done(m.store, limit.Set, &command.SetAccountLimit{Account: "ann", Rse: element, Bytes: m.limited})
		}
		for range 4 {
			m.register(t)
		}
		steps := []func(*rapid.T){m.register, m.collect, m.attachSome, m.attachSome, m.detachOne, m.want, m.want, m.endOne, m.change, m.change, m.declare, m.deleteOne, m.wait}
		for range rapid.IntRange(5, 40).Draw(t, "steps") {
			m.sharesTime = rapid.Bool().Draw(t, "in the entry of the last step")
			steps[rapid.IntRange(0, len(steps)-1).Draw(t, "step")](t)
			m.carryOut(0)
			m.check()
		}
		m.sharesTime = false
		m.supply(t)
	})
}

func (m *model) names(types ...command.DIDType) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(m.types)) {
		if slices.Contains(types, m.types[name]) {
			names = append(names, name)
		}
	}
	return names
}

func pick(t *rapid.T, label string, from []string) string {
	if len(from) == 0 {
		return ""
	}
	return rapid.SampledFrom(from).Draw(t, label)
}

var elements = []string{"ONE", "TWO", "THREE"}

// register adds a replica of a new file or of one that is there.
func (m *model) register(t *rapid.T) {
	name := fmt.Sprintf("f%d", rapid.IntRange(0, 7).Draw(t, "file"))
	err := try(m.store, catalogue.AddReplicas, &command.AddReplicas{
		Rse: pick(t, "rse", elements), Files: []*command.NewFile{{Scope: "s", Name: name, Bytes: 10}},
	})
	if err == nil {
		m.types[name] = command.TypeFile
	}
}

// collect makes a dataset or a container.
func (m *model) collect(t *rapid.T) {
	kind, letter := command.TypeDataset, "d"
	if rapid.Bool().Draw(t, "container") {
		kind, letter = command.TypeContainer, "c"
	}
	name := fmt.Sprintf("%s%d", letter, rapid.IntRange(0, 3).Draw(t, "number"))
	if m.types[name] != 0 {
		return
	}
	done(m.store, catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: name, Type: uint32(kind)}}})
	m.types[name], m.children[name] = kind, map[string]bool{}
}

// attachSome attaches a file to a dataset, or a dataset to a container.
func (m *model) attachSome(t *rapid.T) {
	parent := pick(t, "parent", m.names(command.TypeDataset, command.TypeContainer))
	below := m.names(command.TypeFile)
	if m.types[parent] == command.TypeContainer {
		below = m.names(command.TypeDataset)
	}
	child := pick(t, "child", below)
	if parent == "" || child == "" {
		return
	}
	err := try(m.store, catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "s", Name: parent, Children: []*command.Child{{File: &command.NewFile{Scope: "s", Name: child}}}},
	}})
	require.Equal(m.t, m.children[parent][child] || m.lost(child), err != nil, "only what is there, or lost, cannot be attached: %v", err)
	if err == nil {
		m.children[parent][child] = true
	}
}

func (m *model) detachOne(t *rapid.T) {
	parent := pick(t, "parent", m.names(command.TypeDataset, command.TypeContainer))
	child := pick(t, "child", slices.Sorted(maps.Keys(m.children[parent])))
	if child == "" {
		return
	}
	done(m.store, catalogue.DetachDIDs, &command.DetachDIDs{Scope: "s", Name: parent, Children: []*command.DIDName{{Scope: "s", Name: child}}})
	delete(m.children[parent], child)
}

// want makes a rule. It is refused if there are too few RSEs, or no room for ann.
func (m *model) want(t *rapid.T) {
	name := pick(t, "did", m.names(command.TypeFile, command.TypeDataset, command.TypeContainer))
	if name == "" { // all files are deleted
		return
	}
	expression := pick(t, "expression", slices.Sorted(maps.Keys(modelExpressions)))
	w := requestedRule{
		id: m.id(), did: name, rses: modelExpressions[expression], copies: rapid.IntRange(1, 2).Draw(t, "copies"),
		grouping: rapid.SampledFrom([]command.RuleGrouping{command.GroupAll, command.GroupDataset, command.GroupNone}).Draw(t, "grouping"),
		account:  pick(t, "account", []string{"root", "root", "ann"}),
	}
	err := try(m.store, rule.Add, &command.AddRules{Dids: []*command.DIDName{{Scope: "s", Name: name}}, Ids: w.id, Options: &command.RuleOptions{
		RseExpression: expression, Copies: uint32(w.copies), Grouping: uint32(w.grouping), Account: w.account,
	}})
	if err == nil {
		m.requested = append(m.requested, w)
	} else if w.account == "root" && w.copies <= len(w.rses) {
		why := command.CodeDuplicateRule
		if m.lost(name) {
			why = command.CodeInvalidReplicationRule
		}
		require.Equal(m.t, why, command.CodeOf(err), "%v", err)
	}
}

func (m *model) endOne(t *rapid.T) {
	if len(m.requested) == 0 {
		return
	}
	i, now := rapid.IntRange(0, len(m.requested)-1).Draw(t, "rule"), int64(0)
	done(m.store, rule.Update, &command.UpdateRule{Id: m.requested[i].id, Lifetime: &now})
	m.requested = slices.Delete(m.requested, i, i+1)
}

// change sets a replica to another state, as a mover or an operator does.
func (m *model) change(t *rapid.T) {
	name, element := pick(t, "file", m.names(command.TypeFile)), pick(t, "rse", elements)
	state := rapid.SampledFrom([]command.ReplicaState{
		command.StateAvailable, command.StateUnavailable, command.StateTemporarilyUnavailable, command.StateBad,
	}).Draw(t, "state")
	_ = try(m.store, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{ // there may be no replica
		Rse: element, Files: []*command.ReplicaChange{{Scope: "s", Name: name, State: uint32(state)}},
	})
	m.leave()
}

// declare declares a replica bad, if there is one.
func (m *model) declare(t *rapid.T) {
	if name := pick(t, "file", m.names(command.TypeFile)); name != "" {
		m.bad(name, pick(t, "rse", elements))
		m.leave()
	}
}

// lost reports whether the last good replica of a file under a rule was bad.
func (m *model) lost(name string) bool { return m.types[name] == command.TypeFile && m.file(name).Lost }

// leave takes lost files out of their datasets.
func (m *model) leave() {
	for _, children := range m.children {
		maps.DeleteFunc(children, func(child string, _ bool) bool { return m.lost(child) })
	}
}

// supply gives every file a good replica and lets movers work. Then all rules that need no room are
// satisfied.
func (m *model) supply(t *rapid.T) {
	for _, name := range m.names(command.TypeFile) {
		if !m.isAvailable(name) {
			if len(m.file(name).Replicas) == 0 {
				m.files(pick(t, "rse", elements), name)
			}
			replica := m.file(name).Replicas[0]
			element, err := rse.SharedByID(m.tx, replica.RSE)
			require.NoError(m.t, err)
			m.setState(element.Name, name, command.StateAvailable)
		}
	}
	for range 3 {
		m.move()
		m.carryOut(48 * time.Hour)
	}
	m.check()
	for _, w := range m.requested {
		if w.account == "root" {
			require.Equal(m.t, command.RuleOK, m.find(w.id).State, "rule for %s", w.did)
		}
	}
}

// deleteOne deletes a replica, and its file with the last one. A locked one stays.
func (m *model) deleteOne(t *rapid.T) {
	name, element := pick(t, "file", m.names(command.TypeFile)), pick(t, "rse", elements)
	if name == "" {
		return
	}
	locked := len(m.locks(name)[element]) > 0
	err := try(m.store, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: element, Files: []*command.ReplicaName{{Scope: "s", Name: name}}})
	require.False(m.t, locked && err == nil, "a locked replica is gone")
	if _, err := did.Get(m.tx, "s", name); err != nil {
		delete(m.types, name)
		for _, children := range m.children {
			delete(children, name)
		}
		m.requested = slices.DeleteFunc(m.requested, func(w requestedRule) bool { return w.did == name })
	}
	m.leave()
}

// wait lets time pass, so that stuck rules try again.
func (m *model) wait(t *rapid.T) {
	m.carryOut(time.Duration(rapid.IntRange(1, 48).Draw(t, "hours")) * time.Hour)
	m.leave()
}

// locks returns the rules that lock a file, by RSE.
func (m *model) locks(name string) map[string][]uint64 {
	all := map[string][]uint64{}
	for _, replica := range m.file(name).Replicas {
		element, err := rse.SharedByID(m.tx, replica.RSE)
		require.NoError(m.t, err)
		all[element.Name] = replica.Locks
	}
	return all
}

// below returns the files of a DID at any level.
func (m *model) below(name string) map[string]bool {
	if m.types[name] == command.TypeFile {
		return map[string]bool{name: true}
	}
	files := map[string]bool{}
	for child := range m.children[name] {
		maps.Copy(files, m.below(child))
	}
	return files
}

// check compares the locks of all files, and what rules and accounts say of them, with the requested rules.
func (m *model) check() {
	used := map[string]int64{} // by ann at each RSE
	for _, w := range m.requested {
		r := m.find(w.id)
		files, places := m.below(w.did), map[string]bool{}
		counts := map[command.LockState]uint64{}
		complete := true
		for _, name := range m.names(command.TypeFile) {
			held := 0
			for element, rules := range m.locks(name) {
				if !slices.Contains(rules, r.Number) {
					continue
				}
				held++
				places[element] = true
				counts[command.LockOf(m.replica(name, element).State)]++
				require.Contains(m.t, w.rses, element, "%s", name)
				if w.account == "ann" {
					used[element] += 10
				}
			}
			if !files[name] {
				require.Zero(m.t, held, "%s is not below %s", name, w.did)
				continue
			}
			if m.lost(name) {
				require.Zero(m.t, held, "%s is lost", name)
				continue
			}
			complete = complete && held == w.copies
			require.True(m.t, held == w.copies || w.account == "ann" && held < w.copies, "%s has %d locks of a rule for %d copies", name, held, w.copies)
		}
		require.Equal(m.t, []uint64{counts[command.LockOK], counts[command.LockReplicating], counts[command.LockStuck]}, []uint64{r.OK, r.Replicating, r.Stuck})
		if w.grouping == command.GroupAll {
			require.LessOrEqual(m.t, len(places), w.copies, "all files are at the same RSEs")
		}
		want := command.RuleOK
		switch {
		case !complete || r.Stuck > 0:
			want = command.RuleStuck
		case r.Replicating > 0:
			want = command.RuleReplicating
		}
		if r.Unmet && w.account == "ann" { // until the rule tries again, also if the file without room has left
			want = command.RuleStuck
		}
		require.Equal(m.t, want, r.State, "rule of %s for %s", w.account, w.did)
	}
	m.checkRequests()
	for element, bytes := range used {
		require.LessOrEqual(m.t, bytes, m.limited, "ann has no more room at %s", element)
	}
}

// checkRequests asserts that each copy that rules wait for and that can be made has a request.
func (m *model) checkRequests() {
	for _, name := range m.names(command.TypeFile) {
		for element, rules := range m.locks(name) {
			if len(rules) > 0 && m.replica(name, element).State == command.StateCopying && m.isAvailable(name) {
				require.NotNil(m.t, m.request(name, element), "%s is to be copied to %s", name, element)
			}
		}
	}
}
