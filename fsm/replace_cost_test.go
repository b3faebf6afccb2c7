package fsm

import (
	"cmp"
	"fmt"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/did"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/share"
	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// replaceable registers files at ONE and at further RSEs, and returns the command that gives them new content at ONE.
func (s *worstStore) replaceable(copies int, meta map[string]string, names ...string) *command.AddReplicas {
	s.t.Helper()
	s.filesWith(meta, names...)
	for i, name := range numbered("R", 1, copies) {
		s.do(command.TypeAddRSE, &command.AddRSE{Name: name, Uuid: fmt.Appendf(nil, "%016d", i)})
		s.files(name, names...)
	}
	c := registration("ONE", names...)
	for _, f := range c.Files {
		d, err := did.Get(s.m.overlay, "s", f.Name)
		require.NoError(s.t, err)
		f.Replace, f.IfVersion, f.Bytes, f.Adler32 = true, d.Replicas[0].Revision, 6, "00000001"
	}
	return c
}

// foresightProbe records the total cost that the running command has last foreseen.
type foresightProbe struct {
	*overlay
	total share.Cost
}

func (p *foresightProbe) Foresee(estimate func() (share.Cost, error)) error {
	spent := p.cost
	return p.overlay.Foresee(func() (share.Cost, error) {
		more, err := estimate()
		p.total = share.Cost{Records: spent.work + more.Records, Objects: spent.objects + more.Objects, Bytes: spent.written + more.Bytes}
		return more, err
	})
}

// A higher estimate would refuse requests that fit the limits. A much lower one would let a request that does not fit
// hold up all writes.
func TestForeseenCostIsALowerBound(t *testing.T) {
	for name, shape := range map[string]struct {
		files, copies, meta int
		prefix              string
		attached            bool
	}{
		"two copies": {copies: 2}, "ten copies": {copies: 10}, "in a dataset": {copies: 5, attached: true},
		"long names": {copies: 5, prefix: strings.Repeat("n", 200)}, "metadata": {copies: 3, meta: 10}, "large metadata": {files: 10, copies: 2, meta: 50_000},
		"too few files for runs in the index by RSE": {files: 15, copies: 30},
	} {
		for _, reports := range []bool{false, true} {
			s := fillWorstStore(t, newMachine(t))
			names, meta := numbered(shape.prefix, 0, cmp.Or(shape.files, 200)), map[string]string{}
			if shape.meta > 0 {
				meta["own"] = `"` + strings.Repeat("x", shape.meta) + `"`
			}
			c := s.replaceable(shape.copies, meta, names...)
			if shape.attached {
				s.collections(command.TypeDataset, "d")
				s.fill("d", names...)
			}
			probe, spent := &foresightProbe{overlay: s.m.overlay}, cost{}
			s.m.handlers[command.TypeAddReplicas].run = func(m *Machine, at kv.Stamp, _ proto.Message) ([]byte, error) {
				defer func() { spent = m.overlay.cost }()
				if reports {
					return rule.Registrar().AddReporting(probe, at, &command.AddReplicasReporting{Rse: c.Rse, Files: c.Files})
				}
				return rule.Registrar().Add(probe, at, c)
			}
			s.do(command.TypeAddReplicas, c)
			t.Logf("%s: foreseen %v, spent {%d %d %d}", name, probe.total, spent.work, spent.objects, spent.written)
			for _, pair := range [][2]int{{probe.total.Records, spent.work}, {probe.total.Objects, spent.objects}, {probe.total.Bytes, spent.written}} {
				require.LessOrEqual(t, pair[0], pair[1], name)
				if shape.copies == 10 {
					require.Greater(t, pair[0], pair[1]*3/4, name)
				}
			}
		}
	}
}

func TestLargeReplacementIsRefusedBeforeItWrites(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	c := s.replaceable(40, map[string]string{"own": `"` + strings.Repeat("x", 50_000) + `"`}, numbered("f", 0, 40)...)
	for number, message := range map[command.Type]proto.Message{
		command.TypeAddReplicas:          c,
		command.TypeAddReplicasReporting: &command.AddReplicasReporting{Rse: c.Rse, Files: c.Files},
	} {
		probe := watchCosts(s.m)
		result := s.as("root", number, message)
		require.Equal(t, command.CodeTooManyItems, result.Code, result.Message)
		require.Zero(t, probe.spent.written)
	}

	// Items that write no trash entries do not count: here, those with an old version.
	for _, f := range c.Files[1:] {
		f.IfVersion--
	}
	require.Equal(t, command.CodeVersionMismatch, s.as("root", command.TypeAddReplicas, c).Code)
	s.do(command.TypeAddReplicasReporting, &command.AddReplicasReporting{Rse: c.Rse, Files: c.Files})
}

func TestOnlyOwnDatasetsLimitAReplacement(t *testing.T) {
	s := fillWorstStore(t, newMachine(t))
	s.do(command.TypeAddScope, &command.AddScope{Name: "stranger", Account: "root"})
	c := s.replaceable(2, nil, "f")
	attachTo := func(scope string, datasets int) {
		add := &command.AddDIDs{Bulk: true}
		for _, name := range numbered("d", 0, datasets) {
			children := []*command.Child{{File: &command.NewFile{Scope: "s", Name: "f"}}}
			add.Dids = append(add.Dids, &command.NewCollection{Scope: scope, Name: name, Type: uint32(command.TypeDataset), Children: children})
		}
		s.do(command.TypeAddDIDs, add)
	}
	attachTo("stranger", 10_001)
	s.do(command.TypeAddReplicas, c)
	last, err := did.Get(s.m.overlay, "stranger", "d010000")
	require.NoError(t, err)
	require.EqualValues(t, 6, last.Size)

	attachTo("s", 1001)
	c.Files[0].Bytes++
	require.Contains(t, s.as("root", command.TypeAddReplicas, c).Message, "more than 1000 datasets")
}
