package command

import (
	"fmt"
	"slices"
	"testing"

	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"
)

func TestItems(t *testing.T) {
	files, children, names := make([]*NewFile, 80), make([]*Child, 80), make([]*ReplicaName, 80)
	at, pfns, changes := make([]*ReplicaAt, 80), make([]string, 80), make([]*ReplicaChange, 80)
	keys := map[string]string{"a": "1", "b": "2", "c": "3", "d": "4"}
	many := map[string]string{}
	for i := range 100 {
		many[fmt.Sprint(i)] = "1"
	}
	for _, c := range []struct {
		c    proto.Message
		want int
	}{
		{&AddReplicas{Files: files}, 80},
		{&AddReplicasReporting{Files: files[:1]}, 1},
		{&AddReplicas{Files: slices.Repeat([]*NewFile{{Meta: keys}}, 80)}, 80},
		{&AddReplicas{Files: []*NewFile{{Meta: many}}}, 4},
		{&UpdateReplicaStates{Files: changes}, 80},
		{&UpdateReplicaStatesIf{Update: &UpdateReplicaStates{Files: changes}}, 80},
		{&DeleteReplicas{Files: names}, 80},
		{&DeleteReplicasIf{Deletion: &DeleteReplicas{Files: names}}, 80},
		{&DeclareBad{Pfns: pfns}, 80},
		{&DeclareBad{Replicas: at}, 80},
		{&DeclareBadPFNs{Pfns: pfns}, 80},
		{&DeclareSuspicious{Replicas: at}, 80},
		{&SetTombstones{Replicas: at}, 80},
		{&Quarantine{Files: make([]*Quarantine_File, 80)}, 80},
		{&ReleaseQuarantined{Paths: pfns}, 80},
		{&DetachDIDs{Children: make([]*DIDName, 80)}, 80},
		{&AttachDIDs{Attachments: []*Attachment{{Children: children}, {Children: []*Child{{File: &NewFile{Meta: keys}}}}}}, 81},
		{&AttachDIDs{Attachments: slices.Repeat([]*Attachment{{}}, 80)}, 80},
		{&AddDIDs{Dids: []*NewCollection{{Meta: keys, Children: children}, {}}}, 80},
		{&SetMetadata{Dids: slices.Repeat([]*DIDMetadata{{Set: keys, Delete: []string{"e"}}}, 80)}, 80},
		{&SetMetadata{Dids: []*DIDMetadata{{Set: many}}}, 4},
		{&AddRules{Dids: make([]*DIDName, 8)}, 80},
		{&ReportDeletions{Reports: make([]*JobReport, 80)}, 80},
		{&Import{Distances: make([]*SetDistance, 70), Accounts: make([]*UpdateAccount, 5), Identities: make([]*AddIdentity, 5)}, 80},
		{&Import{Rses: []*ImportedRSE{{Protocols: make([]*ProtocolSettings, 2), Attributes: many}}}, 13},
		{&SetDIDStatus{}, 0},
	} {
		require.Equal(t, c.want, Items(c.c), "%T", c.c)
	}
}
