package fsm

import (
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/did/didtest"
	"github.com/dapple-catalogue/dapple/command"
)

// The owner of a file can change it, and the file can be removed, while another account keeps it in many datasets.
func TestDatasetsOfOthersDoNotBlockAFile(t *testing.T) {
	large, keys := map[string]string{"note": strings.Repeat("x", 60_000)}, map[string]string{}
	for _, key := range numbered("k", 0, 4000) {
		keys[key] = "1"
	}
	for name, c := range map[string]struct {
		datasets int
		meta     map[string]string
		closed   bool
	}{
		"large metadata": {200, large, false},
		"many keys":      {310, keys, false},
		"closed":         {200, large, true},
		"a whole share":  {10_000, nil, false},
	} {
		t.Run(name, func(t *testing.T) {
			s := newWorstStore(t)
			as := func(issuer string, number command.Type, request proto.Message) {
				t.Helper()
				s.m.state.time += 31_000_000
				require.Empty(t, s.as(issuer, number, request).Message)
			}
			cheap := func(issuer string, number command.Type, request proto.Message) {
				t.Helper()
				s.m.state.time += 31_000_000
				_, result := s.worst(number, issuer, request)
				require.Empty(t, result.Message)
				require.Less(t, s.m.overlay.cost.written, 5<<20)
			}
			file := &command.NewFile{Scope: "ann", Name: "f.zip", Bytes: 5}
			fill := func(owner string, names []string) {
				add := &command.AddDIDs{Bulk: true}
				for _, name := range names {
					add.Dids = append(add.Dids, &command.NewCollection{
						Scope: owner, Name: name, Type: uint32(command.TypeDataset), Meta: c.meta, Children: []*command.Child{{File: file}},
					})
				}
				as(owner, command.TypeAddDIDs, add)
			}
			for _, name := range []string{"ann", "eve"} {
				s.do(command.TypeAddAccount, &command.AddAccount{Name: name, Type: "USER"})
				s.do(command.TypeAddScope, &command.AddScope{Name: name, Account: name})
			}
			s.do(command.TypeAddReplicas, &command.AddReplicas{Rse: "ONE", Files: []*command.NewFile{file}})
			fill("ann", numbered("d", 0, 10))
			names := numbered("d", 0, c.datasets)
			for part := range slices.Chunk(names, c.datasets/20) {
				fill("eve", part)
			}
			if c.closed {
				for _, name := range names {
					as("eve", command.TypeSetDIDStatus, &command.SetDIDStatus{Scope: "eve", Name: name})
				}
			}
			requireTotals := func(want string) {
				t.Helper()
				for _, name := range names {
					meta, err := didtest.Metadata(s.m.overlay.base, "eve", name)
					if c.closed && want == "" {
						require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err), "%s expires with its last file", name)
						continue
					}
					require.NoError(t, err)
					events, _ := did.FindMetadata(meta, did.MetaEvents)
					require.Equal(t, want, events, name)
				}
			}

			for _, events := range []string{"7", "9"} {
				set := &command.DIDMetadata{Scope: "ann", Name: "f.zip", Set: map[string]string{"events": events}}
				cheap("ann", command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{set}})
				requireTotals(events)
			}
			packed := &command.Child{File: &command.NewFile{Scope: "ann", Name: "packed", Bytes: 1}, HasBytes: true}
			cheap("ann", command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{{Scope: "ann", Name: "f.zip", Children: []*command.Child{packed}}}})

			cheap("root", command.TypeDeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "ann", Name: "f.zip"}}})
			for range 11 {
				cheap("", command.TypeExpireDIDs, &command.ExpireDIDs{Limit: 1000})
			}
			requireTotals("")
		})
	}
}

// An account can let many datasets with large metadata expire at the same moment. Each step of the leader stays small.
func TestLargeDatasetsExpireInSmallSteps(t *testing.T) {
	s := newWorstStore(t)
	s.do(command.TypeAddScope, &command.AddScope{Name: "eve", Account: "root"})
	names, meta := numbered("d", 0, 200), map[string]string{"note": strings.Repeat("x", 60_000), "lifetime": "10"}
	for part := range slices.Chunk(names, 50) {
		add := &command.AddDIDs{Bulk: true}
		for _, name := range part {
			add.Dids = append(add.Dids, &command.NewCollection{Scope: "eve", Name: name, Type: uint32(command.TypeDataset), Meta: meta})
		}
		s.do(command.TypeAddDIDs, add)
	}
	s.m.state.time += 31_000_000
	for range 7 {
		require.Empty(t, s.as("", command.TypeExpireDIDs, &command.ExpireDIDs{Limit: 1000}).Message)
		require.Less(t, s.m.overlay.cost.written, 3<<20)
	}
	for _, name := range names {
		_, err := didtest.Metadata(s.m.overlay.base, "eve", name)
		require.Equal(t, command.CodeDIDNotFound, command.CodeOf(err), name)
	}
}
