package fsm

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2/vfs"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/rseattr"
	"github.com/dapple-catalogue/dapple/command"
)

// twin is a machine that can be restarted.
type twin struct {
	*worstStore
	fs vfs.FS
}

// metadataHistory gives the same random commands to two machines, of which only one indexes the keys that files have.
type metadataHistory struct {
	t *testing.T
	*rand.Rand
	indexed, plain twin
	// trashed has the ids of trash entries, which may be gone.
	trashed []uint64
	// happened counts the events that a test must not miss.
	happened map[string]int
}

const historyNames = 40

// historyValues are stored under the keys k and other. Some are equal, some have the same digest, and one is too long for an entry.
var historyValues = []string{`5`, `5.0`, `"5"`, `"x"`, `"\u0078"`, `true`, `[5]`, `"` + strings.Repeat("long", 20) + `"`}

func newMetadataHistory(t *testing.T, seed uint64, happened map[string]int) *metadataHistory {
	h := &metadataHistory{t: t, Rand: rand.New(rand.NewPCG(seed, 20)), happened: happened}
	for _, node := range []*twin{&h.indexed, &h.plain} {
		node.fs = vfs.NewMem()
		node.worstStore = fillWorstStoreAt(t, mustOpen(t, testConfig(node.fs)), kv.Level19)
	}

	h.must(command.TypeAddAccount, &command.AddAccount{Name: "alice", Type: "USER"})
	h.must(command.TypeAddScope, &command.AddScope{Name: "a", Account: "alice"})
	h.must(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "TWO", Key: rseattr.InPlace, Value: "true"})
	h.must(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: catalogue.SettingLostGrace, Value: "0s"}})
	h.must(command.TypeAddProtocol, davsProtocol("ONE"))
	h.indexKeys("k")
	return h
}

func davsProtocol(element string) *command.AddProtocol {
	one := new(int32(1))
	return &command.AddProtocol{Rse: element, Protocol: &command.ProtocolSettings{
		Scheme: new("davs"), Hostname: new("one.example"), Port: new(int32(443)), Prefix: new("/x"), Impl: new("rucio.rse.protocols.gfal.Default"),
		Wan: &command.ProtocolPriorities{Read: one, Write: one, Delete: one},
	}}
}

// as applies a command to both machines.
func (h *metadataHistory) as(issuer string, number command.Type, c proto.Message) command.Result {
	h.t.Helper()
	want, got := h.plain.as(issuer, number, c), h.indexed.as(issuer, number, c)
	require.Equal(h.t, want, got, number)
	return got
}

// try reports whether a command of root has succeeded.
func (h *metadataHistory) try(number command.Type, c proto.Message) bool {
	h.t.Helper()
	return h.as("root", number, c).Code == command.CodeOK
}

// must runs a command of root that has to succeed, and returns its answer.
func (h *metadataHistory) must(number command.Type, c proto.Message) []byte {
	h.t.Helper()
	result := h.as("root", number, c)
	require.Equal(h.t, command.CodeOK, result.Code, "%s: %s", number, result.Message)
	return result.Payload
}

// indexKeys changes the setting. The plain machine gets keys that no file has, so that the revisions stay equal.
func (h *metadataHistory) indexKeys(keys ...string) {
	setting := func(prefix string) *command.SetSetting {
		var listed []string
		for _, key := range keys {
			listed = append(listed, prefix+key)
		}
		return &command.SetSetting{Setting: &command.Setting{Name: metaindex.Setting, Value: strings.Join(listed, ",")}}
	}
	h.indexed.do(command.TypeSetSetting, setting(""))
	h.plain.do(command.TypeSetSetting, setting("unused_"))
}

func (h *metadataHistory) pick[T any](from ...T) T { return from[h.IntN(len(from))] }

func (h *metadataHistory) name() string { return historyName(h.IntN(historyNames)) }

func historyName(n int) string { return fmt.Sprintf("%sf%02d", [...]string{"", "d/", "e/"}[n%3], n) }

