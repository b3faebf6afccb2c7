package catalogue_test

import (
	"math"
	"testing"

	"github.com/stretchr/testify/require"
	"pgregory.net/rapid"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/did/didtest"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// newReplicaStore returns a didStore whose RSEs have protocols, with the additional RSEs ND
// (non-deterministic), VOL (volatile) and A_SCRATCHDISK (open to everybody).
func newReplicaStore(t rapid.TB) *didStore {
	t.Helper()
	s := newDIDStore(t)
	off := false
	for i, element := range []struct {
		name     string
		settings *command.RSESettings
	}{
		{"ND", &command.RSESettings{Deterministic: &off}},
		{"VOL", &command.RSESettings{Volatile: new(true)}},
		{"A_SCRATCHDISK", &command.RSESettings{}},
	} {
		didDo(s, "root", rse.Add, &command.AddRSE{Name: element.name, Uuid: txtest.UUID(byte(i + 10)), Settings: element.settings})
	}
	s.protocol("ONE", "davs", "one.example", 443, "/dav", 1, 1)
	s.protocol("ONE", "root", "onex.example", 1094, "//eos", 2, 2)
	s.protocol("TWO", "root", "twox.example", 1094, "//eos", 1, 1)
	s.protocol("ND", "davs", "nd.example", 443, "/dav", 1, 1)
	return s
}

// protocol adds a protocol with a read and write priority in each domain.
func (s *didStore) protocol(rseName, scheme, host string, port int32, prefix string, lan, wan int32) {
	s.t.Helper()
	impl := "rucio.rse.protocols.gfal.Default"
	if scheme == "root" {
		impl = "rucio.rse.protocols.xrootd.Default"
	}
	didDo(s, "root", rse.AddProtocol, &command.AddProtocol{Rse: rseName, Protocol: &command.ProtocolSettings{
		Scheme: &scheme, Hostname: &host, Port: &port, Prefix: &prefix, Impl: &impl,
		Lan: &command.ProtocolPriorities{Read: &lan, Write: &lan, Delete: &lan},
		Wan: &command.ProtocolPriorities{Read: &wan, Write: &wan, Delete: &wan},
	}})
}

// newFile returns a file of scope s with 10 bytes. change may modify it.
func newFile(name string, change ...func(*command.NewFile)) *command.NewFile {
	f := &command.NewFile{Scope: "s", Name: name, Bytes: 10, Adler32: "0cc737eb"}
	for _, c := range change {
		c(f)
	}
	return f
}

func withPFN(pfn string) func(*command.NewFile) { return func(f *command.NewFile) { f.Pfn = pfn } }

func addTo(rse string, files ...*command.NewFile) *command.AddReplicas {
	return &command.AddReplicas{Rse: rse, Files: files}
}

func (s *didStore) add(rse string, files ...*command.NewFile) {
	s.t.Helper()
	didDo(s, "root", catalogue.AddReplicas, addTo(rse, files...))
}

// replica returns the replica of a file at an RSE, or nil if there is none.
func (s *didStore) replica(rseName, name string) *did.Replica {
	s.t.Helper()
	r, err := rse.Get(s.tx, rseName)
	require.NoError(s.t, err)
	d, err := did.Get(s.tx, "s", name)
	if command.CodeOf(err) == command.CodeDIDNotFound {
		return nil
	}
	require.NoError(s.t, err)
	i, found := d.Replica(r.ID)
	if !found {
		return nil
	}
	return &d.Replicas[i]
}

func (s *didStore) tally(rseName string, state command.ReplicaState) rse.Tally {
	s.t.Helper()
	r, err := rse.Get(s.tx, rseName)
	require.NoError(s.t, err)
	c, err := rse.GetCounters(s.tx, r.ID)
	require.NoError(s.t, err)
	return c.Of(state)
}

func TestAddReplicas(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("b"), newFile("a", func(f *command.NewFile) {
		f.Md5, f.State, f.Tombstone = "d41d8cd98f00b204e9800998ecf8427e", 'C', 77
		f.Meta = map[string]string{"events": "10", "mine": `"x"`}
	}))
	a := s.did("a")
	require.Equal(t, "0cc737eb", a.Adler32)
	require.Equal(t, "d41d8cd98f00b204e9800998ecf8427e", a.MD5)
	require.Equal(t, command.StateCopying, s.replica("ONE", "a").State)
	require.EqualValues(t, 77, s.replica("ONE", "a").Tombstone)
	meta, err := didtest.Metadata(s.tx, "s", "a")
	require.NoError(t, err)
	require.Equal(t, []did.MetadataEntry{{Key: "events", Value: "10"}, {Key: "mine", Value: `"x"`}}, meta)
	require.Equal(t, rse.Tally{Files: 1, Bytes: 10}, s.tally("ONE", command.StateAvailable))
	require.Equal(t, rse.Tally{Files: 1, Bytes: 10}, s.tally("ONE", command.StateCopying))

	s.add("TWO", newFile("a"), newFile("c"))
	require.Len(t, s.did("a").Replicas, 2)
	require.Equal(t, a.Created, s.did("a").Created)
	require.Equal(t, command.StateAvailable, s.replica("TWO", "a").State)
	require.Zero(t, s.replica("TWO", "a").Tombstone)
}

