package catalogue_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/changes"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/did/didtest"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
)

// endNow gives DIDs of scope s a lifetime that has ended.
func (s *didStore) endNow(names ...string) {
	s.t.Helper()
	for _, name := range names {
		didDo(s, "root", catalogue.SetMetadata, lifetimeOf(name, "-1"))
	}
}

func lifetimeOf(name, seconds string) *command.SetMetadata {
	return &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: name, Set: map[string]string{"lifetime": seconds}}}}
}

func namesOf(names ...string) (all []*command.DIDName) {
	for _, name := range names {
		all = append(all, &command.DIDName{Scope: "s", Name: name})
	}
	return all
}

// expire runs ExpireDIDs once and returns the answer.
func (s *didStore) expire(limit uint32, named ...string) *command.ExpiredDIDs {
	s.t.Helper()
	return s.progress("", func(tx changes.Tx, at kv.Stamp) ([]byte, error) {
		return catalogue.ExpireDIDs(tx, at, &command.ExpireDIDs{Limit: limit, Dids: namesOf(named...)})
	})
}

func (s *didStore) resurrect(limit uint32, names ...string) *command.ExpiredDIDs {
	s.t.Helper()
	return s.progress("root", func(tx changes.Tx, at kv.Stamp) ([]byte, error) {
		return catalogue.ResurrectDIDs(tx, at, &command.ResurrectDIDs{Limit: limit, Dids: namesOf(names...)})
	})
}

func (s *didStore) progress(issuer string, run func(changes.Tx, kv.Stamp) ([]byte, error)) *command.ExpiredDIDs {
	s.t.Helper()
	var answer command.ExpiredDIDs
	didDo(s, issuer, func(tx changes.Tx, at kv.Stamp, _ *struct{}) ([]byte, error) {
		payload, err := run(tx, at)
		require.NoError(s.t, proto.Unmarshal(payload, &answer))
		return payload, err
	}, nil)
	return &answer
}

func (s *didStore) work() catalogue.LifetimeWork {
	s.t.Helper()
	work, err := catalogue.LifetimesDue(s.tx, s.at("").Time)
	require.NoError(s.t, err)
	return work
}

// index runs IndexLifetimes once, as the cluster does for lifetimes from before there was an index.
func (s *didStore) index(limit uint32) {
	s.t.Helper()
	didDo(s, "", catalogue.BackfillIndexes, &command.IndexLifetimes{Limit: limit})
}

func metadataOfDID(t *testing.T, v kv.View, name string) map[string]string {
	t.Helper()
	meta, err := didtest.Metadata(v, "s", name)
	require.NoError(t, err)
	all := map[string]string{}
	for _, e := range meta {
		all[e.Key] = e.Value
	}
	return all
}

func TestDIDsEnd(t *testing.T) {
	s := newDIDStore(t)
	s.index(10)
	s.files("f", "g")
	s.collections(command.TypeDataset, "ds", "kept")
	s.collections(command.TypeContainer, "cont", "out")
	s.attach("ds", "f", "g")
	s.attach("kept", "f")
	s.attach("cont", "ds", "kept")
	s.attach("out", "cont")
	require.Equal(t, catalogue.LifetimeWork{}, s.work())
	didDo(s, "root", catalogue.SetMetadata, lifetimeOf("ds", "3600"))
	require.Equal(t, catalogue.LifetimeWork{}, s.work(), "not due")
	require.Zero(t, s.expire(100, "ds").Ended)
	require.EqualValues(t, 2, s.did("ds").Length)

	s.endNow("ds")
	require.Equal(t, catalogue.LifetimeWork{Expire: true}, s.work())
	s.did("ds") // visible until the command
	require.EqualValues(t, 1, s.expire(100).Ended)
	s.gone("ds")
	require.Equal(t, catalogue.LifetimeWork{}, s.work())
	require.Equal(t, []string{"kept/f"}, s.filesOf("out"))
	require.EqualValues(t, 1, s.did("cont").Length)
	require.Equal(t, []string{"kept"}, parentNames(t, s.tx, "f"))
	require.Empty(t, parentNames(t, s.tx, "g"))
	s.did("g")

	s.endNow("out", "cont")
	require.EqualValues(t, 2, s.expire(100).Ended)
	s.gone("out")
	s.gone("cont")
	require.EqualValues(t, 1, s.did("kept").Length)
}

