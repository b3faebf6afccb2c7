package fsm

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/transfer"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

func TestGenerationsFollowReferenceData(t *testing.T) {
	m := newMachine(t)
	apply(t, m, configuration(1, "a"), entry(t, 2, genesis(t, 1)))
	before := m.Generation()
	require.NotZero(t, before)
	v, err := m.View()
	require.NoError(t, err)
	defer v.Close()
	require.Equal(t, before, v.Generation())

	apply(t, m, entry(t, 3, command.Command{Type: command.TypeTermStart}))
	require.Equal(t, before, m.Generation(), "nothing of it has changed")

	apply(t, m, entry(t, 4, addScope(t, "one")))
	require.NotEqual(t, before, m.Generation())
	_, err = account.GetScope(v, "one")
	require.Equal(t, command.CodeScopeNotFound, command.CodeOf(err), "the view is older")
	later, err := m.View()
	require.NoError(t, err)
	defer later.Close()
	_, err = account.GetScope(later, "one")
	require.NoError(t, err)
}

// TestReferenceDataOfViews has readers ask for a scope while it is being made and others come and
// go: each view answers the same all its life, and after the entry is applied every new view has
// the scope.
func TestReferenceDataOfViews(t *testing.T) {
	m := newMachine(t)
	apply(t, m, configuration(1, "a"), entry(t, 2, genesis(t, 1)))
	var readers sync.WaitGroup
	stop := make(chan struct{})
	for range 4 {
		readers.Go(func() {
			for {
				select {
				case <-stop:
					return
				default:
				}
				checkScopes(t, m)
			}
		})
	}
	for i := range uint64(scopesMade) {
		apply(t, m, entry(t, 3+i, addScope(t, scopeAt(i))))
	}
	close(stop)
	readers.Wait()
}

const scopesMade = 200

func scopeAt(i uint64) string { return "scope" + string(rune('a'+i%26)) + string(rune('a'+i/26)) }

func addScope(t testing.TB, name string) command.Command {
	t.Helper()
	return command.Command{Type: command.TypeAddScope, Issuer: "root", Payload: payload(t, &command.AddScope{Name: name, Account: "root"})}
}

// checkScopes sees that a view has just the scopes that were made up to its index.
func checkScopes(t *testing.T, m *Machine) {
	v, err := m.View()
	if err != nil {
		t.Error(err)
		return
	}
	defer v.Close()
	for i := range uint64(scopesMade) {
		_, err := account.GetScope(v, scopeAt(i))
		if made := v.Index() >= 3+i; (err == nil) != made {
			t.Errorf("view of index %d, scope %d: %v", v.Index(), i, err)
			return
		}
	}
}

// TestMemoIsOfWhatCommandsSee: cached data of an RSE does not outlive a change to it, not even
// within a batch, an entry or a refused command. Open views still show the old data.
func TestMemoIsOfWhatCommandsSee(t *testing.T) {
	m := newMachine(t)
	writable := func(on bool) command.Command {
		return command.Command{Type: command.TypeUpdateRSE, Issuer: "root", Payload: payload(t, &command.UpdateRSE{
			Name: "ONE", Settings: &command.RSESettings{AvailabilityWrite: &on},
		})}
	}
	add := func(name string) command.Command {
		return command.Command{Type: command.TypeAddReplicas, Issuer: "root", Payload: payload(t, &command.AddReplicas{
			Rse: "ONE", Files: []*command.NewFile{{Scope: "s", Name: name, Bytes: 1}},
		})}
	}
	codes := func(results []command.Result) (codes []command.Code) {
		for _, r := range results {
			codes = append(codes, r.Code)
		}
		return codes
	}
	apply(t, m, configuration(1, "a"), entry(t, 2, genesis(t, 2)))
	apply(t, m, entry(t, 3, addScope(t, "s"), command.Command{
		Type: command.TypeAddRSE, Issuer: "root", Payload: payload(t, &command.AddRSE{Name: "ONE", Uuid: make([]byte, 16), Settings: &command.RSESettings{}}),
	}))
	const ok, blocked = command.CodeOK, command.CodeRSEBlocked
	require.Equal(t, []command.Code{ok, ok, blocked, blocked, ok, ok},
		codes(apply(t, m, entry(t, 4, add("a"), writable(false), add("b"), add("c"), writable(true), add("d")))))
	open, err := m.View()
	require.NoError(t, err)
	defer open.Close()
	require.Equal(t, []command.Code{ok, ok}, codes(apply(t, m, entry(t, 5, add("e"), writable(false)))))
	require.Equal(t, []command.Code{blocked}, codes(apply(t, m, entry(t, 6, add("f")))))

	listed := func(v *View) int {
		list, err := query.NewReplicaList(v, query.ReplicaQuery{DIDs: []did.FullName{{Scope: "s", Name: "a"}}})
		require.NoError(t, err)
		shown := 0
		for f, err := range list.Files() {
			require.NoError(t, err)
			shown = len(f.Replicas)
		}
		return shown
	}
	readable := false
	apply(t, m, entry(t, 7, command.Command{Type: command.TypeUpdateRSE, Issuer: "root", Payload: payload(t, &command.UpdateRSE{
		Name: "ONE", Settings: &command.RSESettings{AvailabilityRead: &readable},
	})}))
	closed, err := m.View()
	require.NoError(t, err)
	defer closed.Close()
	for range 2 {
		require.Equal(t, 1, listed(open))
		require.Zero(t, listed(closed))
	}
}

