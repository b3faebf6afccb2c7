package main

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"strconv"

	"github.com/dapple-catalogue/dapple/client"
)

const (
	scope        = "data18_13TeV"
	rseCount     = 100
	datasetFiles = 1000
	// runs is how many run numbers there are; runStep, which has no factor in common with it, brings them out of order, so that datasets
	// do not come in the order of their names.
	runs, runStep = 10_000_000, 7_654_321
)

func rseName(i int) string { return fmt.Sprintf("SITE%03d_DATADISK", i) }

// datasetName is the name of a dataset, as data of an experiment are named.
func datasetName(d int) string {
	return fmt.Sprintf("data18_13TeV.%08d.physics_Main.AOD.r13286", d*runStep%runs)
}

// fileName is the name of a file in a dataset. In every other dataset it has a number, and in the rest its GUID.
func fileName(d, i int) string { return nameIn(datasetName(d), d, i) }

// nameIn does without fmt, because the load shares its processors with the nodes.
func nameIn(dataset string, d, i int) string {
	if d%2 == 1 {
		return dataset + "." + guidOf(d, i) + ".root"
	}
	return dataset + "._" + strconv.Itoa(1_000_000 + i)[1:] + ".root.1"
}

func guidOf(d, i int) string {
	n := scatter(^uint64(d*datasetFiles + i))
	return hex.EncodeToString(binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, n), scatter(n)))
}

// places are the two RSEs of a dataset.
func places(d int) (first, second int) {
	first = d % rseCount
	return first, (first + 1 + int(scatter(uint64(d))%(rseCount-1))) % rseCount
}

// datasetOf makes the files of a dataset with sizes, checksums and GUIDs that do not repeat, since what repeats compresses.
func datasetOf(d int) []client.NewFile {
	files, dataset := make([]client.NewFile, datasetFiles), datasetName(d)
	for i := range files {
		n := scatter(uint64(d*datasetFiles + i))
		adler32 := strconv.FormatUint(1<<32|n&(1<<32-1), 16)[1:]
		files[i] = client.NewFile{Scope: scope, Name: nameIn(dataset, d, i), Bytes: 100_000_000 + n>>32, Adler32: adler32, Meta: map[string]any{"guid": guidOf(d, i)}}
	}
	return files
}

// scatter makes a number of another that looks like chance (splitmix64).
func scatter(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
