package node

import (
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
	"google.golang.org/protobuf/proto"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/cluster"
	"github.com/dapple-catalogue/dapple/cluster/health"
	"github.com/dapple-catalogue/dapple/command"
)

func TestCommandsForAnyLevel(t *testing.T) {
	encode := func(m proto.Message) []byte {
		b, err := proto.Marshal(m)
		require.NoError(t, err)
		return b
	}
	once := func(t command.Type, payload []byte) []byte {
		return encode(&command.Once{Type: uint32(t), Payload: payload})
	}
	setting := &command.Setting{Name: "a", Value: "b"}
	options := encode(&command.SetSetting{Options: []*command.Setting{setting}})

	assert.True(t, isForAnyLevel(command.TypeSetSetting, encode(&command.SetSetting{Setting: setting})))
	assert.True(t, isForAnyLevel(command.TypeOnce, once(command.TypeRevokeToken, nil)))
	assert.True(t, isForAnyLevel(command.TypeOnce, once(command.TypeSetMetadata, nil)), "a login at an issuer")
	assert.False(t, isForAnyLevel(command.TypeOnce, once(command.TypeSetMetadata, options)))
	assert.False(t, isForAnyLevel(command.TypeOnce, once(command.TypeAddReplicas, nil)))
	assert.False(t, isForAnyLevel(command.TypeOnce, once(command.TypeSetSetting, options)))
	assert.False(t, isForAnyLevel(command.TypeSetSetting, options))
	assert.False(t, isForAnyLevel(command.TypeNoteAccess, nil))
}

func TestLevelWithoutAnObstacleAmongTheMembers(t *testing.T) {
	status := cluster.Status{Writes: &health.Writes{}, Members: []cluster.MemberStatus{{Reachable: true, Features: kv.PreviousFeatureLevel}}}
	assert.Equal(t, "the level is about to rise", levelObstacles(status, "new", false))
	status.Writes = &health.Writes{Cause: health.DiskLow, Reason: "the disk is full"}
	assert.Equal(t, "the cluster accepts no writes: the disk is full", levelObstacles(status, "new", false))
}
