package indexes_test

import (
	"crypto/md5"
	"fmt"
	"iter"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/indexes"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/registry"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

const rses, datasets = 3, 4

// story changes a catalogue at random.
type story struct {
	t        *testing.T
	tx       *txtest.Tx
	random   *rand.Rand
	revision uint64
	rules    byte
	done     map[command.Type]int
}

func newStory(t *testing.T, seed uint64, level uint32) *story {
	t.Helper()
	s := &story{t: t, tx: txtest.New(), random: rand.New(rand.NewPCG(seed, 0)), done: map[command.Type]int{}}
	s.run("", command.TypeGenesis, &command.Genesis{
		ClusterId: txtest.UUID(1), RootIdentity: "root", RootPassword: "$hash", KeyId: "k", KeySeed: make([]byte, 32), Schema: kv.SchemaVersion, Features: level,
	})
	s.run("root", command.TypeAddScope, &command.AddScope{Name: "s", Account: "root"})
	s.run("root", command.TypeAddScope, &command.AddScope{Name: "a", Account: "root"})
	for id := range byte(rses) {
		s.run("root", command.TypeAddRSE, &command.AddRSE{Name: rseName(uint32(id) + 1), Uuid: txtest.UUID(id + 1), Settings: &command.RSESettings{}})
		s.run("root", command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: rseName(uint32(id) + 1), Bytes: 1 << 40})
	}
	for i := range datasets {
		s.run("root", command.TypeAddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: datasetName(i), Type: uint32(command.TypeDataset)}}})
	}
	return s
}

func rseName(id uint32) string { return fmt.Sprint("R", id) }

// datasetName returns names that are prefixes of each other.
func datasetName(i int) string { return "set" + strings.Repeat("0", i) }

// run executes a command, and undoes it if it is refused.
func (s *story) run(issuer string, number command.Type, message proto.Message) {
	s.t.Helper()
	s.revision = max(s.revision, s.tx.Revision()) + 1
	tx := s.tx.Clone()
	c := registry.All[slices.IndexFunc(registry.All, func(c registry.Command) bool { return c.Number == number })]
	_, err := c.Run(tx, kv.Stamp{Revision: s.revision, Time: int64(s.revision), Issuer: issuer}, message)
	if err == nil {
		s.tx = tx
		s.done[number]++
	}
	require.True(s.t, err == nil || command.CodeOf(err) != command.CodeInternal, "%v", err)
}

// drawFiles returns few or many files, near or far apart, whose names are numbered, hashed or prefixes of each other.
func (s *story) drawFiles() (files []*command.NewFile) {
	count, step := []int{1, 3, 20, 70}[s.random.IntN(4)], 1+s.random.IntN(2)
	first, kind, scope := s.random.IntN(40), s.random.IntN(4), []string{"s", "s", "a"}[s.random.IntN(3)]
	for i := first; len(files) < count; i += step {
		hash := md5.Sum([]byte{byte(i)})
		name := []string{fmt.Sprint("f", i), fmt.Sprintf("%x", hash), fmt.Sprintf("d%d.%X.root", i/30, hash[:5]), "x" + strings.Repeat("a", i)}[kind]
		files = append(files, &command.NewFile{Scope: scope, Name: name, Bytes: uint64(i + 1), Adler32: "00000001"})
	}
	return files
}

// change makes one random change.
func (s *story) change() {
	id, dataset := 1+s.random.Uint32N(rses), datasetName(s.random.IntN(datasets))
	switch s.random.IntN(10) {
	case 0, 1, 2:
		s.run("root", command.TypeAddReplicas, &command.AddReplicas{Rse: rseName(id), Files: s.drawFiles()})
	case 3, 4:
		attach := &command.Attachment{Scope: "s", Name: dataset, Rse: rseName(id)}
		for _, f := range s.drawFiles() {
			attach.Children = append(attach.Children, &command.Child{File: f, HasBytes: true})
		}
		s.run("root", command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{attach}})
	case 5, 6:
		remove, odds := &command.DeleteReplicas{Rse: rseName(id)}, []int{1, 2, 30}[s.random.IntN(3)]
		for f, err := range query.AllFiles(s.tx) {
			require.NoError(s.t, err)
			if i, there := f.Replica(id); there && len(f.Replicas[i].Locks) == 0 && s.random.IntN(odds) == 0 {
				remove.Files = append(remove.Files, &command.ReplicaName{Scope: f.Scope, Name: f.Name})
			}
		}
		s.run("root", command.TypeDeleteReplicas, remove)
	case 7, 8:
		s.rules++
		s.run("root", command.TypeAddRules, &command.AddRules{
			Dids: []*command.DIDName{{Scope: "s", Name: dataset}}, Ids: txtest.UUID(s.rules), Options: &command.RuleOptions{RseExpression: rseName(id), Copies: 1},
		})
	default:
		s.run("root", command.TypeDeleteRule, &command.DeleteRule{Id: txtest.UUID(s.rules - byte(s.random.IntN(3)))})
		s.run("", command.TypeCarryOutRules, &command.CarryOutRules{Limit: 100})
	}
}