func TestLifetimesCanBeTakenAway(t *testing.T) {
	s := newDIDStore(t)
	s.collections(command.TypeDataset, "ds")
	s.endNow("ds")
	didDo(s, "root", catalogue.SetMetadata, lifetimeOf("ds", "null"))
	require.Zero(t, s.expire(100, "ds").Ended)
	s.did("ds")
	require.NotContains(t, metadataOfDID(t, s.tx, "ds"), did.MetaExpiredAt)
}

func TestOnlyTheClusterEndsDIDs(t *testing.T) {
	s := newDIDStore(t)
	didRefused(s, command.CodeAccessDenied, "root", catalogue.ExpireDIDs, &command.ExpireDIDs{Limit: 1})
	didRefused(s, command.CodeAccessDenied, "root", catalogue.ForgetExpired, &command.ForgetExpired{Limit: 1})
	didRefused(s, command.CodeAccessDenied, "root", catalogue.BackfillIndexes, &command.IndexLifetimes{Limit: 1})
	didRefused(s, command.CodeAccessDenied, "alice", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Limit: 1})
}

func TestFilesOutliveTheirLifetimes(t *testing.T) {
	s := newDIDStore(t)
	s.files("f")
	s.collections(command.TypeDataset, "ds", "other")
	didDo(s, "root", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "mono", Type: uint32(command.TypeDataset), Monotonic: true}}})
	s.attach("ds", "f")
	s.attach("other", "f")
	s.attach("mono", "f")
	didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{
		Scope: "s", Name: "f", Set: map[string]string{"own": "1", "campaign": `"x"`, "events": "7", "lifetime": "-1"},
	}}})
	require.Zero(t, s.expire(1, "f").Ended, "one attachment is all that this command may change")
	require.EqualValues(t, 1, s.expire(1, "f").Ended)
	require.Len(t, s.did("f").Replicas, 1)
	require.Equal(t, []string{"mono"}, parentNames(t, s.tx, "f"), "what is monotonic keeps what stays")
	require.Equal(t, map[string]string{"campaign": `"x"`, "events": "7"}, metadataOfDID(t, s.tx, "f"))
	require.Equal(t, catalogue.LifetimeWork{Index: true}, s.work())
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: namesOf("f")})
}

// A file that is deleted with its last replica leaves nothing in the index of expiry times.
func TestDeletedFilesHaveNoEnd(t *testing.T) {
	s := newDIDStore(t)
	s.files("f")
	didDo(s, "root", catalogue.SetMetadata, lifetimeOf("f", "60"))
	didDo(s, "root", catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}})
	s.gone("f")
}

// large creates a dataset with n files in a container.
func (s *didStore) large(files int) (names []string) {
	s.t.Helper()
	for i := range files {
		names = append(names, fmt.Sprintf("f%02d", i))
	}
	s.files(names...)
	s.collections(command.TypeDataset, "ds")
	s.collections(command.TypeContainer, "cont")
	s.attach("ds", names...)
	s.attach("cont", "ds")
	return names
}

// A large dataset is removed by several commands and is hidden from the first of them on.
func TestLargeCollectionsEndStepByStep(t *testing.T) {
	s := newDIDStore(t)
	files := s.large(10)
	didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "f00", Set: map[string]string{"events": "7"}}}})
	didDo(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "ds"})
	s.endNow("ds")
	step := s.expire(4, "ds")
	require.Zero(t, step.Ended)
	require.Zero(t, step.Left, "gone for everybody")
	s.hiddenFrom("ds", "f09", "cont")
	require.True(t, s.work().Expire)
	commands := 1
	for s.work().Expire {
		s.expire(4)
		commands++
		s.hiddenFrom("ds", "f09", "cont")
	}
	require.Equal(t, 3, commands)
	didDo(s, "root", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "ds", Type: uint32(command.TypeContainer)}}})
	require.Equal(t, command.TypeContainer, s.did("ds").Type)
	for _, name := range files {
		s.did(name)
	}
}

