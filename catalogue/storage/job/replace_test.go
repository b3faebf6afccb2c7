package job_test

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/storage/trash"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

const newMD5, thirdMD5 = "00000000000000000000000000000002", "00000000000000000000000000000003"

// newCopiedStore is newApplicationStore with f in the dataset s:set, whose rule has made a second copy at THERE.
func newCopiedStore(t *testing.T) *store {
	s := newApplicationStore(t)
	s.keepDataset(&command.RuleOptions{RseExpression: "HERE|THERE", Copies: 2})
	s.attach("f")
	s.finishCopies()
	return s
}

// newContent returns an item that replaces f at HERE.
func (s *store) newContent(bytes uint64, md5 string) *command.NewFile {
	return &command.NewFile{Scope: "s", Name: "f", Bytes: bytes, Md5: md5, Replace: true, IfVersion: s.replica("f", "HERE").Revision}
}

// register returns the code and the text of a registration's refusal, which must have written nothing.
func (s *store) register(element string, f *command.NewFile) (command.Code, string) {
	s.t.Helper()
	tx := s.tx
	writes := tx.Writes
	_, err := try(s, rule.Registrar().Add, &command.AddReplicas{Rse: element, Files: []*command.NewFile{f}})
	if err == nil {
		return command.CodeOK, ""
	}
	require.Equal(s.t, writes, tx.Writes)
	return command.CodeOf(err), err.Error()
}

func (s *store) mustRegister(element string, f *command.NewFile) {
	s.t.Helper()
	code, text := s.register(element, f)
	require.Equal(s.t, command.CodeOK, code, text)
}

func (s *store) allEntries() []*trash.Entry {
	entries, err := kv.Collect(trash.All(s.tx))
	require.NoError(s.t, err)
	return entries
}

func TestReplacedFileKeepsItsDatasetAndRule(t *testing.T) {
	s := newCopiedStore(t)
	item := s.newContent(25, newMD5)
	s.mustRegister("HERE", item)

	require.Equal(t, newMD5, s.file("f").MD5)
	require.EqualValues(t, 25, s.file("set").Size)
	r := s.rule(1)
	require.Equal(t, command.RuleReplicating, r.State)
	require.Equal(t, []rule.Held{{RSE: 1, Files: 1, Bytes: 25}, {RSE: 2, Files: 1, Bytes: 25}}, r.Held)
	require.True(t, s.replica("f", "HERE").Original)
	require.Equal(t, command.StateCopying, s.replica("f", "THERE").State)
	entries := s.allEntries()
	require.Len(t, entries, 1)
	require.True(t, entries[0].IsOutdatedAtPath())
	require.Equal(t, []any{uint64(10), oldMD5}, []any{entries[0].Bytes, entries[0].MD5})

	version := s.replica("f", "HERE").Revision
	s.mustRegister("HERE", item)
	require.Greater(t, s.replica("f", "HERE").Revision, version, "a retry only advances the version")
	require.Equal(t, r, s.rule(1))

	s.mustRegister("HERE", s.newContent(30, thirdMD5))
	require.Equal(t, entries, s.allEntries(), "the second content never arrived at THERE")
	s.finishCopies()
	require.Equal(t, command.RuleOK, s.rule(1).State)
}

// Two writers have read one version. The first stores new content, and the second then stores the present content again.
func TestSecondWriterLearnsOfAnOverwriteWithEqualContent(t *testing.T) {
	s := newCopiedStore(t)
	first, second := s.newContent(25, newMD5), s.newContent(10, oldMD5)
	other := s.replica("f", "THERE")
	s.mustRegister("HERE", second)
	code, _ := s.register("HERE", first)
	require.Equal(t, command.CodeVersionMismatch, code)
	require.Equal(t, other, s.replica("f", "THERE"))
}

func TestStrangerAdvancesNoVersion(t *testing.T) {
	s := newCopiedStore(t)
	item := s.newContent(10, oldMD5)
	s.as("root", func() {
		done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: "permission/add_replicas", Value: "anyone"}})
	})
	s.as("joe", func() { s.mustRegister("HERE", item) })
	require.Equal(t, item.IfVersion, s.replica("f", "HERE").Revision)
}

func TestReplacementRevivesNoDeletedReplica(t *testing.T) {
	s := newApplicationStore(t)
	s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5})
	items := []*command.NewFile{s.newContent(10, oldMD5), s.newContent(25, newMD5)}
	for _, element := range []string{"HERE", "THERE"} { // first the replica is gone, and then the file
		done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: element, Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
		for _, item := range items {
			code, _ := s.register("HERE", item)
			require.Equal(t, command.CodeVersionMismatch, code)
		}
	}
	items[1].IfVersion = 0
	s.mustRegister("HERE", items[1])
}