// After a change in the same entry, a lease of many copies reads each RSE again, but not for each copy.
func TestLeaseBehindAChange(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	s.count = &countingView{View: s.m.overlay.base}
	s.m.overlay.base = s.count
	const others, copies = 20, 50
	for i, rse := range numbered("RSE", 0, others) {
		s.do(command.TypeAddRSE, &command.AddRSE{Name: rse, Uuid: fmt.Appendf(nil, "%016d", i)})
	}
	files := numbered("f", 0, copies)
	s.files("ONE", files...)
	s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: "TWO", Bytes: -1})
	s.limit("TWO", "", transfer.ToRSE, copies)
	s.limit("ONE", "", transfer.FromRSE, copies)
	s.do(command.TypeAddRules, &command.AddRules{
		Dids: didNames(files...), Ids: uniqueIDs(copies), Options: &command.RuleOptions{Copies: 1, RseExpression: "TWO", SourceExpression: `*\TWO`},
	})

	s.count.rses, s.index = 0, s.index+1
	results := apply(t, s.m, entry(t, s.index, addScope(t, "new"), as(t, command.TypeLeaseTransfers, &command.LeaseTransfers{Limit: copies, Seconds: 60})))
	leased := &command.Leased{}
	require.NoError(t, proto.Unmarshal(results[1].Payload, leased))
	require.Len(t, leased.Jobs, copies)
	require.LessOrEqual(t, s.count.rses, others+2)
}

// A refused command's writes to RSEs are discarded from the cache too.
func TestCacheAfterARefusal(t *testing.T) {
	base := txtest.New()
	o := newOverlay(base)
	o.beginCommand()
	at := func(revision uint64) kv.Stamp {
		return kv.Stamp{Revision: revision, Time: int64(revision), Issuer: "root"}
	}
	_, err := catalogue.Genesis(o, kv.Stamp{Revision: 1, Time: 1}, &command.Genesis{
		ClusterId: []byte("0123456789abcdef"), RootIdentity: "ddmlab", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32),
		Schema: kv.SchemaVersion, Features: kv.NewestFeatureLevel,
	})
	require.NoError(t, err)
	_, err = rse.Add(o, at(100), &command.AddRSE{Name: "ONE", Uuid: make([]byte, 16)})
	require.NoError(t, err)
	shared := func() *rse.RSE {
		r, err := rse.GetShared(o, "ONE")
		require.NoError(t, err)
		return r
	}
	known := shared()
	o.beginCommand()
	require.Same(t, known, shared())
	o.rollback()
	require.Same(t, known, shared(), "it has changed nothing")
	off := false
	_, err = rse.Update(o, at(200), &command.UpdateRSE{Name: "ONE", Settings: &command.RSESettings{AvailabilityRead: &off}})
	require.NoError(t, err)
	require.False(t, shared().AvailableRead)
	o.rollback()
	require.True(t, shared().AvailableRead)
}

// A reader's mistake stays in the readers' cache, whether it is in a decoded record or in the bytes of one.
func TestApplyTakesNothingFromReaders(t *testing.T) {
	mistakes := map[string]func(t *testing.T, v *View){
		"a decoded record": func(t *testing.T, v *View) {
			element, err := rse.GetShared(v, "ONE")
			require.NoError(t, err)
			element.AvailableWrite = false
		},
		"the bytes of a record": func(t *testing.T, v *View) {
			key := kv.TextKey(kv.TableRSEName, "ONE")
			_, _, err := v.Get(key)
			require.NoError(t, err)

			cached, known := v.reference.lookUp(key)
			require.True(t, known)
			clear(cached.value)
		},
	}
	for _, name := range slices.Sorted(maps.Keys(mistakes)) {
		t.Run(name, func(t *testing.T) {
			m := newMachine(t)
			apply(t, m, configuration(1, "a"), entry(t, 2, genesis(t, 2)))
			apply(t, m, entry(t, 3, addScope(t, "s"), as(t, command.TypeAddRSE, &command.AddRSE{Name: "ONE", Uuid: make([]byte, 16)})))

			v, err := m.View()
			require.NoError(t, err)
			defer v.Close()
			mistakes[name](t, v)

			add := &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{{Scope: "s", Name: "f", Bytes: 1}}}
			results := apply(t, m, entry(t, 4, as(t, command.TypeAddReplicas, add)))
			require.Equal(t, command.CodeOK, results[0].Code)
		})
	}
}