// hiddenFrom checks that no query returns a collection, neither by name nor through its children or
// parents.
func (s *didStore) hiddenFrom(name, child, parent string) {
	s.t.Helper()
	s.gone(name)
	require.Empty(s.t, parentNames(s.t, s.tx, child))
	require.Empty(s.t, s.above(child))
	require.Empty(s.t, s.filesOf(parent))
	didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{
		{Scope: "s", Name: child, Set: map[string]string{"guid": `"0123456789abcdef0123456789abcdef"`}},
	}})
	holders, err := kv.Collect(query.ParentsByGUID(s.tx, "0123456789abcdef0123456789abcdef", func() error { return nil }))
	require.NoError(s.t, err, "the file is known")
	require.Empty(s.t, holders)
	_, found, err := did.NewReader(s.tx).Load("s", name)
	require.NoError(s.t, err)
	require.False(s.t, found)
	var listed []string
	for row, err := range query.InScope(s.tx, "s", false) {
		require.NoError(s.t, err)
		listed = append(listed, row.Name)
	}
	require.NotContains(s.t, listed, name)
	require.Contains(s.t, listed, child, "it is in nothing that can be seen")
	search, err := query.NewSearch("s", [][]query.Condition{{{Key: "name", Value: "*"}}}, query.SearchOptions{Type: "all"})
	require.NoError(s.t, err)
	for found, err := range search.DIDs(s.tx, always) {
		require.NoError(s.t, err)
		require.NotEqual(s.t, name, found.Name)
	}
	replicas, err := kv.Collect(query.DatasetReplicas(s.tx, "s", name, true, 0))
	require.NoError(s.t, err)
	require.Empty(s.t, replicas)
	for r, err := range query.DatasetsAtRSE(s.tx, "ONE") {
		require.NoError(s.t, err)
		require.NotEqual(s.t, name, r.Name)
	}
}

// A collection that is being removed or restored takes no writes, and its name is taken.
func TestExpiringCollectionsRefuseWrites(t *testing.T) {
	s := newDIDStore(t)
	s.large(5)
	s.files("new", "z.zip")
	s.endNow("ds")
	s.expire(2)
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.AttachDIDs, attachTo("ds", "new"))
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.AttachDIDs, attachTo("cont", "ds"))
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.DetachDIDs, detachFrom("ds", "f04"))
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.SetMetadata, lifetimeOf("ds", "null"))
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "ds"})
	didRefused(s, command.CodeDIDExists, "root", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "s", Name: "ds", Type: uint32(command.TypeDataset)}}})
	didRefused(s, command.CodeDIDExists, "root", catalogue.AddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{{Scope: "s", Name: "ds", Bytes: 1}}})
	didRefused(s, command.CodeDIDExists, "root", catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{
		{Scope: "s", Name: "z.zip", Children: []*command.Child{sized("ds", 1)}},
	}})
	// Its files can still change.
	didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{{Scope: "s", Name: "f04", Set: map[string]string{"events": "7"}}}})
	didDo(s, "root", catalogue.DeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "f03"}}})
	for s.work().Expire {
		s.expire(2)
	}
	require.Zero(t, s.resurrect(100, "ds").Left)
	require.Equal(t, []string{"ds/f00", "ds/f01", "ds/f02", "ds/f04"}, s.filesOf("cont"))
	require.Equal(t, "7", metadataOfDID(t, s.tx, "ds")[did.MetaEvents])
}

