package main

import (
	"context"
	"fmt"
	"slices"
	"strings"
)

// mostItems is the default of --max-items.
const mostItems = 10_000

// The formats of numbered names in the scope lab. mostItems long names nearly fill the largest command.
var (
	longName      = strings.Repeat(strings.Repeat("d", 229)+"/", 3) + "f%05d"
	containedName = strings.Repeat("d", 244) + "%06d"
)

// listOf returns a JSON list of the items with the numbers from first on. format has a verb for the number.
func listOf(first, count int, format string) string {
	list := []byte{'['}
	for i := first; i < first+count; i++ {
		list = append(fmt.Appendf(list, format, i), ',')
	}
	return string(list[:len(list)-1]) + "]"
}

// inLab returns a DID of the scope lab, with further fields.
func inLab(name string, fields ...string) string {
	return "{" + strings.Join(append([]string{`"scope":"lab","name":"` + name + `"`}, fields...), ",") + "}"
}

const fileFields = `"bytes":1,"adler32":"00000001"`

// setUp chooses the slow follower, and makes the accounts, the scope lab of ann, and three RSEs with a protocol.
func (t *trial) setUp(ctx context.Context) (err error) {
	if t.slow, err = t.fleet.follower(ctx); err != nil {
		return err
	}
	t.healthy = slices.DeleteFunc(slices.Clone(t.fleet.nodes), func(p *process) bool { return p == t.slow })
	if t.callers, err = t.fleet.addAccounts(ctx, "ann", "bob"); err != nil {
		return err
	}
	requests := []string{"POST /accounts/ann/path_scopes/lab"}
	for _, rse := range []string{"A", "B", "C"} {
		requests = append(requests, "POST /rses/"+rse+" {}",
			"POST /rses/"+rse+`/attr/lfn2pfn_algorithm {"value":"identity"}`,
			"POST /rses/"+rse+`/attr/application_accounts {"value":"ann"}`,
			"POST /rses/"+rse+`/protocols/davs {"hostname":"localhost","port":443,"prefix":"/`+rse+`/","impl":"rucio.rse.protocols.gfal.Default",`+
				`"domains":{"wan":{"read":1,"write":1,"delete":1,"third_party_copy_read":1,"third_party_copy_write":1}}}`,
			"POST /accounts/ann/limits/local/"+rse+` {"bytes":-1}`, "POST /accounts/root/limits/local/"+rse+` {"bytes":-1}`)
	}
	return t.callAll(ctx, append(requests, `POST /rses/A/attr/ANY {"value":true}`)...) // /dirac/addfiles makes rules for it
}

// load adds those parts to the catalogue that it lacks.
func (t *trial) load(ctx context.Context, parts []string) error {
	for _, part := range parts {
		if t.loaded[part] {
			continue
		}
		t.loaded[part] = true
		if err := t.callAll(ctx, catalogueParts[part]()...); err != nil {
			return fmt.Errorf("load %s: %w", part, err)
		}
	}
	return nil
}

// catalogueParts has the requests that make each part of the catalogue.
var catalogueParts = map[string]func() []string{
	"calibration": calibrationFile,
	"replicated":  replicatedFiles,
	// Each of these datasets takes a recursive change of 16 MB.
	"sets": func() (requests []string) {
		for n := range 10 {
			name := fmt.Sprint("set", n)
			requests = append(requests, newDataset(name, name+".%d", 4000, 500, longNote(4000))...)
		}
		return requests
	},
	// A change of all these files writes 60 MB.
	"heavy": func() []string { return newDataset("heavy", "heavy%d", mostItems, 500, longNote(6000)) },
	// These files have the largest metadata, and the largest values that group_by accepts.
	"largest": func() []string {
		return newDataset("largest", "largest%d", 1000, 50, `"label":"%04000[1]d",`+longNote(61_000))
	},
	"long": func() []string { return newDataset("long", longName, mostItems, 1000, longNote(2000)) },
	// These files have as many keys as a command reads for free.
	"keys": func() []string { return newDataset("keys", "keys%d", 5000, 250, shortKeys(850)) },
	// This container has the most datasets whose files can be listed. Each file is in a tenth of them.
	"container": func() []string {
		requests := append(newDataset("shared", "shared%d", 10, 10, ""), `POST /dids/lab/container {"type":"CONTAINER"}`)
		for first := 0; first < 100_000; first += 2500 {
			file := `"dids":[` + inLab(fmt.Sprint("shared", first/mostItems)) + `]`
			requests = append(requests, "POST /dids "+listOf(first, 2500, inLab(containedName, `"type":"DATASET"`, file)),
				`POST /dids/lab/container/dids {"dids":`+listOf(first, 2500, inLab(containedName))+`}`)
		}
		return requests
	},
}

// newDataset returns the requests that make a dataset of new files at the RSE A.
func newDataset(name, file string, count, perRequest int, meta string) []string {
	requests := []string{"POST /dids/lab/" + name + ` {"type":"DATASET"}`}
	for first := 0; first < count; first += perRequest {
		files := listOf(first, perRequest, inLab(file, fileFields, `"meta":{`+meta+`}`))
		requests = append(requests, "POST /dids/lab/"+name+`/dids {"rse":"A","dids":`+files+`}`)
	}
	return requests
}
