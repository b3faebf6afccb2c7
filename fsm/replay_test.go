package fsm

import (
	"compress/gzip"
	"encoding/gob"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/command"
)

var logFolder = flag.String("logs", "../test/compat/testdata", "the folder with the logs that scripts/record-log has written")

// readLogs returns the recorded logs by the feature level of their release.
func readLogs(t *testing.T) map[uint64][]loggedEntry {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(*logFolder, "*", "log.gob.gz"))
	require.NoError(t, err)
	logs := map[uint64][]loggedEntry{}
	for _, name := range names {
		log := readLog(t, name)
		level := log[len(log)-1].Outcome.Level
		require.Empty(t, logs[level], "only the release that has introduced level %d defines it: remove the later log", level)
		logs[level] = log
	}
	return logs
}

func readLog(t *testing.T, name string) (log []loggedEntry) {
	t.Helper()
	f, err := os.Open(name)
	require.NoError(t, err)
	defer f.Close()
	z, err := gzip.NewReader(f)
	require.NoError(t, err)
	require.NoError(t, gob.NewDecoder(z).Decode(&log))
	return log
}

// Each command of a release's log has the result, the writes and the work that the release computed. If this test
// fails, put the change behind the newest feature level. Recording again does not help: it runs the release's code.
func TestReplayOfReleases(t *testing.T) {
	t.Parallel()
	logs := readLogs(t)
	for level := uint64(kv.Level9); level < kv.NewestFeatureLevel || logs[level] != nil; level++ {
		t.Run(fmt.Sprint("level", level), func(t *testing.T) {
			t.Parallel()
			require.NotEmpty(t, logs[level], "run scripts/record-log")
			checkLogIsComplete(t, logs[level], level)
			if level >= kv.Level13 {
				assert.GreaterOrEqual(t, countReplacements(t, logs[level]), 10, "too few replacements succeed: record with another -log-seed")
			}
			if level >= kv.Level14 {
				checkLogUsesLevel14(t, logs[level])
			}
			if level >= kv.Level15 {
				checkLogHasConfinedAccounts(t, logs[level])
			}
			if level >= kv.Level16 {
				checkLogUsesLevel16(t, logs[level])
			}
			if level >= kv.Level20 {
				checkLogUsesFields(t, logs[level], fieldsOfLevel20)
			}
			newApplyProbe(t).replay(t, logs[level])
		})
	}
}

// replay applies a log. It reports the first difference for each level and type of command, because later ones
// may be its consequences.
func (p *applyProbe) replay(t *testing.T, log []loggedEntry) {
	t.Helper()
	reported := map[string]bool{}
	for _, e := range log {
		_, now := p.apply(t, e.Data)
		if now.Code != command.CodeTooFewCopies && !reportsTooFewCopies(t, e.Data) { // level 11 knows no keep_copies
			require.LessOrEqual(t, p.spent.objects, p.spent.work+p.spent.extra, "entry %d: level 12 must accept what level 11 accepts", p.index)
		}
		if now == e.Outcome {
			continue
		}
		c := onlyCommand(t, e.Data)
		if what := fmt.Sprintf("%s differs at level %d", c.Type, e.Outcome.Level); !reported[what] {
			reported[what] = true
			message := p.m.handlers[c.Type].newMessage()
			require.NoError(t, unmarshalPayload(c.Payload, message))
			t.Errorf("%s: entry %d, issuer %q, %.300v\nrecorded: %+v\nnow:      %+v", what, p.index, c.Issuer, message, e.Outcome, now)
		}
	}
}

// reportsTooFewCopies reports whether an entry is a deletion that succeeds although keep_copies refuses its items.
func reportsTooFewCopies(t *testing.T, data []byte) bool {
	t.Helper()
	c := onlyCommand(t, data)
	if c.Type != command.TypeDeleteReplicas {
		return false
	}
	var deletion command.DeleteReplicas
	require.NoError(t, unmarshalPayload(c.Payload, &deletion))
	return deletion.Report && deletion.KeepCopies > 0
}

// checkLogIsComplete checks that every type of command succeeds at a level, and that all kinds of account succeed
// and are refused.
func checkLogIsComplete(t *testing.T, log []loggedEntry, level uint64) {
	t.Helper()
	done, refused, throttled := map[string]bool{}, map[string]bool{}, false
	for _, e := range log {
		switch c := onlyCommand(t, e.Data); {
		case e.Outcome.Level != level && c.Type != command.TypeGenesis:
		case e.Outcome.Code == command.CodeOK:
			done[c.Type.String()], done[c.Issuer] = true, true
		case e.Outcome.Code == command.CodeOverloaded:
			throttled = true
		default:
			refused[c.Issuer] = true
		}
	}
	for _, number := range command.Types() {
		assert.True(t, done[number.String()] || number.Features() > level, "no %s succeeds: add a story to testdata/workload.txt", number)
	}
	for _, issuer := range []string{"ann", "site", "root"} {
		assert.True(t, done[issuer] && refused[issuer], "the log lacks successes or refusals of %s", issuer)
	}
	assert.Equal(t, level == kv.Level10 || level == kv.Level11, throttled, "apply throttles")
}

// countReplacements counts the successful registrations that replace a file with a SHA-256.
func countReplacements(t *testing.T, log []loggedEntry) (n int) {
	t.Helper()
	for _, e := range log {
		if c := onlyCommand(t, e.Data); c.Type == command.TypeAddReplicas && e.Outcome.Code == command.CodeOK {
			var add command.AddReplicas
			require.NoError(t, unmarshalPayload(c.Payload, &add))
			if first := add.Files[0]; first.Replace && first.Sha256 != "" {
				n++
			}
		}
	}
	return n
}

