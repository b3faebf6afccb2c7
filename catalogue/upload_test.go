package catalogue_test

import (
	"fmt"
	"math"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/limit"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// uploads has files of alice's scope that are being uploaded.
func uploads(names ...string) (files []*command.NewFile) {
	for _, name := range names {
		files = append(files, newFile(name, func(f *command.NewFile) { f.Scope, f.State = "a", uint32(command.StateCopying) }))
	}
	return files
}

func completed(names ...string) (changes []*command.ReplicaChange) {
	for _, name := range names {
		changes = append(changes, &command.ReplicaChange{Scope: "a", Name: name, State: uint32(command.StateAvailable)})
	}
	return changes
}

// newUploadStore has room for alice at ONE and at ND, where clients choose the paths.
func newUploadStore(t *testing.T, bytes int64) *didStore {
	t.Helper()
	s := newReplicaStore(t)
	for _, element := range []string{"ONE", "ND"} {
		didDo(s, "root", limit.Set, &command.SetAccountLimit{Account: "alice", Rse: element, Bytes: bytes})
	}
	return s
}

// The owner of a scope uploads where its rules have room, and completes what it has uploaded.
func TestOwnersUpload(t *testing.T) {
	s := newUploadStore(t, 21)
	didDo(s, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f", "g")...))
	didRefused(s, command.CodeAccessDenied, "bob", catalogue.UpdateReplicaStates, updateAt("ONE", completed("f")...))
	didDo(s, "alice", catalogue.UpdateReplicaStates, updateAt("ONE", completed("f", "g")...))
	d, err := did.Get(s.tx, "a", "f")
	require.NoError(t, err)
	require.Equal(t, command.StateAvailable, d.Replicas[0].State)
	didDo(s, "alice", catalogue.UpdateReplicaStates, updateAt("ONE", completed("f")...)) // it had no answer
	didDo(s, "alice", catalogue.UpdateReplicaStatesIf, &command.UpdateReplicaStatesIf{Update: updateAt("ONE", completed("g")...), Versions: []uint64{0}})
}

// A client that got no answer registers its files again. They are there already, so they need no more room.
func TestUploadsRegisteredAgain(t *testing.T) {
	s := newUploadStore(t, 21)
	didDo(s, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f", "g")...))
	didDo(s, "root", limit.Set, &command.SetAccountLimit{Account: "alice", Rse: "ONE", Bytes: 31}) // room for one more
	didDo(s, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f", "g")...))
	didDo(s, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f", "h")...))
	didRefused(s, command.CodeAccessDenied, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f", "i", "j")...))
	didDo(s, "root", limit.Set, &command.SetAccountLimit{Account: "alice", Rse: "ONE", Bytes: 0})
	didDo(s, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f", "g")...))
}

// A replica that an account registers because it has room may be deleted after a day, whatever the client
// says, unless a rule locks it. So no account stores more than its limit for long.
func TestRoomLastsADay(t *testing.T) {
	const day = 25 * 3600 * 1_000_000 // and an hour, in which they may get a rule
	s := newUploadStore(t, -1)
	didDo(s, "root", catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: account.SettingPermission + "set_tombstone", Value: "anyone"}})
	didDo(s, "root", catalogue.AddDIDs, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "a", Name: "ds", Type: uint32(command.TypeDataset)}}})
	tombstone := func(issuer, element string, asked int64) (after int64) {
		file := uploads(fmt.Sprint("f", s.revision))[0]
		file.Tombstone = asked
		didDo(s, issuer, catalogue.AddReplicas, addTo(element, file))
		d, err := did.Get(s.tx, "a", file.Name)
		require.NoError(t, err)
		if d.Replicas[0].Tombstone == 0 {
			return 0
		}
		return d.Replicas[0].Tombstone - d.Replicas[0].Created
	}
	require.EqualValues(t, day, tombstone("alice", "ONE", 0))
	require.Negative(t, tombstone("alice", "ONE", 1))
	require.Zero(t, tombstone("root", "ONE", 0))
	require.Zero(t, tombstone("alice", "A_SCRATCHDISK", 0), "anyone may register files there")

	attached := uploads("attached")[0]
	didDo(s, "alice", catalogue.AttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{{
		Scope: "a", Name: "ds", Rse: "ONE", Children: []*command.Child{{File: attached, HasBytes: true}},
	}}})
	d, err := did.Get(s.tx, "a", "attached")
	require.NoError(t, err)
	require.EqualValues(t, day, d.Replicas[0].Tombstone-d.Replicas[0].Created)

	// An admin needs no room, in whatever order a permission says so.
	didDo(s, "root", account.SetAttribute, &command.SetAccountAttribute{Account: "alice", Key: "admin", Value: "true"})
	didDo(s, "root", catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: account.SettingPermission + "add_replicas", Value: "owner and room or admin"}})
	require.Zero(t, tombstone("alice", "ONE", 0))
}

// Such a replica gets a tombstone of about a day, so a success would promise a life that it does not have.
func TestRoomPermitsNoLaterTombstone(t *testing.T) {
	file := uploads("f")[0]
	file.Tombstone = math.MaxInt64

	s := newUploadStore(t, -1)
	didRefused(s, command.CodeLaterTombstone, "alice", catalogue.AddReplicas, addTo("ONE", file))
	didDo(s, "root", catalogue.AddReplicas, addTo("ONE", file))

	earlier := newUploadStore(t, -1)
	kv.PutFeatureLevel(earlier.tx, kv.Level20)
	didDo(earlier, "alice", catalogue.AddReplicas, addTo("ONE", file))
	d, err := did.Get(earlier.tx, "a", "f")
	require.NoError(t, err)
	require.Equal(t, 25*time.Hour.Microseconds(), d.Replicas[0].Tombstone-d.Replicas[0].Created)
}

