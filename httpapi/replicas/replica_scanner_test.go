package replicas

import (
	"testing"

	"github.com/dapple-catalogue/dapple/command"
	"github.com/dapple-catalogue/dapple/httpapi/edge"
	"github.com/dapple-catalogue/dapple/httpapi/rucio"
)

func FuzzReplicaLists(f *testing.F) {
	f.Add([]byte(`{"rse": "ONE", "files": [{"scope": "s", "name": "a", "bytes": 5, "adler32": "0cc737eb", "state": "A"}]}`))
	f.Add([]byte(`{"replicas": [{"scope": "s", "name": "a", "rse": "ONE"}], "pfns": ["davs://h/p"], "rse_id": 7}`))
	f.Add([]byte(`{"dids": [{"scope": "s", "name": "a"}], "schemes": ["root"], "client_location": {"site": "x"}, "nrandom": 3, "updated_after": 7}`))
	f.Fuzz(func(t *testing.T, raw []byte) {
		fields, err := rucio.ScanObject(raw)
		if err != nil {
			return
		}
		list := rucio.Fields{Object: fields}
		new(replicaListing).readBody(&list, 100, func(string) bool { return false })
		for _, err := range []error{
			list.Err,
			third(new(rucio.ReplicaWrite).StateChanges(fields, 100)),
			third(new(rucio.ReplicaWrite).Deletion(fields, 100)),
			second((&rucio.Fields{Object: fields}).LooseDIDs(nil, 100)),
			third(decodeTargets(&rucio.Fields{Object: fields}, 100, "replicas", "pfns")),
			second(readQuarantine(&rucio.Fields{Object: fields}, 100)),
		} {
			if err != nil && edge.CodeOf(err) == command.CodeInternal {
				t.Fatalf("an error without code: %v", err)
			}
		}
	})
}

func second[T any](_ T, err error) error { return err }

func third[T, U any](_ T, _ U, err error) error { return err }
