package fsm

import (
	"fmt"

	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/command"
)

// worstOfLeases are leases whose mover can do little of very much that waits, while many others are at work.
func worstOfLeases() map[string]worstCase {
	return map[string]worstCase{
		"copies of other movers": func(s *worstStore) (command.Type, proto.Message, int) {
			s.folders("ONE", "TWO")
			s.files("ONE", numbered("f", 0, 3000)...)
			s.movers()
			s.wantedAt("TWO", 3000)
			return command.TypeLeaseTransfers, leaseFor("/TWO"), 1000
		},
		"copies that are left to other movers": func(s *worstStore) (command.Type, proto.Message, int) {
			s.protocol("ONE")
			s.protocol("TWO")
			s.folders("ONE", "TWO")
			s.files("ONE", numbered("f", 0, 3000)...)
			s.movers()
			s.wantedAt("TWO", 3000)
			c := leaseFor()
			c.Mover.Schemes = []string{"davs"}
			return command.TypeLeaseTransfers, c, 1000
		},
		"copies whose links are all full": func(s *worstStore) (command.Type, proto.Message, int) {
			const files, sources = 800, 100
			for i, rse := range numbered("RSE", 0, sources) {
				s.do(command.TypeAddRSE, &command.AddRSE{Name: rse, Uuid: fmt.Appendf(nil, "%016d", i), Settings: &command.RSESettings{}})
				s.folders(rse)
				s.files(rse, numbered("f", 0, files)...)
			}
			s.wantedAt("TWO", files)
			for _, activity := range numbered("activity", 0, 990) {
				s.do(command.TypeSetTransferLimit, &command.SetTransferLimit{RseExpression: "TWO", SourceExpression: "*", Activity: activity, Direction: 'D'})
			}
			s.do(command.TypeSetTransferLimit, &command.SetTransferLimit{RseExpression: "TWO", SourceExpression: "*", Direction: 'D'})
			return command.TypeLeaseTransfers, &command.LeaseTransfers{Limit: 1000, Seconds: 60}, 1000
		},
		"deletions of files whose other copies were reported": func(s *worstStore) (command.Type, proto.Message, int) {
			files := numbered("f", 0, 2000)
			s.files("ONE", files...)
			s.files("TWO", files...)
			suspicious, obsolete := &command.DeclareSuspicious{Reason: "odd"}, &command.SetTombstones{}
			for _, name := range files {
				suspicious.Replicas = append(suspicious.Replicas, &command.ReplicaAt{Scope: "s", Name: name, Rse: "TWO"})
				obsolete.Replicas = append(obsolete.Replicas, &command.ReplicaAt{Scope: "s", Name: name, Rse: "ONE"})
			}
			for range 9 {
				s.do(command.TypeDeclareSuspicious, suspicious)
			}
			s.do(command.TypeSetTombstones, obsolete)
			return command.TypeLeaseDeletions, &command.LeaseDeletions{Limit: 1000, Seconds: 60, KeepsLastCopies: true}, 1000
		},
		"copies with very many sources": func(s *worstStore) (command.Type, proto.Message, int) {
			const files, sources = 300, 300
			s.folders("TWO")
			for i, rse := range numbered("RSE", 0, sources) {
				s.do(command.TypeAddRSE, &command.AddRSE{Name: rse, Uuid: fmt.Appendf(nil, "%016d", i), Settings: &command.RSESettings{}})
				s.folders(rse)
				s.files(rse, numbered("f", 0, files)...)
			}
			s.wantedAt("TWO", files)
			return command.TypeLeaseTransfers, leaseFor("/TWO"), 1000
		},
	}
}

// folders makes RSEs folders of the same name.
func (s *worstStore) folders(rses ...string) {
	s.t.Helper()
	for _, rse := range rses {
		one := new(int32(1))
		on := &command.ProtocolPriorities{Read: one, Write: one, Delete: one}
		s.do(command.TypeAddProtocol, &command.AddProtocol{Rse: rse, Protocol: &command.ProtocolSettings{
			Scheme: new("file"), Hostname: new("localhost"), Port: new(int32(0)), Prefix: new("/" + rse), Impl: new("rucio.rse.protocols.posix.Default"), Wan: on, Lan: on,
		}})
	}
}

// movers has as many movers ask as are remembered. Each has many folders, with those of ONE and TWO.
func (s *worstStore) movers() {
	s.t.Helper()
	for i := range 100 {
		m := leaseFor(append(numbered(fmt.Sprint("/", i, "-"), 0, 90), "/ONE", "/TWO")...)
		m.Mover.Schemes = []string{"davs"}
		s.do(command.TypeLeaseTransfers, m)
	}
}

func leaseFor(folders ...string) *command.LeaseTransfers {
	return &command.LeaseTransfers{Limit: 1000, Seconds: 60, Mover: &command.Mover{Folders: folders}}
}

// wantedAt has the leader ask for copies of files, which a rule wants.
func (s *worstStore) wantedAt(rse string, files int) {
	s.t.Helper()
	s.collections(command.TypeDataset, "d")
	s.fill("d", numbered("f", 0, files)...)
	s.do(command.TypeSetAccountLimit, &command.SetAccountLimit{Account: "root", Rse: rse, Bytes: -1})
	s.do(command.TypeAddRules, &command.AddRules{Dids: didNames("d"), Ids: uniqueIDs(1), Options: &command.RuleOptions{Copies: 1, RseExpression: rse}})
	for range files/500 + 2 {
		s.as("", command.TypeCarryOutRules, &command.CarryOutRules{Limit: 1000})
	}
}
