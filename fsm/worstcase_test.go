package fsm

import (
	"fmt"
	"maps"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/invariants"
	"github.com/dapple-catalogue/dapple/command"
)

// many is a number of attachments far above what a command may touch without naming it.
const many = 25_000

// worstCase prepares a store and returns a command for it, and how many items that names.
type worstCase func(s *worstStore) (number command.Type, c proto.Message, named int)

// worstCases are commands of a shape that costs as much as can be, each after what makes it so.
func worstCases() map[string]worstCase {
	all := worstOfMuch()
	maps.Copy(all, worstOfMany())
	maps.Copy(all, worstOfLongest())
	maps.Copy(all, worstOfLeases())
	return all
}

// worstOfMuch are the commands that lead to much more than they name.
func worstOfMuch() map[string]worstCase {
	return map[string]worstCase{
		"a chain in one request": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("c", 0, 3000)
			s.collections(command.TypeContainer, names...)
			return command.TypeAttachDIDs, chain(names...), len(names)
		},
		"a new password of a user with many API keys": func(s *worstStore) (command.Type, proto.Message, int) {
			for _, name := range numbered("team", 0, 20) {
				s.do(command.TypeAddAccount, &command.AddAccount{Name: name, Type: "USER"})
				s.do(command.TypeAddIdentity, &command.AddIdentity{Account: name, Type: "USERPASS", Identity: "member", PasswordHash: "$1"})
				for _, key := range numbered("key", 0, 100) {
					add := &command.AddAPIKey{Name: key, Digest: fmt.Appendf(nil, "%32s", key), Lifetime: 1e6, Identity: "member", PasswordHash: "$1"}
					require.Equal(s.t, command.CodeOK, s.as(name, command.TypeAddAPIKey, add).Code)
				}
			}
			return command.TypeSetPassword, &command.SetPassword{Identity: "member", PasswordHash: "$2"}, 1
		},
		"the end of a long chain": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("c", 0, many)
			s.collections(command.TypeContainer, append(names, "last", "below")...)
			s.fill("last", "below")
			for end := len(names); end > 1; end -= manyItems - 1 { // from below: nothing is above what is attached
				c := chain(names[max(0, end-manyItems):end]...)
				for i, j := 0, len(c.Attachments)-1; i < j; i, j = i+1, j-1 {
					c.Attachments[i], c.Attachments[j] = c.Attachments[j], c.Attachments[i]
				}
				s.do(command.TypeAttachDIDs, c)
			}
			return command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{attachment(names[many-1], "last")}}, 1
		},
		"damage of a file that cannot be read elsewhere": func(s *worstStore) (command.Type, proto.Message, int) {
			s.files("ONE", "f")
			off := &command.RSESettings{AvailabilityRead: new(bool)}
			for i, rse := range numbered("RSE", 0, 2000) {
				s.do(command.TypeAddRSE, &command.AddRSE{Name: rse, Uuid: fmt.Appendf(nil, "%016d", i), Settings: off})
				s.do(command.TypeAddReplicas, registration(rse, "f"))
			}
			return command.TypeDeclareDamaged, &command.DeclareDamaged{Rse: "ONE", Scope: "s", Name: "f", Reason: "short"}, 1
		},
		"damage of a file whose other copies are damaged": func(s *worstStore) (command.Type, proto.Message, int) {
			s.files("ONE", "f")
			c := &command.DeclareSuspicious{Reason: did.OnlyCopy}
			for i, rse := range numbered("RSE", 0, 2000) {
				s.do(command.TypeAddRSE, &command.AddRSE{Name: rse, Uuid: fmt.Appendf(nil, "%016d", i)})
				s.do(command.TypeAddReplicas, registration(rse, "f"))
				c.Replicas = append(c.Replicas, &command.ReplicaAt{Scope: "s", Name: "f", Rse: rse})
			}
			s.do(command.TypeDeclareSuspicious, c)
			return command.TypeDeclareDamaged, &command.DeclareDamaged{Rse: "ONE", Scope: "s", Name: "f", Reason: "short"}, 1
		},
		"below very many": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("c", 0, many)
			s.collections(command.TypeContainer, append(names, "x", "y", "z")...)
			s.into("x", names...)
			s.fill("y", "z")
			return command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{attachment("x", "y")}}, 1
		},
		"an RSE for each child": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("d", 0, manyItems/2)
			s.collections(command.TypeDataset, names...)
			c := &command.AttachDIDs{Bulk: true}
			for i, name := range names {
				a := attachment(name, fmt.Sprint("f", i))
				a.Rse = fmt.Sprint("RSE", i)
				c.Attachments = append(c.Attachments, a)
			}
			return command.TypeAttachDIDs, c, len(names)
		},
		"metadata set and deleted": func(s *worstStore) (command.Type, proto.Message, int) {
			s.collections(command.TypeDataset, "d")
			c := settingOf("d", map[string]string{})
			for _, key := range numbered("k", 0, 2*manyItems) {
				c.Set[key] = "1"
				c.Delete = append(c.Delete, key)
			}
			return command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{c}}, 1
		},
		"metadata of one DID": func(s *worstStore) (command.Type, proto.Message, int) {
			s.collections(command.TypeDataset, "d")
			c := &command.SetMetadata{}
			for _, key := range numbered("k", 0, manyItems) {
				c.Dids = append(c.Dids, settingOf("d", map[string]string{key: "1"}))
			}
			return command.TypeSetMetadata, c, manyItems
		},
		"metadata that grows": func(s *worstStore) (command.Type, proto.Message, int) {
			s.collections(command.TypeDataset, "d")
			for i := range 20 {
				set := map[string]string{}
				for _, key := range numbered("k", i*manyItems, (i+1)*manyItems) {
					set[key] = "1"
				}
				s.as("root", command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{settingOf("d", set)}})
			}
			return command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{settingOf("d", map[string]string{"x": "1"})}}, 1
		},
		"recursive metadata": func(s *worstStore) (command.Type, proto.Message, int) {
			c := &command.SetMetadata{Recursive: true}
			names := numbered("f", 0, manyItems)
			s.files("ONE", names...)
			for _, d := range numbered("d", 0, 8) {
				s.collections(command.TypeDataset, d)
				s.fill(d, names...)
				c.Dids = append(c.Dids, settingOf(d, map[string]string{"project": `"x"`}))
			}
			return command.TypeSetMetadata, c, 8
		},
		"events of a file in very many": func(s *worstStore) (command.Type, proto.Message, int) {
			s.inVeryMany("f")
			return command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{settingOf("f", map[string]string{"events": "3"})}}, 1
		},
		"an archive in very many": func(s *worstStore) (command.Type, proto.Message, int) {
			s.inVeryMany("f.zip")
			s.files("ONE", "inside")
			return command.TypeAttachDIDs, &command.AttachDIDs{Attachments: []*command.Attachment{attachment("f.zip", "inside")}}, 1
		},
		"the last replica of a file in very many": func(s *worstStore) (command.Type, proto.Message, int) {
			s.inVeryMany("f")
			return command.TypeDeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "f"}}}, 1
		},
		"the last replica of an archive of very many": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("in", 0, many)
			s.files("ONE", "f.zip")
			s.fill("f.zip", names...)
			return command.TypeDeleteReplicas, &command.DeleteReplicas{Rse: "ONE", Files: []*command.ReplicaName{{Scope: "s", Name: "f.zip"}}}, 1
		},
		"the end of a file in very many": func(s *worstStore) (command.Type, proto.Message, int) {
			s.inVeryMany("f")
			s.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{settingOf("f", map[string]string{"lifetime": "0"})}})
			return command.TypeExpireDIDs, &command.ExpireDIDs{Limit: 1000}, 1000
		},
		"the end of a file in very many monotonic": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("d", 0, many)
			s.files("ONE", "f")
			inParts(names, func(part []string) {
				add := &command.AddDIDs{Bulk: true}
				for _, name := range part {
					add.Dids = append(add.Dids, &command.NewCollection{Scope: "s", Name: name, Type: uint32(command.TypeDataset), Monotonic: true})
				}
				s.do(command.TypeAddDIDs, add)
			})
			s.into("f", names...)
			s.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{settingOf("f", map[string]string{"lifetime": "0"})}})
			return command.TypeExpireDIDs, &command.ExpireDIDs{Limit: 1000}, 1000
		},
		"the end of a container in very many": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("c", 0, many)
			s.collections(command.TypeContainer, append(names, "x")...)
			s.into("x", names...)
			s.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{settingOf("x", map[string]string{"lifetime": "0"})}})
			return command.TypeExpireDIDs, &command.ExpireDIDs{Limit: 1000}, 1000
		},
		"the end of a large dataset": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("f", 0, many)
			s.collections(command.TypeDataset, "d")
			s.files("ONE", names...)
			s.fill("d", names...)
			s.do(command.TypeSetMetadata, &command.SetMetadata{Dids: []*command.DIDMetadata{settingOf("d", map[string]string{"lifetime": "0"})}})
			return command.TypeExpireDIDs, &command.ExpireDIDs{Limit: 1000}, 1000
		},
		"closing a large container": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("d", 0, many)
			s.collections(command.TypeDataset, names...)
			s.collections(command.TypeContainer, "c")
			s.fill("c", names...)
			return command.TypeSetDIDStatus, &command.SetDIDStatus{Scope: "s", Name: "c"}, 1
		},
		"one revoked token among many": func(s *worstStore) (command.Type, proto.Message, int) {
			s.inBatches(20_000, func(i int) command.Command {
				return as(s.t, command.TypeRevokeToken, &command.RevokeToken{TokenId: fmt.Sprint("t", i), Account: "root", Expires: 1 << 60})
			})
			return command.TypeRevokeToken, &command.RevokeToken{TokenId: "t", Account: "root", Expires: 1 << 60}, 1
		},
		"the return of many": func(s *worstStore) (command.Type, proto.Message, int) {
			names := numbered("d", 0, manyItems)
			s.collections(command.TypeDataset, names...)
			c := &command.SetMetadata{}
			for _, name := range names {
				c.Dids = append(c.Dids, settingOf(name, map[string]string{"lifetime": "0"}))
			}
			s.do(command.TypeSetMetadata, c)
			s.as("", command.TypeExpireDIDs, &command.ExpireDIDs{Limit: manyItems, Dids: didNames(names...)})
			return command.TypeResurrectDIDs, &command.ResurrectDIDs{Limit: 1000, Dids: didNames(names...)}, manyItems
		},
		"PFNs that could be of many files": func(s *worstStore) (command.Type, proto.Message, int) {
			s.do(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "lfn2pfn_algorithm", Value: "identity"})
			s.protocol("ONE")
			c := &command.DeclareSuspicious{}
			for i := range manyItems {
				pfn := "davs://one.example:443/x/user"
				for range 60 {
					pfn += "/d"
				}
				c.Pfns = append(c.Pfns, fmt.Sprint(pfn, "/", i))
			}
			return command.TypeDeclareSuspicious, c, manyItems
		},
		"PFNs of an ambiguous template": func(s *worstStore) (command.Type, proto.Message, int) {
			s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: "path-algorithm/odd", Value: "{scope}{name}/{md5[0:2]}{sha1[0:2]}/{scope}/{name}"}})
			s.do(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "lfn2pfn_algorithm", Value: "odd"})
			s.protocol("ONE")
			c := &command.DeclareSuspicious{}
			for i := range manyItems {
				pfn := "davs://one.example:443/x/"
				for range 100 {
					pfn += "aaaa"
				}
				c.Pfns = append(c.Pfns, fmt.Sprint(pfn, "/abcd/aaaa/aaaaa", i))
			}
			return command.TypeDeclareSuspicious, c, manyItems
		},
		"files in many datasets": func(s *worstStore) (command.Type, proto.Message, int) {
			files, datasets := numbered("f", 0, 40), numbered("d", 0, 3000)
			s.files("ONE", files...)
			s.collections(command.TypeDataset, datasets...)
			c := &command.DeleteReplicas{Rse: "ONE"}
			for _, file := range files {
				s.into(file, datasets...)
				c.Files = append(c.Files, &command.ReplicaName{Scope: "s", Name: file})
			}
			return command.TypeDeleteReplicas, c, len(files)
		},
		"room where everything was read since": func(s *worstStore) (command.Type, proto.Message, int) {
			add, read := &command.AddReplicas{Rse: "ONE"}, &command.NoteAccess{}
			for _, name := range numbered("f", 0, 2000) {
				add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 1, Tombstone: 5})
				read.Accesses = append(read.Accesses, &command.Access{Scope: "s", Name: name, Rse: "ONE"})
			}
			s.do(command.TypeAddReplicas, add)
			require.Equal(s.t, command.CodeOK, s.as("", command.TypeNoteAccess, read).Code)
			s.do(command.TypeSetRSEAttribute, &command.SetRSEAttribute{Rse: "ONE", Key: "greedyDeletion", Value: "true"})
			return command.TypeLeaseDeletions, &command.LeaseDeletions{Limit: 1000, Seconds: 60, KeepsLastCopies: true}, 1000
		},
		"an RSE with reports": func(s *worstStore) (command.Type, proto.Message, int) {
			s.inBatches(20_000, func(i int) command.Command {
				return as(s.t, command.TypeSetRSEUsage, &command.SetRSEUsage{Rse: "TWO", Source: fmt.Sprint("source", i/20)})
			})
			return command.TypeDeleteRSE, &command.DeleteRSE{Name: "TWO"}, 1
		},
	}
}

