package fsm

import (
	"crypto/md5"
	"fmt"
	"syscall"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue"
	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/command"
)

// BenchmarkMetadataIndex registers 1,000 files with GUIDs in each round, below the feature level of the index and at it.
// It then looks them up before and after the leader's steps. All figures are processor time of the process.
func BenchmarkMetadataIndex(b *testing.B) {
	for _, level := range []uint64{kv.Level9, kv.Level10} {
		b.Run(fmt.Sprint("level=", level), func(b *testing.B) {
			m, index := benchmarkMachine(b), uint64(2)
			kv.PutFeatureLevel(m.overlay, level)
			kv.PutIndexProgress(m.overlay, "indexed/guid", nil, true)
			run := func(issuer string, t command.Type, payload []byte) time.Duration {
				index++
				e := entry(b, index, command.Command{Type: t, Issuer: issuer, Payload: payload})
				return processTime(b, func() { require.Equal(b, command.CodeOK, apply(b, m, e)[0].Code) })
			}
			run("root", command.TypeAddScope, payload(b, &command.AddScope{Name: "s", Account: "root"}))
			run("root", command.TypeAddRSE, payload(b, &command.AddRSE{Name: "ONE", Uuid: make([]byte, 16)}))
			guid := func(n int) string { return fmt.Sprintf("%x", md5.Sum(fmt.Append(nil, n))) }
			var files int
			var took time.Duration
			for b.Loop() {
				c := &command.AddReplicas{Rse: "ONE"}
				for range 1000 {
					name := fmt.Sprintf("sim.Campaign24.%.8s.MINI.v2.%s.root", guid(-1-files/1000), guid(files))
					c.Files = append(c.Files, &command.NewFile{Scope: "s", Name: name, Bytes: 1, Adler32: "0cc737eb", Meta: map[string]string{"guid": `"` + guid(files) + `"`}})
					files++
				}
				took += run("root", command.TypeAddReplicas, payload(b, c))
			}
			b.ReportMetric(float64(took)/float64(files), "ns/registered")
			lookUp := func(unit string, times int) {
				v, err := m.View()
				require.NoError(b, err)
				defer v.Close()
				b.ReportMetric(float64(processTime(b, func() {
					for i := range times {
						_, err := kv.Collect(query.ParentsByGUID(v, guid(i*files/times), func() error { return nil }))
						require.NoError(b, err)
					}
				}).Microseconds())/float64(times), unit)
			}
			if level < kv.Level10 {
				lookUp("µs/scan", 3)
				return
			}
			lookUp("µs/queued", 100)
			var longest time.Duration
			for took = 0; ; {
				head, end, err := catalogue.IndexQueue(m.overlay)
				require.NoError(b, err)
				if head == end {
					break
				}
				step := run("", command.TypeIndexLifetimes, payload(b, &command.IndexLifetimes{Limit: 10_000}))
				took, longest = took+step, max(longest, step)
			}
			b.ReportMetric(float64(took)/float64(files), "ns/indexed")
			b.ReportMetric(float64(longest.Milliseconds()), "ms/step")
			lookUp("µs/lookup", 1000)
		})
	}
}

func processTime(b *testing.B, work func()) time.Duration {
	b.Helper()
	var before, after syscall.Rusage
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &before))
	work()
	require.NoError(b, syscall.Getrusage(syscall.RUSAGE_SELF, &after))
	return time.Duration(after.Utime.Nano() + after.Stime.Nano() - before.Utime.Nano() - before.Stime.Nano())
}