// fieldsOfLevel14 are the fields that commands got at level 14.
var fieldsOfLevel14 = strings.Fields(`
	LeaseDeletions.keeps_last_copies LeaseTrash.keeps_last_copies LeaseTrash.retry AddReplicas.report_versions
	AddReplicasReporting.report_versions UpdateReplicaStates.report_versions ReplicaChange.bytes ReplicaChange.pfn
	ReplicaChange.tombstone ReplicaName.bytes ReplicaName.adler32 ReplicaName.md5 ReplicaName.sha256 ReplicaName.pfn
	DeleteReplicas.keep_copies`)

// checkLogUsesLevel14 checks that each command which got fields at level 14 succeeds with one of them.
func checkLogUsesLevel14(t *testing.T, log []loggedEntry) {
	t.Helper()
	handlers, used := newApplyProbe(t).m.handlers, map[command.Type]bool{}
	fields := newShapes(func(field protoreflect.FullName) uint64 {
		if slices.Contains(fieldsOfLevel14, strings.TrimPrefix(string(field), "dapple.command.")) {
			return kv.Level14
		}
		return 0
	})
	for _, e := range log {
		c := onlyCommand(t, e.Data)
		message := handlers[c.Type].newMessage()
		if e.Outcome.Code == command.CodeOK && fields.shapeOf(message.ProtoReflect().Descriptor()).neededLevel(c.Payload, 0) == kv.Level14 {
			used[c.Type] = true
		}
	}
	for _, wanted := range []command.Type{
		command.TypeLeaseDeletions, command.TypeLeaseTrash, command.TypeAddReplicasReporting, command.TypeUpdateReplicaStates, command.TypeDeleteReplicas,
	} {
		assert.True(t, used[wanted], "no %s uses level 14", wanted)
	}
}

// checkLogHasConfinedAccounts checks that confined accounts, which level 15 has introduced, succeed and are refused.
func checkLogHasConfinedAccounts(t *testing.T, log []loggedEntry) {
	t.Helper()
	confined, done, refused := map[string]bool{}, map[command.Type]bool{}, 0
	for _, e := range log {
		switch c, ok := onlyCommand(t, e.Data), e.Outcome.Code == command.CodeOK; {
		case c.Type == command.TypeAddAccount && ok:
			var add command.AddAccount
			require.NoError(t, unmarshalPayload(c.Payload, &add))
			confined[add.Name] = add.Type == "CONFINED"
		case confined[c.Issuer] && ok:
			done[c.Type] = true
		case confined[c.Issuer]:
			refused++
		}
	}
	for _, wanted := range []command.Type{command.TypeAddReplicas, command.TypeAddDIDs, command.TypeSetMetadata, command.TypeAddRules} {
		assert.True(t, done[wanted], "no %s of a confined account succeeds", wanted)
	}
	assert.GreaterOrEqual(t, refused, 10)
}

// checkLogUsesLevel16 checks that a registration sets metadata, and that an RSE gets a long list of applications.
// checkLogIsComplete covers the API keys.
func checkLogUsesLevel16(t *testing.T, log []loggedEntry) {
	t.Helper()
	var setsMetadata, listsMany bool
	for _, e := range log {
		switch c := onlyCommand(t, e.Data); {
		case e.Outcome.Code != command.CodeOK:
		case c.Type == command.TypeAddReplicas:
			var add command.AddReplicas
			require.NoError(t, unmarshalPayload(c.Payload, &add))
			setsMetadata = setsMetadata || len(add.Files[0].SetMeta) > 0
		case c.Type == command.TypeSetRSEAttribute:
			var set command.SetRSEAttribute
			require.NoError(t, unmarshalPayload(c.Payload, &set))
			listsMany = listsMany || len(set.Value) > names.MaxText
		}
	}
	assert.True(t, setsMetadata, "no registration with set_meta succeeds")
	assert.True(t, listsMany, "no RSE gets a long list of applications")
}

// fieldsOfLevel20 are the fields that commands got at level 20.
var fieldsOfLevel20 = strings.Fields(`
	DIDMetadata.set_record NewCollection.meta_record NewFile.meta_record NewFile.set_meta_record DeleteReplicas.deliberate
	DeleteReplicas.gone JobReport.confirmed SetMetadata.deliberate SetTombstones.deliberate TrashReport.awaits`)

// checkLogUsesFields checks that each field is set in a command that succeeds at the log's last level.
func checkLogUsesFields(t *testing.T, log []loggedEntry, fields []string) {
	t.Helper()
	handlers, level := newApplyProbe(t).m.handlers, log[len(log)-1].Outcome.Level

	for _, name := range fields {
		shapes := newShapes(func(field protoreflect.FullName) uint64 {
			if string(field) == "dapple.command."+name {
				return level
			}
			return 0
		})
		isUsed := slices.ContainsFunc(log, func(e loggedEntry) bool {
			if e.Outcome.Code != command.CodeOK || e.Outcome.Level != level {
				return false
			}
			c := onlyCommand(t, e.Data)
			message := handlers[c.Type].newMessage()
			return shapes.shapeOf(message.ProtoReflect().Descriptor()).neededLevel(c.Payload, 0) == level
		})
		assert.True(t, isUsed, "no command with %s succeeds: add a story to testdata/workload.txt", name)
	}
}