func TestTwoReplacementsInOneEntry(t *testing.T) {
	s := newCopiedStore(t)
	s.inOneEntry(func() {
		s.mustRegister("HERE", s.newContent(25, newMD5))
		s.mustRegister("HERE", s.newContent(30, thirdMD5))
	})
	require.Equal(t, []rule.Held{{RSE: 1, Files: 1, Bytes: 30}, {RSE: 2, Files: 1, Bytes: 30}}, s.rule(1).Held)
	require.True(t, s.replica("f", "HERE").Original)
	s.finishCopies()
	require.Equal(t, command.RuleOK, s.rule(1).State)
}

// All contents have one size and one log time, and the outdated one has no kind of checksum in common with the last.
func TestOutdatedCopyIsNotRestoredAsAnotherContentOfItsEntry(t *testing.T) {
	sha := func(digit string) string { return strings.Repeat(digit, 64) }
	replace := func(s *store, f *command.NewFile) {
		f.Scope, f.Name, f.Bytes, f.Replace, f.IfVersion = "s", "g", 10, true, s.replica("g", "HERE").Revision
		s.mustRegister("HERE", f)
	}
	for _, again := range []bool{false, true} {
		s := newApplicationStore(t)
		s.inOneEntry(func() {
			s.mustRegister("HERE", &command.NewFile{Scope: "s", Name: "g", Bytes: 10, Md5: oldMD5})
			if !again {
				replace(s, &command.NewFile{Md5: newMD5})
			}
			s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "g", Bytes: 10, Md5: s.file("g").MD5})
			replace(s, &command.NewFile{Md5: thirdMD5, Sha256: sha("a")})
			replace(s, &command.NewFile{Sha256: sha("b")})
			if again {
				done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "HERE", Files: []*command.ReplicaName{{Scope: "s", Name: "g"}}})
				s.mustRegister("HERE", &command.NewFile{Scope: "s", Name: "g", Bytes: 10, Sha256: sha("b")})
			}
		})
		_, err := try(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{s.allEntries()[0].ID}})
		require.ErrorContains(t, err, "not restored")
	}
}

func TestRuleOnTheFileItselfLocksNewContent(t *testing.T) {
	s := newApplicationStore(t)
	s.keep("f", &command.RuleOptions{RseExpression: "THERE"})
	s.finishCopies()
	s.mustRegister("HERE", s.newContent(25, newMD5))
	require.Equal(t, command.RuleReplicating, s.rule(1).State)
	require.Len(t, s.replica("f", "THERE").Locks, 1)
}

func TestReplacementIsRefused(t *testing.T) {
	asRoot := func(do func(*store)) func(*store, *command.NewFile) {
		return func(s *store, _ *command.NewFile) { s.as("root", func() { do(s) }) }
	}
	attribute := func(key, value string) func(*store, *command.NewFile) {
		return asRoot(func(s *store) {
			done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "THERE", Key: key, Value: value})
		})
	}
	for fact, c := range map[string]struct {
		code    command.Code
		prepare func(*store, *command.NewFile)
	}{
		"have other versions": {command.CodeVersionMismatch, func(_ *store, f *command.NewFile) { f.IfVersion-- }},
		"has no if_version":   {command.CodeInvalidValue, func(_ *store, f *command.NewFile) { f.IfVersion = 0 }},
		"no checksum of a kind that the file has (md5)": {command.CodeInvalidValue, func(_ *store, f *command.NewFile) {
			f.Md5, f.Adler32 = "", "00000001"
		}},
		"the state AVAILABLE":    {command.CodeInvalidValue, func(_ *store, f *command.NewFile) { f.State = uint32(command.StateCopying) }},
		"would be exceeded":      {command.CodeInsufficientAccountLimit, func(_ *store, f *command.NewFile) { f.Bytes = 1001 }},
		"is a catalogued folder": {command.CodeNotReplaceable, attribute("in_place", "true")},
		"has no trash":           {command.CodeNotReplaceable, attribute("trash_days", "0")},
		"can not delete":         {command.CodeAccessDenied, attribute(account.AttributeApplicationAccounts, "joe")},
		"of another account keeps it": {command.CodeAccessDenied, func(s *store, _ *command.NewFile) {
			s.as("joe", func() { s.keep("f", &command.RuleOptions{RseExpression: "THERE"}) })
		}},
		"the locked rule": {command.CodeNotReplaceable, func(s *store, _ *command.NewFile) {
			s.issuer = "root"
			s.keep("f", &command.RuleOptions{RseExpression: "THERE", Locked: true})
		}},
		"s:set is closed": {command.CodeNotReplaceable, func(s *store, _ *command.NewFile) {
			done(s, catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "set"})
		}},
		"a mover holds a lease": {command.CodeReplicaLocked, func(s *store, f *command.NewFile) {
			s.mustRegister("HERE", s.newContent(11, thirdMD5))
			s.as("root", func() { require.Len(s.t, s.lease(1), 1) })
			f.IfVersion = s.replica("f", "HERE").Revision
		}},
		"owns neither the file nor its scope": {command.CodeAccessDenied, func(s *store, _ *command.NewFile) {
			for _, action := range []string{"add_replicas", "delete_replicas"} {
				s.as("root", func() {
					done(s, catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: "permission/" + action, Value: "anyone"}})
				})
			}
			s.issuer = "joe"
		}},
	} {
		t.Run(fact, func(t *testing.T) {
			s := newCopiedStore(t)
			item := s.newContent(25, newMD5)
			c.prepare(s, item)
			code, text := s.register("HERE", item)
			require.Contains(t, text, fact)
			require.Equal(t, c.code, code)
		})
	}
}

