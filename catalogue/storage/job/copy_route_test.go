package job_test

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/account"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/storage/job"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// door adds a davs protocol with priorities in the WAN, where 0 switches an operation off.
func (s *store) door(element, host string, plain, thirdParty int32) {
	s.t.Helper()
	done(s, rse.AddProtocol, &command.AddProtocol{Rse: element, Protocol: &command.ProtocolSettings{
		Scheme: new("davs"), Hostname: &host, Port: new(int32(443)), Prefix: new("/d"), Impl: new("rucio.rse.protocols.gfal.Default"),
		Lan: &command.ProtocolPriorities{Delete: new(int32(1))},
		Wan: &command.ProtocolPriorities{Read: &plain, Write: &plain, ThirdPartyCopyRead: &thirdParty, ThirdPartyCopyWrite: &thirdParty},
	}})
}

func (s *store) mark(element, key, value string) {
	s.t.Helper()
	done(s, rse.SetAttribute, &command.SetRSEAttribute{Rse: element, Key: key, Value: value})
}

// holder adds an RSE with a door and a replica of s:a.
func (s *store) holder(element string, id byte, settings *command.RSESettings) {
	s.t.Helper()
	done(s, rse.Add, &command.AddRSE{Name: element, Uuid: txtest.UUID(id), Settings: settings})
	s.door(element, element+".example", 1, 1)
	done(s, catalogue.AddReplicas, &command.AddReplicas{Rse: element, Files: []*command.NewFile{{Scope: "s", Name: "a", Bytes: 10}}})
}

// onlyCopy leases the one copy that waits.
func (s *store) onlyCopy(m *command.Mover) job.Copy {
	s.t.Helper()
	jobs, _ := s.leaseFor(10, m)
	copies, err := job.Copies(s.tx, jobs, m)
	require.NoError(s.t, err)
	require.Len(s.t, copies, 1)
	return copies[0]
}

func sourceRSEs(c job.Copy) (all []string) {
	for _, source := range c.Sources {
		all = append(all, source.RSE)
	}
	return all
}

func requireHosts(t *testing.T, want, pfns []string) {
	t.Helper()
	require.Len(t, pfns, len(want), pfns)
	for i := range want {
		require.Contains(t, pfns[i], "://"+want[i])
	}
}

func TestCopiesUseTheDoorsForThirdPartyCopies(t *testing.T) {
	for level, want := range map[uint64][]string{kv.Level9: {"users", "second"}, kv.Level10: {"first", "second"}} {
		s := newStore(t, "a")
		kv.PutFeatureLevel(s.tx, level)
		for _, element := range []string{"HERE", "THERE"} {
			s.door(element, "users", 1, 0)
			s.door(element, "second", 2, 2)
			s.door(element, "first", 0, 1)
		}
		s.want("a", 3)
		if level == kv.Level10 {
			jobs, _ := s.leaseFor(1, &command.Mover{Schemes: []string{"davs"}, Hosts: []string{"users"}})
			require.Empty(t, jobs, "its only door is closed to transfers")
		}
		c := s.onlyCopy(&command.Mover{Schemes: []string{"davs"}})
		requireHosts(t, want, c.PFNs)
		requireHosts(t, want, c.Sources[0].PFNs)
	}
}

func TestCopiesFallBackToReadAndWrite(t *testing.T) {
	s := twoSites(t, "a")
	s.door("HERE", "users", 2, 0)
	s.door("THERE", "transfers", 0, 2)
	c := s.onlyCopy(nil)
	requireHosts(t, []string{"", "users"}, c.Sources[0].PFNs)
	requireHosts(t, []string{"", "transfers"}, c.PFNs)
	require.Contains(t, c.PFNs[0], "file://", "a folder is no door")
}

func TestDisksComeBeforeTapes(t *testing.T) {
	for level, want := range map[uint64][]string{kv.Level9: {"ARCHIVE", "BUFFER", "HERE"}, kv.Level10: {"HERE", "ARCHIVE", "BUFFER"}} {
		s := twoSites(t, "a")
		kv.PutFeatureLevel(s.tx, level)
		s.holder("ARCHIVE", 10, &command.RSESettings{RseType: new(rse.TypeTape)})
		s.holder("BUFFER", 11, nil)
		s.mark("BUFFER", "staging_required", "true")
		s.mark("HERE", "staging_required", "false")
		require.Equal(t, want, sourceRSEs(s.onlyCopy(nil)))
	}
}

// restrictedStore returns a catalogue in which joe's rule wants s:a at THERE.
func restrictedStore(t *testing.T, element, attribute string) *store {
	s := newStore(t, "a")
	s.door("HERE", "here", 1, 1)
	s.door("THERE", "there", 1, 1)
	s.mark(element, attribute, "true")
	s.ids++
	done(s, rule.Add, &command.AddRules{
		Dids: []*command.DIDName{{Scope: "s", Name: "a"}}, Ids: txtest.UUID(s.ids),
		Options: &command.RuleOptions{RseExpression: "THERE", Copies: 1, Account: "joe", IgnoreAccountLimit: true},
	})
	return s
}

func TestRestrictedRSEsAreForAdministrators(t *testing.T) {
	for element, attribute := range map[string]string{"HERE": "restricted_read", "THERE": "restricted_write"} {
		for name, allow := range map[string]func(s *store){
			"root wants the copy too": func(s *store) { s.want("a", 3) },
			"the attribute is off":    func(s *store) { s.mark(element, attribute, "false") },
			"level 9":                 func(s *store) { kv.PutFeatureLevel(s.tx, kv.Level9) },
			"joe is an administrator": func(s *store) {
				done(s, account.SetAttribute, &command.SetAccountAttribute{Account: "joe", Key: "admin", Value: "true"})
			},
		} {
			t.Run(attribute+"/"+name, func(t *testing.T) {
				s := restrictedStore(t, element, attribute)
				require.Empty(t, s.lease(1))
				jobs, _ := s.leaseFor(1, &command.Mover{Schemes: []string{"davs"}})
				require.Empty(t, jobs)
				require.Contains(t, s.obstacle("a"), element+": it has the attribute "+attribute)
				allow(s)
				require.Equal(t, []string{"HERE"}, sourceRSEs(s.onlyCopy(nil)))
			})
		}
	}
}

func TestRestrictedSourceIsLeftOut(t *testing.T) {
	s := restrictedStore(t, "HERE", "restricted_read")
	s.holder("OPEN", 10, nil)
	require.Equal(t, []string{"OPEN"}, sourceRSEs(s.onlyCopy(nil)))
}
