package command

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"google.golang.org/protobuf/proto"
)

var exampleLevels = fieldLevels{
	"dapple.command.AddReplicas.report_versions": 20,
	"dapple.command.NewFile.sha256":              21,
	"dapple.command.DeleteReplicas.report":       22,
}

func TestLevelThatFieldsNeed(t *testing.T) {
	for want, c := range map[uint64]proto.Message{
		0:  &AddReplicas{Rse: "A", Files: []*NewFile{{Name: "a"}}},
		20: &AddReplicas{ReportVersions: true},
		21: &AddReplicas{ReportVersions: true, Files: []*NewFile{{Name: "a"}, {Sha256: "5a"}}},
		22: &DeleteReplicasIf{Deletion: &DeleteReplicas{Report: true}},
	} {
		assert.Equal(t, want, exampleLevels.highestIn(c.ProtoReflect()))
	}
}

func TestFieldsAboveALevelAreCleared(t *testing.T) {
	whole := &AddReplicas{ReportVersions: true, Files: []*NewFile{{Name: "a", Sha256: "5a"}}}
	for level, want := range map[uint64]proto.Message{
		19: &AddReplicas{Files: []*NewFile{{Name: "a"}}},
		20: &AddReplicas{ReportVersions: true, Files: []*NewFile{{Name: "a"}}},
		21: whole,
	} {
		c := proto.Clone(whole)
		exampleLevels.clearAbove(c.ProtoReflect(), level)
		assert.True(t, proto.Equal(want, c), "level %d leaves %v", level, c)
	}

	nested := &DeleteReplicasIf{Deletion: &DeleteReplicas{Report: true}}
	exampleLevels.clearAbove(nested.ProtoReflect(), 21)
	assert.False(t, nested.Deletion.Report)
}