// TestWorstCases applies commands of the worst shapes. The keys that each reads and writes must stay within
// a multiple of the items that it names, plus a constant. The elapsed time is only logged.
func TestWorstCases(t *testing.T) {
	for name, prepare := range worstCases() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newWorstStore(t)
			number, c, named := prepare(s)
			probe := watchCosts(s.m)
			work, _ := s.worst(number, worstIssuer(number), c)
			require.LessOrEqual(t, command.Items(c), manyItems, "a node lets no more pass")
			require.Less(t, work, 30*named+30_000)
			spent := probe.spent
			records, objects := spent.work+spent.extra, spent.totalObjects(number, proto.Size(c))
			t.Logf("%d records, %d objects", records, objects)
			require.Less(t, spent.work, maxWork/2, "the command passes or is refused far from the ceiling, where reads would decide")
			require.LessOrEqual(t, spent.objects, records, "level 12 accepts what level 11 accepts")
			if worstIssuer(number) != "" {
				require.Less(t, records, 10*(objects+named)+4000, "a burst of such commands would stall the others: call kv.CountObjects")
			}
		})
	}
}

// worstIssuer is whose command it is: root's, or that of the cluster itself.
func worstIssuer(number command.Type) string {
	if number == command.TypeExpireDIDs {
		return ""
	}
	return "root"
}