func TestWhoMayReplace(t *testing.T) {
	s := newCopiedStore(t)
	var strangers []byte
	s.as("joe", func() { strangers = s.keep("f", &command.RuleOptions{RseExpression: "THERE"}) })
	s.as("root", func() { s.mustRegister("HERE", s.newContent(25, newMD5)) })
	s.finishCopies()
	require.Equal(t, command.RuleOK, s.rule(2).State)
	require.True(t, s.replica("f", "HERE").Original, "the administrator has not taken the original from the application")
	s.endNow(strangers)
	s.mustRegister("HERE", s.newContent(990, thirdMD5)) // the stranger is gone, and the old size frees its quota
}

func TestStrangersPathGetsNoTrashEntry(t *testing.T) {
	s := newApplicationStore(t)
	s.as("root", func() {
		done(s, rse.Add, &command.AddRSE{Name: "X_SCRATCHDISK", Uuid: txtest.UUID(9)})
		done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: "X_SCRATCHDISK", Key: "lfn2pfn_algorithm", Value: "{name}"})
	})
	s.as("joe", func() { s.mustRegister("X_SCRATCHDISK", &command.NewFile{Scope: "s", Name: "f", Bytes: 10}) })
	s.mustRegister("HERE", s.newContent(10, newMD5))
	require.Nil(t, s.replica("f", "X_SCRATCHDISK"))
	require.Empty(t, s.allEntries(), "the file at that path may be anybody's")
}

func TestReportRefusesOnlyTheItem(t *testing.T) {
	s := newCopiedStore(t)
	stale := s.newContent(25, newMD5)
	stale.IfVersion--
	var report command.AddReport
	require.NoError(t, proto.Unmarshal(done(s, rule.Registrar().AddReporting, &command.AddReplicasReporting{
		Rse: "HERE", Files: []*command.NewFile{stale, {Scope: "s", Name: "g", Bytes: 1, Replace: true}},
	}), &report))
	require.Len(t, report.Refused, 1)
	require.EqualValues(t, command.CodeVersionMismatch, report.Refused[0].Code)
	require.Equal(t, oldMD5, s.file("f").MD5)
	require.NotNil(t, s.replica("g", "HERE"))
	require.Empty(t, s.allEntries())
}

// The two contents have one size, and no kind of checksum in common.
func TestOldContentNeverPassesForTheNew(t *testing.T) {
	oldSHA, newSHA := strings.Repeat("a", 64), strings.Repeat("b", 64)
	s := newCopiedStore(t)
	s.mustRegister("HERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5, Sha256: oldSHA})
	item := s.newContent(10, "")
	item.Sha256 = newSHA
	s.mustRegister("HERE", item)
	require.Empty(t, s.file("f").MD5)

	for _, element := range []string{"HERE", "THERE"} {
		code, _ := s.register(element, &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5})
		require.Equal(t, command.CodeFileMismatch, code)
	}
	available := func(md5, sha256 string) error {
		_, err := try(s, catalogue.UpdateReplicaStates, &command.UpdateReplicaStates{Rse: "THERE", Files: []*command.ReplicaChange{
			{Scope: "s", Name: "f", State: uint32(command.StateAvailable), Md5: md5, Sha256: sha256},
		}})
		return err
	}
	for _, sums := range [][2]string{{"", ""}, {oldMD5, ""}, {"", oldSHA}} {
		require.Equal(t, command.CodeFileMismatch, command.CodeOf(available(sums[0], sums[1])), sums)
	}
	_, err := try(s, job.RestoreTrash, &command.RestoreTrash{Ids: []uint64{s.allEntries()[0].ID}})
	require.ErrorContains(t, err, "not restored")

	require.NoError(t, available("", newSHA))
	require.Empty(t, s.allEntries(), "the application has written the copy itself")
}