func TestWhereOwnersMayNotUpload(t *testing.T) {
	mixed := append(uploads("f"), newFile("x"))
	unknown := uploads("f")
	unknown[0].Scope = "none"
	chosen := uploads("f")
	withPFN("davs://nd.example:443/dav/x/f")(chosen[0])
	for name, c := range map[string]struct {
		issuer string
		limit  int64
		add    *command.AddReplicas
	}{
		"no room left for a byte more": {"alice", 19, addTo("ONE", uploads("f", "g")...)},
		"no limit, so no room":         {"alice", -1, addTo("TWO", uploads("f")...)},
		"another's scope":              {"bob", -1, addTo("ONE", uploads("f")...)},
		"a file of another's scope":    {"alice", -1, addTo("ONE", mixed...)},
		"an unknown scope":             {"alice", -1, addTo("ONE", unknown...)},
		"nothing":                      {"alice", -1, addTo("ONE")},
		"a path of its own choice":     {"alice", -1, addTo("ND", chosen...)},
	} {
		t.Run(name, func(t *testing.T) {
			s := newUploadStore(t, c.limit)
			didRefused(s, command.CodeAccessDenied, c.issuer, catalogue.AddReplicas, c.add)
			didRefused(s, command.CodeAccessDenied, c.issuer, catalogue.Registrar{}.AddReporting,
				&command.AddReplicasReporting{Rse: c.add.Rse, Files: c.add.Files})
		})
	}
	s := newUploadStore(t, -1)
	didDo(s, "root", rse.SetLimit, &command.SetRSELimit{Rse: "ONE", Name: "MaxSpaceAvailable", Value: 9})
	didRefused(s, command.CodeAccessDenied, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f")...))
	suspended := "SUSPENDED"
	s = newUploadStore(t, -1)
	didDo(s, "root", account.Update, &command.UpdateAccount{Name: "alice", Status: &suspended})
	didRefused(s, command.CodeAccessDenied, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f")...))
}

// An uploader may say that the bytes are there, and nothing else.
func TestUploadersOnlyComplete(t *testing.T) {
	for name, change := range map[string]func(c *command.ReplicaChange){
		"another state":         func(c *command.ReplicaChange) { c.State = uint32(command.StateUnavailable) },
		"a replica of root":     func(c *command.ReplicaChange) { c.Name = "roots" },
		"no such file":          func(c *command.ReplicaChange) { c.Name = "none" },
		"no such scope":         func(c *command.ReplicaChange) { c.Scope = "none" },
		"a replica not there":   func(c *command.ReplicaChange) { c.Name = "elsewhere" },
		"a copy that went away": func(c *command.ReplicaChange) { c.Name = "gone" },
	} {
		t.Run(name, func(t *testing.T) {
			s := newUploadStore(t, -1)
			didDo(s, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f", "gone")...))
			didDo(s, "root", catalogue.AddReplicas, addTo("ONE", uploads("roots")...))
			didDo(s, "root", catalogue.AddReplicas, addTo("TWO", uploads("elsewhere")...))
			didDo(s, "root", catalogue.UpdateReplicaStates, updateAt("ONE", &command.ReplicaChange{Scope: "a", Name: "gone", State: uint32(command.StateBeingDeleted)}))
			update := updateAt("ONE", completed("f", "f")...)
			change(update.Files[1])
			didRefused(s, command.CodeAccessDenied, "alice", catalogue.UpdateReplicaStates, update)
		})
	}
	s := newUploadStore(t, -1)
	didRefused(s, command.CodeAccessDenied, "alice", catalogue.UpdateReplicaStates, updateAt("ONE"))
}

// The path of an upload stays the one under which it was registered.
func TestUploadersKeepPaths(t *testing.T) {
	s := newUploadStore(t, -1)
	didDo(s, "root", catalogue.SetSetting, &command.SetSetting{Setting: &command.Setting{Name: account.SettingPermission + "add_replicas", Value: "owner"}})
	file := uploads("f")[0]
	withPFN("davs://nd.example:443/dav/x/f")(file)
	didDo(s, "alice", catalogue.AddReplicas, addTo("ND", file))
	update := updateAt("ND", completed("f")...)
	update.Files[0].Path = "/y/f"
	didRefused(s, command.CodeAccessDenied, "alice", catalogue.UpdateReplicaStates, update)
	update.Files[0].Path = "x/f"
	didDo(s, "alice", catalogue.UpdateReplicaStates, update)
}

// A cluster that is not at kv.Level9 yet replays its log as before.
func TestUploadsBeforeLevel9(t *testing.T) {
	for _, level := range txtest.Levels {
		t.Run(fmt.Sprint(level), func(t *testing.T) {
			s := newUploadStore(t, -1)
			s.unchecked = true
			kv.PutFeatureLevel(s.tx, level)
			if level < kv.Level9 {
				didRefused(s, command.CodeAccessDenied, "alice", catalogue.AddReplicas, addTo("ONE", uploads("f")...))
			}
			didDo(s, "alice", catalogue.AddReplicas, addTo("A_SCRATCHDISK", uploads("g")...))
			d, err := did.Get(s.tx, "a", "g")
			require.NoError(t, err)
			require.Equal(t, level >= kv.Level9, d.Replicas[0].Uploader != 0)
			if level < kv.Level9 {
				didRefused(s, command.CodeAccessDenied, "alice", catalogue.UpdateReplicaStates, updateAt("A_SCRATCHDISK", completed("g")...))
			}
		})
	}
}