func TestAddReplicaAgain(t *testing.T) {
	s := newReplicaStore(t)
	unavailable := func(f *command.NewFile) { f.State = 'U' }
	s.add("ONE", newFile("a", unavailable))
	before := s.did("a")
	didRefused(s, command.CodeReplicaDiffers, "root", catalogue.AddReplicas, addTo("ONE", newFile("a"), newFile("b")))
	s.add("ONE", newFile("a", unavailable), newFile("b"))
	require.Equal(t, before, s.did("a"))
	// Checksums are compared only if both sides have them, and in any case.
	s.add("ONE", newFile("a", unavailable, func(f *command.NewFile) { f.Adler32, f.Md5 = "0CC737EB", "d41d8cd98f00b204e9800998ecf8427e" }))
	require.Equal(t, before.Replicas, s.did("a").Replicas)
	require.Equal(t, "0cc737eb d41d8cd98f00b204e9800998ecf8427e", s.did("a").Adler32+" "+s.did("a").MD5, "the unknown one is filled")
	s.add("ND", newFile("n", withPFN("davs://nd.example:443/dav/x/n")))
	s.add("ND", newFile("n", withPFN("davs://nd.example:443/dav//x/n")))
	require.Equal(t, rse.Tally{Files: 1, Bytes: 10}, s.tally("ND", command.StateAvailable))
}