func TestLateReportOfOldContentIsIgnored(t *testing.T) {
	s := newCopiedStore(t)
	s.mustRegister("HERE", s.newContent(10, newMD5))
	var late []*command.Job
	s.as("root", func() { late = s.lease(1) })
	s.now += 61 * second
	s.mustRegister("HERE", s.newContent(10, thirdMD5))
	s.as("root", func() { s.report(command.JobDone, late...) })
	require.Equal(t, command.StateCopying, s.replica("f", "THERE").State)
}

// newOutlastedStore returns a catalogue in which a mover has reported the copy of f at THERE after its rule had ended.
func newOutlastedStore(t *testing.T, outcome command.JobOutcome) *store {
	s := newApplicationStore(t)
	id := s.keep("f", &command.RuleOptions{RseExpression: "HERE|THERE", Copies: 2})
	s.as("root", func() {
		done(s, rule.Delete, &command.DeleteRule{Id: id})
		s.now += 3590 * second // the rule ends an hour after its deletion
		running := s.lease(1)
		require.Len(t, running, 1)
		s.now += 11 * second
		done(s, rule.CarryOut, &command.CarryOutRules{Limit: 100})
		s.report(outcome, running...)
	})
	return s
}

func TestCopyThatOutlastsItsRuleGetsATrashEntry(t *testing.T) {
	for outcome, entries := range map[command.JobOutcome]int{command.JobDone: 1, command.JobFailed: 0} {
		s := newOutlastedStore(t, outcome)
		s.mustRegister("HERE", s.newContent(10, newMD5))
		require.Len(t, s.allEntries(), entries, outcome)
	}
}

func TestApplicationWritesItsOtherCopyItself(t *testing.T) {
	s := newApplicationStore(t)
	s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5})
	s.mustRegister("HERE", s.newContent(10, newMD5))
	require.Nil(t, s.replica("f", "THERE"))
	require.Len(t, s.allEntries(), 1)
	code, _ := s.register("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10})
	require.Equal(t, command.CodeFileMismatch, code, "without a checksum, it may be the old copy")
	s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: newMD5})
	require.Empty(t, s.allEntries())
}

func TestSettingMetadataKeepsTheEntryOfAnOutdatedCopy(t *testing.T) {
	s := newCopiedStore(t)
	s.mustRegister("HERE", s.newContent(10, newMD5))
	require.Len(t, s.allEntries(), 1)
	s.mustRegister("THERE", &command.NewFile{
		Scope: "s", Name: "f", Bytes: 10, Md5: newMD5, State: uint32(command.StateCopying), SetMeta: map[string]string{"run": "7"},
	})
	require.Len(t, s.allEntries(), 1)
}

// The contents "121" and "202" have one size and one Adler-32.
func TestEqualAdler32ProvesNoEqualContent(t *testing.T) {
	const adler32 = "012b0095"
	for name, c := range map[string]struct{ before, after string }{"gains an MD5": {"", newMD5}, "loses its MD5": {oldMD5, ""}, "keeps one": {oldMD5, newMD5}} {
		t.Run(name, func(t *testing.T) {
			s := newApplicationStore(t)
			for _, element := range []string{"HERE", "THERE"} {
				s.mustRegister(element, &command.NewFile{Scope: "s", Name: "g", Bytes: 3, Adler32: adler32, Md5: c.before})
			}
			item := &command.NewFile{Scope: "s", Name: "g", Bytes: 3, Adler32: adler32, Md5: c.after, Replace: true, IfVersion: s.replica("g", "HERE").Revision}
			s.mustRegister("HERE", item)
			require.Nil(t, s.replica("g", "THERE"))
			s.mustRegister("HERE", item)
			if c.after != "" {
				code, _ := s.register("THERE", &command.NewFile{Scope: "s", Name: "g", Bytes: 3, Adler32: adler32})
				require.Equal(t, command.CodeFileMismatch, code)
			}
		})
	}
}

func TestOutdatedCopyDoesNotPassForALaterFileOfItsName(t *testing.T) {
	s := newApplicationStore(t)
	s.mustRegister("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: oldMD5})
	s.mustRegister("HERE", s.newContent(10, newMD5))
	done(s, catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "HERE", Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
	s.mustRegister("HERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10, Md5: newMD5})
	code, _ := s.register("THERE", &command.NewFile{Scope: "s", Name: "f", Bytes: 10})
	require.Equal(t, command.CodeFileMismatch, code)
}