func TestResurrect(t *testing.T) {
	for _, limit := range []uint32{1, 3, 1000} {
		t.Run(fmt.Sprint(limit), func(t *testing.T) {
			s := newDIDStore(t)
			s.large(5)
			didDo(s, "root", catalogue.SetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{
				{Scope: "s", Name: "ds", Set: map[string]string{"own": "1", "campaign": `"x"`}},
				{Scope: "s", Name: "f00", Set: map[string]string{"events": "7"}},
			}})
			didDo(s, "root", catalogue.SetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "ds"})
			before, meta := *s.did("ds"), metadataOfDID(t, s.tx, "ds")
			s.endNow("ds")
			for s.work().Expire {
				s.expire(limit)
			}
			step := s.resurrect(limit, "ds", "ds")
			for step.Left > 0 {
				step = s.expire(limit, "ds")
			}
			require.False(t, s.work().Expire)
			after := *s.did("ds")
			require.Equal(t, meta, metadataOfDID(t, s.tx, "ds"))
			require.Equal(t, []string{"ds/f00", "ds/f01", "ds/f02", "ds/f03", "ds/f04"}, s.filesOf("cont"))
			require.NotEqual(t, before.Revision, after.Revision)
			before.Revision, before.Updated, after.Revision, after.Updated = 0, 0, 0, 0
			require.Equal(t, before, after)
			didRefused(s, command.CodeDIDNotFound, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: namesOf("ds")})
			s.endNow("ds")
			for s.work().Expire {
				s.expire(limit)
			}
			s.gone("ds")
		})
	}
}

// A collection whose removal has just begun can be restored before it is complete.
func TestResurrectDuringExpiry(t *testing.T) {
	s := newDIDStore(t)
	s.large(5)
	s.endNow("ds")
	s.expire(3)
	s.gone("ds")
	for step := s.resurrect(1, "ds"); step.Left > 0; {
		step = s.expire(1, "ds")
	}
	require.Len(t, s.filesOf("cont"), 5)
	require.NotContains(t, metadataOfDID(t, s.tx, "ds"), did.MetaExpiredAt)

	s.endNow("ds") // expired, but not removed yet
	require.Zero(t, s.resurrect(1, "ds").Left)
	require.NotContains(t, metadataOfDID(t, s.tx, "ds"), did.MetaExpiredAt)
}

func TestResurrectRefusals(t *testing.T) {
	s := newDIDStore(t)
	s.collections(command.TypeDataset, "ds", "stays")
	for _, name := range []string{"never", "stays"} {
		err := didTry(s, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: namesOf(name)})
		require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err))
		require.EqualError(t, err, "Deleted Data identifier 's:"+name+"' not found")
	}
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: []*command.DIDName{{Scope: "none", Name: "x"}}})
	s.endNow("ds")
	s.expire(100)
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: namesOf("ds", "never")})
	s.gone("ds")
	s.collections(command.TypeContainer, "ds") // the name is free again
	didRefused(s, command.CodeDIDExists, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: namesOf("ds")})
	s.endNow("ds")
	s.expire(100)
	s.resurrect(100, "ds")
	require.Equal(t, command.TypeContainer, s.did("ds").Type, "the last one of that name comes back")
}

// Both ends of an attachment expire. The attachment returns in either order of restoring them.
func TestResurrectBothEnds(t *testing.T) {
	for _, order := range [][]string{{"ds", "cont"}, {"cont", "ds"}} {
		for _, back := range [][][]string{{{"ds", "cont"}}, {{"cont", "ds"}}, {{"ds"}, {"cont"}}, {{"cont"}, {"ds"}}} {
			for _, limit := range []uint32{1, 100} {
				s := newDIDStore(t)
				s.large(3)
				for _, name := range order {
					s.endNow(name)
					for s.work().Expire {
						s.expire(limit)
					}
				}
				for _, names := range back {
					for step := s.resurrect(limit, names...); step.Left > 0; {
						step = s.expire(limit, names...)
					}
				}
				require.Equal(t, []string{"ds/f00", "ds/f01", "ds/f02"}, s.filesOf("cont"), "%v %v", order, back)
			}
		}
	}
}