func (h *metadataHistory) meta() map[string]string {
	meta := map[string]string{}
	for _, key := range []string{"k", "other"} {
		if h.IntN(8) > 0 {
			meta[key] = h.pick(historyValues...)
		}
	}
	return meta
}

// content describes a file with a new size and checksum.
func (h *metadataHistory) content(scope, name string) *command.NewFile {
	return &command.NewFile{Scope: scope, Name: name, Bytes: h.Uint64N(30) << h.pick(0, 0, 33), Md5: fmt.Sprintf("%032x", h.Uint64())}
}

// record returns the record of a DID, or nil.
func (h *metadataHistory) record(scope, name string) *did.DID {
	_, d, err := did.Find(h.plain.m.overlay, scope, name)
	if command.CodeOf(err) == command.CodeDIDNotFound {
		return nil
	}
	require.NoError(h.t, err)
	return d
}

func (h *metadataHistory) count(event string, hasHappened bool) {
	level, err := kv.FeatureLevel(h.plain.m.overlay)
	require.NoError(h.t, err)
	if hasHappened && level >= kv.Level20 {
		h.happened[event]++
	}
}

// change takes one random step.
func (h *metadataHistory) change() {
	h.pick(
		h.register, h.register, h.register, h.editMetadata, h.editMetadata, h.remove, h.replace, h.withdrawAndRegister,
		h.trashAndRestore, h.restoreOtherContent, h.loseArchive, h.expire, h.continueRemovals,
		h.changeKeys, h.backfill, h.backfill, h.backfill, h.backfill, h.reopen,
	)(h.pick("s", "a"))
}

// register adds a few files, or so many that their entries are queued.
func (h *metadataHistory) register(scope string) {
	add := &command.AddReplicas{Rse: "ONE"}
	for _, n := range h.Perm(historyNames)[:h.pick(3, historyNames)] {
		if name := historyName(n); h.record(scope, name) == nil {
			file := h.content(scope, name)
			file.Meta = h.meta()
			add.Files = append(add.Files, file)
		}
	}
	h.try(command.TypeAddReplicas, add)
}

func (h *metadataHistory) setMetadata(scope, name string, values map[string]string) bool {
	return h.try(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: scope, Name: name, Set: values}}})
}

func (h *metadataHistory) editMetadata(scope string) {
	h.setMetadata(scope, h.name(), h.meta())
	h.try(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: scope, Name: h.name(), Delete: []string{"k"}}}})
}

func (h *metadataHistory) deleteReplica(element, scope, name string) bool {
	return h.try(command.TypeDeleteReplicas, &command.DeleteReplicas{Rse: element, Files: []*command.ReplicaName{{Scope: scope, Name: name}}})
}

func (h *metadataHistory) remove(scope string) {
	for range h.pick(2, 2, 2*historyNames) {
		h.deleteReplica(h.pick("ONE", "ONE", "TWO"), scope, h.name())
	}
}

// replace gives a file new content, and sometimes new metadata in the same command.
func (h *metadataHistory) replace(scope string) {
	file := h.content(scope, h.name())
	d := h.record(scope, file.Name)
	if d == nil || len(d.Replicas) == 0 {
		return
	}

	file.Replace, file.IfVersion = true, d.Replicas[0].Revision
	if h.IntN(2) == 0 {
		file.SetMeta = h.meta()
	}
	h.count("replacement", h.try(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{file}}))
}

// copyToFolder registers a file's present content at the catalogued folder.
func (h *metadataHistory) copyToFolder(scope, name string) bool {
	d := h.record(scope, name)
	if d == nil {
		return false
	}
	file := &command.NewFile{Scope: scope, Name: name, Bytes: d.Bytes, Md5: d.MD5}
	return h.try(command.TypeAddReplicas, &command.AddReplicas{Rse: "TWO", Files: []*command.NewFile{file}})
}

func (h *metadataHistory) withdraw(scope, name string) bool {
	return h.setMetadata(scope, name, map[string]string{"availability": `"` + did.Withdrawn + `"`})
}

