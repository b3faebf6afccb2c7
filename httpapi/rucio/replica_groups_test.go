package rucio

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
)

// fileWithPFNs returns a file whose PFNs are at random RSEs, and of which some are equal.
func fileWithPFNs(random *rand.Rand, rses []*rse.RSE, count int) *query.ListedFile {
	f := &query.ListedFile{}
	for range count {
		f.PFNs = append(f.PFNs, query.ListedPFN{
			PFN: fmt.Sprint("davs://host/", random.IntN(2*count)), RSE: rses[random.IntN(len(rses))], Repeated: random.IntN(2) == 0,
		})
	}
	return f
}

func numberedRSEs(count int) (rses []*rse.RSE) {
	for i := range count {
		rses = append(rses, &rse.RSE{Name: fmt.Sprint("R", i)})
	}
	return rses
}

// One encoder writes files with few and with many PFNs, so nothing of a file may affect the next.
func TestLineGroupsPFNsByRSE(t *testing.T) {
	random, rses := rand.New(rand.NewPCG(1, 7)), numberedRSEs(12)
	for _, limit := range []int{-1, 3} {
		encoder := NewReplicaEncoder(limit, false, false, false)
		for range 100 {
			f := fileWithPFNs(random, rses, random.IntN(40))
			byRSE, distinct := map[string][]string{}, []string{}
			for _, p := range f.PFNs {
				byRSE[p.RSE.Name] = append(byRSE[p.RSE.Name], p.PFN)
				if !slices.Contains(distinct, p.PFN) && len(distinct) != limit {
					distinct = append(distinct, p.PFN)
				}
			}
			query.MarkRepeated(f.PFNs)
			var line struct {
				PFNs map[string]struct{ Priority int }
				RSEs map[string][]string
			}
			require.NoError(t, json.Unmarshal(encoder.AppendFile(nil, f), &line))
			require.Equal(t, byRSE, line.RSEs)
			require.Len(t, line.PFNs, len(distinct))
			for i, pfn := range distinct {
				require.Equal(t, i+1, line.PFNs[pfn].Priority)
			}
		}
		encoder.Close()
	}
}

// The time per PFN must not grow with the number of a file's PFNs.
func BenchmarkLineWithManyPFNs(b *testing.B) {
	for _, count := range []int{2, 50, 500} {
		b.Run(fmt.Sprint(count), func(b *testing.B) {
			f := fileWithPFNs(rand.New(rand.NewPCG(1, 7)), numberedRSEs(count), count)
			encoder := NewReplicaEncoder(-1, false, false, false)
			defer encoder.Close()
			var line []byte
			for b.Loop() {
				query.MarkRepeated(f.PFNs)
				line = encoder.AppendFile(line[:0], f)
			}
			b.ReportMetric(float64(b.Elapsed().Nanoseconds())/float64(b.N*count), "ns/PFN")
		})
	}
}