// TestRemovalInSteps removes a file from very many datasets, and an archive with very many
// constituents, one of which has a replica. Commands of the cluster continue the removal until
// nothing is left.
func TestRemovalInSteps(t *testing.T) {
	s := newWorstStore(t)
	datasets, inside := numbered("d", 0, 3000), numbered("in", 0, 3000)
	s.collections(command.TypeDataset, datasets...)
	s.files("ONE", "f", "a.zip", inside[7])
	s.into("f", datasets...)
	s.fill("a.zip", inside...)
	deletion := &command.DeleteReplicas{Rse: "ONE"}
	for _, name := range []string{"f", "a.zip"} {
		deletion.Files = append(deletion.Files, &command.ReplicaName{Scope: "s", Name: name})
	}
	s.do(command.TypeDeleteReplicas, deletion)
	require.NotEmpty(t, s.did("f"), "the rest is left to others")
	require.NotEmpty(t, s.did(inside[2999]))

	s.files("ONE", inside[2999]) // registered again: it stays
	steps := 0
	for s.due() {
		work, result := s.worst(command.TypeExpireDIDs, "", &command.ExpireDIDs{Limit: 1000})
		require.Equal(t, command.CodeOK, result.Code)
		require.Less(t, work, 30_000)
		steps++
		require.Less(t, steps, 50)
	}
	for _, name := range []string{"f", "a.zip", inside[0], inside[2998]} {
		require.Empty(t, s.did(name), name)
	}
	for _, name := range []string{inside[7], inside[2999], datasets[0]} {
		require.NotEmpty(t, s.did(name), name)
	}
	require.NoError(t, invariants.Check(s.m.overlay))
}

