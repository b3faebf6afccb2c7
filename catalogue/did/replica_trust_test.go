package did

import (
	"reflect"
	"testing"

	"github.com/dapple-catalogue/dapple/command"
)

func TestRecordHasTheOldestFormatThatHoldsItsReplicas(t *testing.T) {
	for name, c := range map[string]struct {
		second Replica
		format byte
	}{
		"plain":    {Replica{State: command.StateAvailable}, didFormat},
		"upload":   {Replica{State: command.StateCopying, Uploader: 4}, didFormatUploads},
		"claimed":  {Replica{State: command.StateCopying, Uploader: 4, Claimant: 300}, didFormatCustody},
		"verified": {Replica{State: command.StateAvailable, Verified: 900, Accessed: 7, Path: "/p"}, didFormatCustody},
	} {
		c.second.RSE = 2
		first := Replica{RSE: 1, State: command.StateAvailable, Created: 5, Updated: 5}
		if c.format == didFormatCustody {
			first.State, first.Leased = command.StateBeingDeleted, true // the eighth flag takes two bytes
		}
		d := &DID{Type: command.TypeFile, Replicas: []Replica{first, c.second}}
		record := AppendRecord(nil, d)
		got, err := ParseRecord(record)
		if err != nil || record[0] != c.format || !reflect.DeepEqual(got, d) {
			t.Errorf("%s: format %d, read %+v, %v; want format %d and %+v", name, record[0], got, err, c.format, d)
		}
	}
}
