package rucio

import (
	"bytes"
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/names"
	"github.com/dapple-catalogue/dapple/catalogue/query"
	"github.com/dapple-catalogue/dapple/catalogue/rse"
	"github.com/dapple-catalogue/dapple/command"
)

var bodySeeds = []string{
	`{"rse": "ONE", "files": [{"scope": "s", "name": "a", "bytes": 5, "adler32": "0cc737eb"}]}`,
	`{"rse": "ONE", "files": [{"scope": "s", "name": "\u0061\n", "bytes": 5e0, "meta": {"x": [1, null, {"y": -0.5E+7}]}}], "rse": null}`,
	`{"files": [{}, [], "", 0, -1, true, null]}`, `{"a":"\ud800","b":"\"\\\/\b"}`, `[]`, ``, `{`, `{"a":01}`, `{"a":1.}`, `{"a":.5}`, "{\"a\":\"\x01\"}",
	"{\"\xff\": 1}", `{"a" : 1 , "b":[ ] } `, `{"a":1,}`, `nul`, `{"a":tru}`, `{"a":+1}`, "{\"a\":\"\u00e9\u2028\"}",
}

// The scanner and encoding/json accept the same inputs as JSON, and read the same values.
func FuzzScanObject(f *testing.F) {
	for _, seed := range bodySeeds {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		got, err := ScanObject(raw)
		want := CheckJSON(raw, '{', "dictionary")
		if (err == nil) != (want == nil) {
			t.Fatalf("scanner: %v, encoding/json: %v", err, want)
		}
		if err != nil {
			if command.CodeOf(err) != command.CodeOf(want) {
				t.Fatalf("scanner: %v, encoding/json: %v", err, want)
			}
			return
		}
		var fields map[string]json.RawMessage
		require.NoError(t, json.Unmarshal(raw, &fields))
		require.Len(t, got, len(fields))
		for key, value := range fields {
			require.Equal(t, string(value), string(got[key]))
		}
	})
}

// plainFile is a file as encoding/json reads it.
type plainFile struct {
	Scope, Name string
	Bytes       float64
	Adler32     string
	MD5         string
	PFN         string
	State       string
}

// For any input, the decoder of registrations returns valid files or an error with a code, and it
// reads the same as encoding/json.
func FuzzAddReplicasBody(f *testing.F) {
	for _, seed := range bodySeeds {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		fields, err := ScanObject(raw)
		if err != nil {
			return
		}
		files, err := new(ReplicaWrite).readNewFiles(fields["files"], 1000)
		if err != nil {
			if code := command.CodeOf(err); code == command.CodeInternal {
				t.Fatalf("an error without code: %v", err)
			}
			return
		}
		var plain []map[string]json.RawMessage
		require.NoError(t, json.Unmarshal(fields["files"], &plain))
		require.Len(t, plain, len(files))
		for i, file := range files {
			require.NoError(t, names.Validate("name", file.Name))
			require.NoError(t, names.Validate("scope", file.Scope))
			var want plainFile
			for key, field := range map[string]any{
				"scope": &want.Scope, "name": &want.Name, "bytes": &want.Bytes, "adler32": &want.Adler32, "md5": &want.MD5, "pfn": &want.PFN, "state": &want.State,
			} {
				if value, found := plain[i][key]; found {
					require.NoError(t, json.Unmarshal(value, field), "%s", value)
				}
			}
			got := plainFile{file.Scope, file.Name, float64(file.Bytes), file.Adler32, file.Md5, file.Pfn, ""}
			if file.State != 0 {
				got.State = string(rune(file.State))
			}
			require.Equal(t, want, got)
		}
	})
}

func TestScannerDepth(t *testing.T) {
	for depth, ok := range map[int]bool{100: true, maxJSONDepth - 1: true, maxJSONDepth: false, maxJSONDepth + 10: false} {
		raw := `{"b":[[],{}],"a":` + strings.Repeat("[", depth) + strings.Repeat("]", depth) + `}`
		_, err := ScanObject([]byte(raw))
		require.Equal(t, ok, err == nil, "depth %d", depth)
		require.Equal(t, ok, json.Valid([]byte(raw)), "depth %d", depth)
	}
}