// withoutIndex hides that the indexes are complete, so that readers scan.
type withoutIndex struct{ kv.View }

func (v withoutIndex) Get(key []byte) ([]byte, bool, error) {
	if string(key) == string(kv.SystemKey(kv.SystemIndexes)) {
		return nil, false, nil
	}
	return v.View.Get(key)
}

// listTexts describes the rows for which keep is true.
func listTexts[T any](t *testing.T, rows iter.Seq2[T, error], keep func(T) bool, text func(T) string) (texts []string) {
	t.Helper()
	for row, err := range rows {
		require.NoError(t, err)
		if keep == nil || keep(row) {
			texts = append(texts, text(row))
		}
	}
	return texts
}

// compareReads compares the reads about some RSEs with full scans. Complete indexes must return no other rows.
func (s *story) compareReads() {
	t, scanned := s.t, withoutIndex{s.tx}
	require.NoError(t, invariants.Check(s.tx))
	complete, err := kv.Indexed(s.tx)
	require.NoError(t, err)
	ids := []uint32{1 + s.random.Uint32N(rses), 1, 3}[:1+s.random.IntN(3)]
	id := ids[0]

	isHeld := func(f did.Named) bool {
		return slices.ContainsFunc(f.Replicas, func(r did.Replica) bool { return slices.Contains(ids, r.RSE) })
	}
	require.Equal(t, listTexts(t, query.AllFiles(s.tx), isHeld, did.Named.String),
		listTexts(t, query.FilesAtRSEs(s.tx, ids), func(f did.Named) bool { return complete || isHeld(f) }, did.Named.String))

	isHere, lockText := func(l rule.DatasetLock) bool { return slices.Contains(l.RSEs, id) }, func(l rule.DatasetLock) string { return fmt.Sprint(l) }
	allLocks := kv.Records(s.tx, []byte{kv.TableDatasetLock}, []byte{kv.TableDatasetLock + 1}, rule.ParseDatasetLock)
	require.Equal(t, listTexts(t, allLocks, isHere, lockText),
		listTexts(t, rule.DatasetLocksAt(s.tx, id), func(l rule.DatasetLock) bool { return complete || isHere(l) }, lockText))

	datasetText := func(r *query.DatasetReplica) string {
		return fmt.Sprint(r.Name, r.Length, r.Bytes, r.AvailableLength, r.AvailableBytes, r.Created, r.Updated)
	}
	var want []string
	for i := range datasets {
		rows := query.DatasetReplicas(s.tx, "s", datasetName(i), false, 0)
		want = append(want, listTexts(t, rows, func(r *query.DatasetReplica) bool { return r.RSE.ID == id }, datasetText)...)
	}
	require.Equal(t, want, listTexts(t, query.DatasetsAtRSE(s.tx, rseName(id)), nil, datasetText))

	sums, err := query.Verifications(s.tx, rseName(id), did.FullName{})
	require.NoError(t, err)
	wantSums, err := query.Verifications(scanned, rseName(id), did.FullName{})
	require.NoError(t, err)
	require.Equal(t, wantSums, sums)
}

// Reads about an RSE return what a full scan finds: before an upgrade, while the indexes are built, and afterwards.
func TestReadsByRSEAgreeWithFullScans(t *testing.T) {
	testrun.Slow(t)
	done := map[command.Type]int{}
	for seed := range uint64(4) {
		s := newStory(t, seed, kv.Level10)
		for range 15 {
			s.change()
		}
		s.compareReads()
		require.Nil(t, s.percent())
		s.run("", command.TypeRaiseFeatures, &command.RaiseFeatures{Level: kv.Level11})
		require.Zero(t, *s.percent())
		for before := 0; s.percent() != nil; {
			before = max(before, *s.percent())
			s.change()
			s.run("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: []uint32{1, 30, 150}[s.random.IntN(3)]})
			s.compareReads()
			require.True(t, s.percent() != nil || before > 0, "the progress has been visible")
		}
		for range 25 {
			s.change()
			s.compareReads()
		}
		for number, count := range s.done {
			done[number] += count
		}
	}
	for _, number := range []command.Type{command.TypeAddReplicas, command.TypeAttachDIDs, command.TypeDeleteReplicas, command.TypeAddRules, command.TypeDeleteRule} {
		require.Greater(t, done[number], 5, "%s", number)
	}
}

func (s *story) percent() *int {
	percent, err := indexes.Percent(s.tx)
	require.NoError(s.t, err)
	return percent
}

func TestNewCatalogueHasCompleteIndexes(t *testing.T) {
	complete, err := kv.Indexed(newStory(t, 1, kv.Level11).tx)
	require.NoError(t, err)
	require.True(t, complete)
}