// editInFolder withdraws a file whose only replica is in the catalogued folder, and registers new content there.
func (h *metadataHistory) editInFolder(scope, name string) bool {
	return h.withdraw(scope, name) && h.try(command.TypeAddReplicas, &command.AddReplicas{Rse: "TWO", Files: []*command.NewFile{h.content(scope, name)}})
}

func (h *metadataHistory) withdrawAndRegister(scope string) {
	name := h.name()
	h.count("new content after a withdrawal", h.copyToFolder(scope, name) && h.deleteReplica("ONE", scope, name) && h.editInFolder(scope, name))
}

// finishTrashJobs reports the jobs in an answer as done, and returns their entries.
func (h *metadataHistory) finishTrashJobs(answer []byte) []uint64 {
	var jobs command.TrashJobs
	require.NoError(h.t, proto.Unmarshal(answer, &jobs))

	report := &command.ReportTrash{}
	for _, id := range jobs.Ids {
		report.Reports = append(report.Reports, &command.TrashReport{Entry: id, Lease: jobs.Lease, Outcome: uint32(command.JobDone)})
	}
	h.must(command.TypeReportTrash, report)
	return jobs.Ids
}

// moverTime is the log time of the last entry.
func (h *metadataHistory) moverTime() int64 { return int64(h.plain.index) * 1000 }

// trash does what a mover does with an unwanted replica at ONE, and reports whether there was one.
func (h *metadataHistory) trash(scope, name string) bool {
	if !h.try(command.TypeSetTombstones, &command.SetTombstones{Replicas: []*command.ReplicaAt{{Scope: scope, Name: name, Rse: "ONE"}}}) {
		return false
	}

	var leased command.Leased
	lease := &command.LeaseDeletions{RseExpression: "ONE", Limit: 10, Seconds: 60, KeepsLastCopies: true}
	require.NoError(h.t, proto.Unmarshal(h.must(command.TypeLeaseDeletions, lease), &leased))
	for _, job := range leased.Jobs {
		add := &command.AddTrash{Job: job, Bytes: h.record(job.Scope, job.Name).Bytes, MoverTime: h.moverTime(), Seconds: 60}
		h.trashed = append(h.trashed, h.finishTrashJobs(h.must(command.TypeAddTrash, add))...)
		h.must(command.TypeReportDeletions, &command.ReportDeletions{Reports: []*command.JobReport{{Job: job, Outcome: uint32(command.JobDone)}}})
	}
	return len(leased.Jobs) > 0
}

func (h *metadataHistory) restore(id uint64) bool {
	if !h.try(command.TypeRestoreTrash, &command.RestoreTrash{Ids: []uint64{id}}) {
		return false
	}
	lease := &command.LeaseTrash{Limit: 100, Seconds: 60, MoverTime: h.moverTime(), KeepsLastCopies: true}
	return len(h.finishTrashJobs(h.must(command.TypeLeaseTrash, lease))) > 0
}

func (h *metadataHistory) trashAndRestore(scope string) {
	if h.trash(scope, h.name()) {
		h.count("restore", h.restore(h.pick(h.trashed[max(0, len(h.trashed)-2):]...)))
	}
}

// restoreOtherContent brings the former content of a file back from the trash.
func (h *metadataHistory) restoreOtherContent(scope string) {
	name := h.name()
	isEdited := h.copyToFolder(scope, name) && h.trash(scope, name) && h.editInFolder(scope, name)
	if !isEdited || !h.withdraw(scope, name) {
		return
	}

	edited := h.record(scope, name).Bytes
	h.count("restore of another size", h.restore(h.trashed[len(h.trashed)-1]) && h.record(scope, name).Bytes != edited)
}