func benchBody(n int) []byte {
	var b bytes.Buffer
	b.WriteString(`{"rse": "ONE", "files": [`)
	for i := range n {
		if i > 0 {
			b.WriteString(", ")
		}
		fmt.Fprintf(&b, `{"scope": "data24", "name": "run%06d/file.%06d.root", "bytes": %d, "adler32": "%08x", "md5": "%032x"}`, i/100, i, i*1000, i, i)
	}
	b.WriteString("]}")
	return b.Bytes()
}

func BenchmarkDecodeNewFiles(b *testing.B) {
	raw := benchBody(1000)
	b.SetBytes(int64(len(raw)))
	b.ReportAllocs()
	for range b.N {
		fields, err := ScanObject(raw)
		if err != nil {
			b.Fatal(err)
		}
		if files, err := new(ReplicaWrite).readNewFiles(fields["files"], 1000); err != nil || len(files) != 1000 {
			b.Fatal(len(files), err)
		}
	}
}

func BenchmarkEncodeListedFile(b *testing.B) {
	one, two := &rse.RSE{Name: "SITE-ONE_DATADISK", Type: "DISK"}, &rse.RSE{Name: "SITE-TWO_DATADISK", Type: "DISK"}
	file := &query.ListedFile{
		Scope: "data24", Name: "run000001/file.000001.root", Bytes: 123456789, Adler32: "0cc737eb", MD5: "d41d8cd98f00b204e9800998ecf8427e",
		PFNs: []query.ListedPFN{
			{PFN: "davs://one.example:443/dav/rucio/data24/00/00/run000001/file.000001.root", RSE: one, Domain: "wan"},
			{PFN: "davs://two.example:443/dav/rucio/data24/00/00/run000001/file.000001.root", RSE: two, Domain: "wan"},
		},
		Replicas: []query.ListedReplica{{RSE: one, State: command.StateAvailable}, {RSE: two, State: command.StateAvailable}},
	}
	encoder := NewReplicaEncoder(-1, false, false, false)
	buffer := encoder.AppendFile(nil, file)
	b.SetBytes(int64(len(buffer)))
	b.ReportAllocs()
	for range b.N {
		buffer = encoder.AppendFile(buffer[:0], file)
	}
}

func TestTooManyItemsNameTheFieldAndTheFlag(t *testing.T) {
	const item = `{"scope": "s", "name": "a", "bytes": 1, "state": "A"}`
	list := json.RawMessage("[" + item + "," + item + "]")
	body := Object{"rse": json.RawMessage(`"ONE"`), "files": list, "dids": list}
	_, added := new(ReplicaWrite).Registration(body, 1)
	_, _, updated := new(ReplicaWrite).StateChanges(body, 1)
	_, _, deleted := new(ReplicaWrite).Deletion(body, 1)
	for _, err := range []error{added, updated, deleted} {
		require.EqualError(t, err, "'files' has more than 1 items: send them in parts (--max-items)")
	}
	_, err := (&Fields{Object: body}).LooseDIDs(nil, 1)
	require.EqualError(t, err, "'dids' has more than 1 items: send them in parts (--max-items)")
}

// The scanner tests eight bytes at once, so try each byte at each position of a word.
func TestScannerSeesEachByteOfAString(t *testing.T) {
	for at := range 17 {
		for ch := range 256 {
			raw := []byte(`{"key": "` + strings.Repeat("a", 30) + `"}`)
			raw[len(`{"key": "`)+at] = byte(ch)
			_, err := ScanObject(raw)
			require.Equal(t, json.Valid(raw) && utf8.Valid(raw), err == nil, "%q", raw)
		}
	}
}
