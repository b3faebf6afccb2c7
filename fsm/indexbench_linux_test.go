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
	"github.com/dapple-catalogue/dapple/catalogue/metaindex"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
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

// benchmarkFiles is the number of files in benchmarkCatalogue.
const benchmarkFiles = 200_000

func unorderedName(n int) string { return fmt.Sprintf("%x.parquet", md5.Sum(fmt.Append(nil, n))) }

// benchmarkCatalogue returns a store on disk whose files have unordered names, and one of ten values of an indexed key.
func benchmarkCatalogue(b *testing.B, level uint32) *worstStore {
	b.Helper()
	m, err := Open(Config{Dir: b.TempDir() + "/state", CacheBytes: 256 << 20})
	require.NoError(b, err)
	b.Cleanup(func() { require.NoError(b, m.Close()) })

	s := fillWorstStoreAt(b, m, level)
	s.do(command.TypeAddProtocol, davsProtocol("ONE"))
	s.do(command.TypeSetSetting, &command.SetSetting{Setting: &command.Setting{Name: metaindex.Setting, Value: "sample"}})
	for from := 0; from < benchmarkFiles; from += 1000 {
		add := &command.AddReplicas{Rse: "ONE"}
		for n := from; n < from+1000; n++ {
			meta := map[string]string{"sample": fmt.Sprintf(`"S%d"`, n%10)}
			add.Files = append(add.Files, &command.NewFile{Scope: "s", Name: unorderedName(n), Bytes: uint64(n), Meta: meta})
		}
		s.do(command.TypeAddReplicas, add)
		s.as("", command.TypeIndexLifetimes, &command.IndexLifetimes{Limit: 10_000})
	}
	return s
}

// BenchmarkIndexedCount counts a tenth of the files by an indexed key, and lists the largest 50 of them.
func BenchmarkIndexedCount(b *testing.B) {
	where, err := query.ParseFileConditions(`{"sample": "S3"}`)
	require.NoError(b, err)

	for _, level := range []uint32{kv.Level19, kv.Level20} {
		v, err := benchmarkCatalogue(b, level).m.View()
		require.NoError(b, err)
		q := query.FolderQuery{Scope: "s", Filter: query.FileFilter{Where: where}}

		b.Run(fmt.Sprint("count/level=", level), func(b *testing.B) {
			for b.Loop() {
				total, err := q.Count(v)
				require.NoError(b, err)
				require.EqualValues(b, benchmarkFiles/10, total.Files)
			}
		})
		q.Sort = query.FileSort{By: query.ByBytes, Descending: true, Limit: 50}
		b.Run(fmt.Sprint("top/level=", level), func(b *testing.B) {
			for b.Loop() {
				require.NoError(b, q.List(v, func(*query.FolderEntry) error { return nil }))
			}
		})
		require.NoError(b, v.Close())
	}
}

// BenchmarkDeclareBad declares 100 replicas bad by their PFNs in each round. It reports processor time of the process.
func BenchmarkDeclareBad(b *testing.B) {
	for _, level := range []uint32{kv.Level19, kv.Level20} {
		b.Run(fmt.Sprint("level=", level), func(b *testing.B) {
			s := benchmarkCatalogue(b, level)
			element, err := rse.Get(s.m.overlay, "ONE")
			require.NoError(b, err)

			var files int
			var took time.Duration
			for b.Loop() {
				require.Less(b, files, benchmarkFiles, "all replicas are bad: shorten -benchtime")
				c := &command.DeclareBad{Reason: "broken"}
				for range 100 {
					c.Pfns = append(c.Pfns, element.Protocols[0].PFN(element.Path("s", unorderedName(files))))
					files++
				}
				took += processTime(b, func() { s.do(command.TypeDeclareBad, c) })
			}
			b.ReportMetric(float64(took)/float64(files), "ns/declared")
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
