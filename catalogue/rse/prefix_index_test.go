package rse

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

// The index must return the RSEs that a comparison with every RSE finds, in their order, because apply depends on both.
func TestPrefixIndexFindsWhatASearchOfAllRSEsFinds(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	pick := func(words ...string) string { return words[random.IntN(len(words))] }
	path := func(parts int) string {
		var b strings.Builder
		for range random.IntN(parts) {
			b.WriteString(pick("/", "/", "/", "//", "") + pick("a", "a", "b", "ab", "a?x", "a#", "ä", ""))
		}
		return b.String()
	}
	var index PrefixIndex
	var all []*RSE
	for i := range 60 {
		r := &RSE{Name: fmt.Sprint("R", i)}
		for range random.IntN(4) {
			r.Protocols = append(r.Protocols, Protocol{
				Scheme: pick("davs", "srm"), Hostname: pick("one", "https://one", "localhost", "[::1]"), Port: 1 + random.IntN(2), Prefix: path(4),
			})
		}
		index.Add(r)
		all = append(all, r)
	}
	matches := 0
	for range 3000 {
		pfn := pick("davs://", "DAVS://", "srm://", "davs:") + pick("one", "localhost", "", "[::1]", "two") + pick("", ":1", ":x") +
			pick("", "", "/srm/managerv2?SFN=") + path(6)
		var want []*RSE
		for _, r := range all {
			_, whole := r.WholePathOfPFN(pfn)
			_, withHash := r.PathOfPFN(pfn, true)
			_, withoutHash := r.PathOfPFN(pfn, false)
			if whole || withHash || withoutHash {
				want = append(want, r)
			}
		}
		got, valid := index.Find(pfn)
		_, err := ParsePFN(pfn, true)
		require.Equal(t, err == nil, valid, pfn)
		require.Equal(t, want, got, pfn)
		matches += len(got)
	}
	require.Greater(t, matches, 1000)
}

func TestPrefixIndexSkipsOtherPrefixesOfAHost(t *testing.T) {
	allocations := func(rses int) float64 {
		var index PrefixIndex
		for i := range rses {
			index.Add(&RSE{Protocols: []Protocol{{Scheme: "davs", Hostname: "one", Port: 443, Prefix: fmt.Sprint("/data/", i)}}})
		}
		return testing.AllocsPerRun(100, func() { index.Find("davs://one:443/data/0/file") })
	}
	require.Less(t, allocations(1000), 2*allocations(1))
}