func TestAddReplicasRefused(t *testing.T) {
	s := newReplicaStore(t)
	s.add("ONE", newFile("known"))
	s.add("ND", newFile("there", withPFN("davs://nd.example:443/dav/x/there")))
	s.collections(command.TypeDataset, "ds")
	good := newFile("good")
	for name, c := range map[string]struct {
		code   command.Code
		issuer string
		add    *command.AddReplicas
	}{
		"no such RSE":            {command.CodeRSENotFound, "root", addTo("NONE", good)},
		"no permission":          {command.CodeAccessDenied, "bob", addTo("ONE", good)},
		"scope of another":       {command.CodeAccessDenied, "bob", addTo("A_SCRATCHDISK", good)},
		"no such scope":          {command.CodeScopeNotFound, "root", addTo("ONE", good, &command.NewFile{Scope: "no", Name: "x"})},
		"twice":                  {command.CodeInvalidValue, "root", addTo("ONE", good, newFile("x"), newFile("good"))},
		"other size":             {command.CodeFileMismatch, "root", addTo("TWO", good, newFile("known", func(f *command.NewFile) { f.Bytes = 11 }))},
		"other checksum":         {command.CodeFileMismatch, "root", addTo("TWO", good, newFile("known", func(f *command.NewFile) { f.Adler32 = "ffffffff" }))},
		"same RSE, other size":   {command.CodeFileMismatch, "root", addTo("ONE", good, newFile("known", func(f *command.NewFile) { f.Bytes = 11 }))},
		"a dataset":              {command.CodeDIDExists, "root", addTo("ONE", good, newFile("ds"))},
		"volatile":               {command.CodeUnsupportedOperation, "root", addTo("VOL", good)},
		"PFN needed":             {command.CodeUnsupportedOperation, "root", addTo("ND", good)},
		"PFN of another RSE":     {command.CodeInvalidPath, "root", addTo("ND", newFile("x", withPFN("davs://one.example:443/dav/x")))},
		"PFN that is none":       {command.CodeInvalidPath, "root", addTo("ND", newFile("x", withPFN("nonsense")))},
		"PFN not expected":       {command.CodeInvalidPath, "root", addTo("ONE", good, newFile("x", withPFN("davs://one.example:443/dav/s/00/00/x")))},
		"path of another file":   {command.CodeReplicaExists, "root", addTo("ND", newFile("x", withPFN("davs://nd.example:443/dav/x/there")))},
		"one path for two files": {command.CodeInvalidValue, "root", addTo("ND", newFile("x", withPFN("davs://nd.example:443/dav/z")), newFile("y", withPFN("davs://nd.example:443/dav/z")))},
		"no such state":          {command.CodeInvalidValue, "root", addTo("ONE", newFile("x", func(f *command.NewFile) { f.State = 'X' }))},
		"too large":              {command.CodeInvalidValue, "root", addTo("ONE", newFile("x", func(f *command.NewFile) { f.Bytes = math.MaxUint64 }))},
		"too large together": {command.CodeInvalidValue, "root", addTo("ONE",
			newFile("x", func(f *command.NewFile) { f.Bytes = did.MaxFileBytes }), newFile("y", func(f *command.NewFile) { f.Bytes = did.MaxFileBytes }))},
		"bad metadata": {command.CodeInvalidMetadata, "root", addTo("ONE", good, newFile("x", func(f *command.NewFile) { f.Meta = map[string]string{"a.b": "1"} }))},
	} {
		t.Run(name, func(t *testing.T) {
			s.t = t
			didRefused(s, c.code, c.issuer, catalogue.AddReplicas, c.add)
		})
	}
	s.gone("good")
}

func TestAddReplicasWithExpectedPFN(t *testing.T) {
	s := newReplicaStore(t)
	one, err := rse.Get(s.tx, "ONE")
	require.NoError(t, err)
	path := one.Path("s", "f")
	s.add("ONE", newFile("f", withPFN("davs://one.example:443/dav/"+path)))
	require.Empty(t, s.replica("ONE", "f").Path)
	s.add("ONE", newFile("f", withPFN("root://onex.example:1094//eos/"+path)))
}

func TestAvailabilityForWriting(t *testing.T) {
	s := newReplicaStore(t)
	for _, rseName := range []string{"ONE", "A_SCRATCHDISK"} {
		didDo(s, "root", rse.Update, &command.UpdateRSE{Name: rseName, Settings: &command.RSESettings{AvailabilityWrite: new(false)}})
	}
	didRefused(s, command.CodeRSEBlocked, "root", catalogue.AddReplicas, addTo("ONE", newFile("a")))
	add := addTo("ONE", newFile("a"))
	add.IgnoreAvailability = true
	didDo(s, "root", catalogue.AddReplicas, add)
	// Only admins may ignore it.
	add = addTo("A_SCRATCHDISK", &command.NewFile{Scope: "a", Name: "x", Bytes: 1})
	add.IgnoreAvailability = true
	didRefused(s, command.CodeRSEBlocked, "alice", catalogue.AddReplicas, add)
}

func TestOpenRSE(t *testing.T) {
	s := newReplicaStore(t)
	didDo(s, "alice", catalogue.AddReplicas, addTo("A_SCRATCHDISK", &command.NewFile{Scope: "a", Name: "x", Bytes: 1}))
	// A known file needs no permission in its scope.
	didDo(s, "bob", catalogue.AddReplicas, addTo("A_SCRATCHDISK", &command.NewFile{Scope: "a", Name: "x", Bytes: 1}))
	d, err := did.Get(s.tx, "a", "x")
	require.NoError(t, err)
	owner, err := kv.AccountName(s.tx, d.Account)
	require.NoError(t, err)
	require.Equal(t, "alice", owner)
}