// loseArchive ends a lost archive whose members exist only there. The steps of removals then remove these files one by one.
func (h *metadataHistory) loseArchive(scope string) {
	archive := h.content(scope, fmt.Sprint(h.plain.index, ".zip"))
	archive.Meta = h.meta()
	h.must(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{archive}})
	for i := range 3 {
		member := h.content(scope, fmt.Sprint(archive.Name, i))
		require.True(h.t, h.attach(archive.Name, member))
		h.setMetadata(scope, member.Name, h.meta())
	}

	h.must(command.TypeDeclareBad, &command.DeclareBad{Replicas: []*command.ReplicaAt{{Scope: scope, Name: archive.Name, Rse: "ONE"}}})
	h.as("", command.TypeLoseFiles, &command.LoseFiles{Limit: 10})
	h.deleteReplica("ONE", scope, archive.Name)
	h.setMetadata(scope, archive.Name, map[string]string{"lifetime": "-1"})
	h.continueRemovals(scope)
}

func (h *metadataHistory) attach(parent string, file *command.NewFile) bool {
	children := []*command.Child{{File: file, HasBytes: file.Bytes > 0 || file.Md5 != ""}}
	return h.try(command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{{Scope: file.Scope, Name: parent, Children: children}}})
}

// expire ends the lifetime of a file, which then leaves its datasets in steps, and loses its metadata. The datasets have
// indexed values too.
func (h *metadataHistory) expire(scope string) {
	name := h.name()
	for _, dataset := range []string{"set1", "set2", "set3"} {
		collection := &command.NewCollection{Scope: scope, Name: dataset, Type: uint32(command.TypeDataset), Meta: h.meta()}
		h.try(command.TypeAddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{collection}})
		h.attach(dataset, &command.NewFile{Scope: scope, Name: name})
	}

	h.setMetadata(scope, name, map[string]string{"lifetime": "-1"})
	h.continueRemovals(scope)
}

func (h *metadataHistory) continueRemovals(string) {
	h.as("", command.TypeExpireDIDs, &command.ExpireDIDs{Limit: h.pick[uint32](1, 2, 4, 50)})

	_, err := kv.List(h.plain.m.overlay, []byte{kv.TableFileStep}, func(_, value []byte) (bool, error) {
		step, err := catalogue.ParseFileStep(value)
		h.count("unfinished removal", step.Gone)
		h.count("unfinished expiry", !step.Gone)
		return true, err
	})
	require.NoError(h.t, err)
}

func (h *metadataHistory) changeKeys(string) {
	h.indexKeys(h.pick([]string{"other"}, nil)...)
	h.backfill("")
	_, isClearing, err := h.indexed.m.overlay.Get(kv.SystemKey("unindexed/k"))
	require.NoError(h.t, err)
	h.count("key that is being cleared", isClearing)

	if h.IntN(4) > 0 {
		h.indexKeys(h.pick([]string{"k"}, []string{"other", "k"})...)
	}
}

func (h *metadataHistory) backfill(string) {
	h.as("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: h.pick[uint32](3, 30, 100, 2000)})
}

// finishBackfill proposes what the leader would, and returns the number of its commands.
func (h *metadataHistory) finishBackfill(limit uint32) (steps int) {
	for ; ; steps++ {
		work, err := catalogue.LifetimesDue(h.indexed.m.overlay, 0)
		require.NoError(h.t, err)
		head, end, err := catalogue.IndexQueue(h.indexed.m.overlay)
		require.NoError(h.t, err)
		if !work.Index && head == end {
			return steps
		}
		h.as("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: limit})
	}
}

// reopen restarts the indexed machine, or replaces it by one that installs its snapshot.
func (h *metadataHistory) reopen(string) {
	node := &h.indexed
	takeSnapshot(h.t, node.m)
	meta, snapshot := stream(h.t, node.m)
	require.NoError(h.t, node.m.Close())

	if h.IntN(2) == 0 {
		node.m = mustOpen(h.t, testConfig(node.fs))
		h.count("restart", true)
		return
	}

	node.fs = vfs.NewMem()
	node.m = mustOpen(h.t, testConfig(node.fs))
	require.NoError(h.t, install(node.m, meta, snapshot))
	h.count("snapshot", true)
}
