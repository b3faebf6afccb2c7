package account

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
)

func TestApplicationsNeedLevel12AndTheList(t *testing.T) {
	listed := storage{name: "DISK", owner: "joe", attributes: map[string]string{AttributeApplicationAccounts: "x,joe"}}
	unlisted := storage{name: "DISK", owner: "joe"}
	var gained []string
	for name, action := range actions {
		may := func(level uint64, at storage) bool {
			tx := accountStore()
			kv.PutFeatureLevel(tx, level)
			allowed, err := May(tx, "joe", action, at, "joe")
			require.NoError(t, err)
			return allowed
		}
		before := may(kv.Level11, unlisted)
		require.Equal(t, before, may(kv.Level11, listed), name)
		require.Equal(t, before, may(kv.Level12, unlisted), name)
		if may(kv.Level12, listed) != before {
			gained = append(gained, name)
		}
	}
	require.ElementsMatch(t, []string{
		"add_replicas", "update_replicas_states", "delete_replicas", "declare_bad_file_replicas", "del_rule", "update_rule", "move_rule", "reduce_rule",
	}, gained)
	require.ErrorContains(t, CheckPermissionAt(kv.Level11, "delete_replicas", "owner"), "does not fit")
	require.NoError(t, CheckPermissionAt(kv.Level12, "delete_replicas", "owner"))
}

func TestRefusalsExplainSinceLevel12(t *testing.T) {
	const opening = "Account joe can not add data identifiers to it's:n. "
	tx := accountStore()
	kv.PutFeatureLevel(tx, kv.Level11)
	require.EqualError(t, Authorize(tx, "joe", ActionAttach, "it's", "n"), opening)
	kv.PutFeatureLevel(tx, kv.Level12)
	require.EqualError(t, Authorize(tx, "joe", ActionAttach, "it's", "n"), opening+"It does not own the scope it's. "+
		"The action attach_dids needs 'admin or owner or scope:mock'. See `dapple account may joe attach_dids 'it'\\''s'`. ")
	require.ErrorContains(t, Authorize(tx, "sue", ActionAddRSE), "suspended")
	require.ErrorContains(t, Authorize(tx, "joe", ActionAddJoinToken), "The condition is 'root'")
}