// Containers that would contain each other are restored without that attachment.
func TestResurrectMakesNoCircle(t *testing.T) {
	s := newDIDStore(t)
	s.collections(command.TypeContainer, "a", "b", "c")
	s.attach("a", "b")
	s.attach("b", "c")
	s.endNow("b")
	s.expire(100)
	s.attach("c", "a")
	s.resurrect(100, "b")
	require.Equal(t, []string{"b"}, parentNames(t, s.tx, "c"))
	require.Empty(t, parentNames(t, s.tx, "b"))
}

func TestWindowOfResurrection(t *testing.T) {
	s := newDIDStore(t)
	s.revision += 1_000_000 // longer after 1970 than the default window
	s.index(10)
	s.large(5)
	require.NoError(t, catalogue.ValidateSetting(catalogue.SettingResurrectWindow, "90m"))
	for _, bad := range []string{"7", "-1s", "7 days", "9999999h"} {
		require.Equal(t, command.CodeInvalidValue, command.CodeOf(catalogue.ValidateSetting(catalogue.SettingResurrectWindow, bad)), bad)
	}
	set := func(window string) {
		didDo(s, "root", catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: catalogue.SettingResurrectWindow, Value: window}})
	}
	s.endNow("ds")
	s.expire(100)
	set("10s") // every command is a second later
	require.False(t, s.work().Forget)
	s.revision += 20
	require.True(t, s.work().Forget)
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: namesOf("ds")})
	require.NoError(t, didTry(s, "", catalogue.ForgetExpired, &command.ForgetExpired{Limit: 2}))
	set("") // a partly forgotten collection must not return
	require.True(t, s.work().Forget)
	didRefused(s, command.CodeDIDNotFound, "root", catalogue.ResurrectDIDs, &command.ResurrectDIDs{Dids: namesOf("ds")})
	for s.work().Forget {
		require.NoError(t, didTry(s, "", catalogue.ForgetExpired, &command.ForgetExpired{Limit: 2}))
	}
	for _, table := range []byte{kv.TableEnded, kv.TableEndedAt, kv.TableEndedChild, kv.TableEndedParent, kv.TableEnding, kv.TableEnd} {
		require.NoError(t, s.tx.Scan([]byte{table}, []byte{table + 1}, func(key, _ []byte) (bool, error) {
			return false, fmt.Errorf("%x is left", key)
		}))
	}
	require.Equal(t, 168*time.Hour, catalogue.DefaultResurrectWindow)
}

// IndexLifetimes indexes, step by step, the lifetimes that were set before the feature level, and
// misses none that is set during the steps.
func TestLifetimesSetBeforeTheFeatureLevel(t *testing.T) {
	s := newDIDStore(t)
	kv.PutFeatureLevel(s.tx, 0)
	names := []string{"d1", "d2", "d3", "d4", "d5"}
	s.collections(command.TypeDataset, names...)
	s.endNow("d1", "d2", "d3", "d4")
	require.Equal(t, catalogue.LifetimeWork{}, s.work())
	didDo(s, "", catalogue.RaiseFeatures, &command.RaiseFeatures{Level: kv.NewestFeatureLevel})
	require.Equal(t, catalogue.LifetimeWork{Index: true}, s.work())
	s.index(2)
	didDo(s, "root", catalogue.SetMetadata, lifetimeOf("d1", "null"))
	didDo(s, "root", catalogue.SetMetadata, lifetimeOf("d5", "-1"))
	didDo(s, "root", catalogue.SetMetadata, lifetimeOf("d4", "null"))
	for s.work().Index {
		s.index(2)
	}
	s.expire(100)
	for _, name := range []string{"d2", "d3", "d5"} {
		s.gone(name)
	}
	s.did("d1")
	s.did("d4")
	s.index(2)
}
