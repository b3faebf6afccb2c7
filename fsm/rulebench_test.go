package fsm

import (
	"encoding/binary"
	"fmt"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/storage/rule"
	"github.com/dapple-catalogue/dapple/command"
)

// ruleBench is a machine with files at BENCH, in datasets where they are wanted.
type ruleBench struct {
	b     *testing.B
	m     *Machine
	index uint64
}

func newRuleBench(b *testing.B) *ruleBench {
	b.Helper()
	r := &ruleBench{b, benchmarkMachine(b), 2}
	r.apply("root", command.TypeAddScope, payload(b, &command.AddScope{Name: "bench", Account: "root"}))
	r.apply("root", command.TypeAddRSE, payload(b, &command.AddRSE{Name: "BENCH", Uuid: make([]byte, 16)}))
	r.apply("root", command.TypeSetAccountLimit, payload(b, &command.SetAccountLimit{Account: "root", Rse: "BENCH", Bytes: -1}))
	return r
}

func (r *ruleBench) apply(issuer string, t command.Type, body []byte) {
	r.b.Helper()
	r.index++
	results := apply(r.b, r.m, entry(r.b, r.index, command.Command{Type: t, Issuer: issuer, Payload: body}))
	require.Equal(r.b, command.CodeOK, results[0].Code, string(results[0].Payload))
}

func wantedFile(i int) string {
	return fmt.Sprintf("mc26_14TeV.%06d.AOD.merge._%010d.pool.root.1", i/1000, i)
}

// addFiles registers files, a thousand at a time, and attaches them to a dataset, "" for none.
func (r *ruleBench) addFiles(count int, dataset string) {
	if dataset != "" {
		r.apply("root", command.TypeAddDIDs, payload(r.b, &command.AddDIDs{Dids: []*command.NewCollection{{Scope: "bench", Name: dataset, Type: uint32(command.TypeDataset)}}}))
	}
	for first := 0; first < count; first += 1000 {
		add := &command.AddReplicas{Rse: "BENCH"}
		attach := &command.Attachment{Scope: "bench", Name: dataset}
		for i := first; i < min(first+1000, count); i++ {
			add.Files = append(add.Files, &command.NewFile{Scope: "bench", Name: wantedFile(i), Bytes: 1 << 20, Adler32: "0cc737eb"})
			attach.Children = append(attach.Children, &command.Child{File: &command.NewFile{Scope: "bench", Name: wantedFile(i)}})
		}
		r.apply("root", command.TypeAddReplicas, payload(r.b, add))
		if dataset != "" {
			r.apply("root", command.TypeAttachDIDs, payload(r.b, &command.AttachDIDs{Attachments: []*command.Attachment{attach}}))
		}
	}
}

func (r *ruleBench) addRule(did string) (id []byte) {
	id = binary.BigEndian.AppendUint64(make([]byte, 8), r.index)
	r.apply("root", command.TypeAddRules, payload(r.b, &command.AddRules{
		Dids: []*command.DIDName{{Scope: "bench", Name: did}}, Ids: id, Options: &command.RuleOptions{Copies: 1, RseExpression: "BENCH"},
	}))
	return id
}

// carryOut settles what is left, and returns the longest command and the number of them.
func (r *ruleBench) carryOut(limit uint32) (longest time.Duration, commands int) {
	for {
		v, err := r.m.View()
		require.NoError(r.b, err)
		due, err := rule.Due(v, 1<<62)
		require.NoError(r.b, err)
		require.NoError(r.b, v.Close())
		if !due {
			return longest, commands
		}
		began := time.Now()
		r.apply("", command.TypeCarryOutRules, payload(r.b, &command.CarryOutRules{Limit: limit}))
		longest = max(longest, time.Since(began))
		commands++
	}
}

// BenchmarkAddRule is a rule for one file that has its copy.
func BenchmarkAddRule(b *testing.B) {
	const files = 100_000
	r := newRuleBench(b)
	r.addFiles(files, "")
	b.ReportAllocs()
	for i := 0; b.Loop(); i++ {
		r.addRule(wantedFile(i % files))
	}
}

// BenchmarkRuleOnDataset is a rule for a dataset whose files have their copies, and its end, per file and of the two.
func BenchmarkRuleOnDataset(b *testing.B) {
	const files = 100_000
	r := newRuleBench(b)
	r.addFiles(files, "set")
	for b.Loop() {
		id := r.addRule("set")
		longest, _ := r.carryOut(1000)
		b.ReportMetric(longest.Seconds()*1000, "longest-ms")
		var now int64
		r.apply("root", command.TypeUpdateRule, payload(b, &command.UpdateRule{Id: id, Lifetime: &now}))
		longest, _ = r.carryOut(1000)
		b.ReportMetric(longest.Seconds()*1000, "longest-end-ms")
	}
	b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(2*b.N*files), "ns/file")
}