// did returns a DID as clients see it, or "" if there is none.
func (s *worstStore) did(name string) string {
	s.t.Helper()
	d, err := did.Get(s.m.overlay, "s", name)
	if command.CodeOf(err) == command.CodeDIDNotFound {
		return ""
	}
	require.NoError(s.t, err)
	return fmt.Sprintf("%+v", d)
}

// due reports whether the leader would propose ExpireDIDs.
func (s *worstStore) due() bool {
	s.t.Helper()
	work, err := catalogue.LifetimesDue(s.m.overlay, 1<<60)
	require.NoError(s.t, err)
	return work.Expire
}

// TestCirclesAreFound attaches containers in one command so that the last attachment closes a
// circle, or none does.
func TestCirclesAreFound(t *testing.T) {
	s := newWorstStore(t)
	names := numbered("c", 0, 300)
	s.collections(command.TypeContainer, names...)
	s.do(command.TypeAttachDIDs, chain(names[:100]...))
	around := append(numbered("c", 99, 300), names[0])
	_, result := s.worst(command.TypeAttachDIDs, "root", chain(around...))
	require.Equal(t, command.CodeUnsupportedOperation, result.Code, result.Message)
	require.Contains(t, result.Message, "Circular attachment detected. ")
	s.do(command.TypeAttachDIDs, chain(names[99:]...))
	_, result = s.worst(command.TypeAttachDIDs, "root", chain(names[299], names[150]))
	require.Equal(t, command.CodeUnsupportedOperation, result.Code, result.Message)
	require.Equal(t, "Circular attachment detected. s:c000150 is already a parent of s:c000299", result.Message)
	both := &command.AddDIDs{Bulk: true}
	for _, d := range [][2]string{{"x", "y"}, {"y", "x"}} {
		n := &command.NewCollection{Scope: "s", Name: d[0], Type: uint32(command.TypeContainer)}
		if d[0] == "y" {
			n.Children = attachment("y", "x").Children
		}
		both.Dids = append(both.Dids, n)
	}
	s.do(command.TypeAddDIDs, both)
	_, result = s.worst(command.TypeAttachDIDs, "root", chain("x", "y"))
	require.Equal(t, command.CodeUnsupportedOperation, result.Code, result.Message)
}
