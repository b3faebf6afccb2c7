package account

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// storage is an RSE with attributes, and files there.
type storage struct {
	name       string
	attributes map[string]string
	// owner, roomy and uploader are who owns the files, has room for them, and uploads them.
	owner, roomy, uploader string
}

func (s storage) Attribute(key string) (string, bool) {
	value, found := s.attributes[key]
	return value, found
}

func (s storage) Places(kv.View) ([]Place, error) { return []Place{{s.name, s}}, nil }

func (s storage) AreOwnedBy(_ kv.View, account string) (bool, error) { return account == s.owner, nil }

func (s storage) HaveRoom(_ kv.View, account string) (bool, error) { return account == s.roomy, nil }

func (s storage) AreUploadsOf(_ kv.View, account string) (bool, error) {
	return account == s.uploader, nil
}

// objectOf returns the object of an action about an RSE with the name.
func objectOf(action Action, objects []string) Object {
	if action.about&AboutRSE == 0 || len(objects) == 0 {
		return nil
	}
	return storage{name: objects[0]}
}

func TestAuthorize(t *testing.T) {
	tx := accountStore()
	// The accounts that may act: r is root, a the admin ann, j the user joe, who owns user.joe.
	for _, c := range []struct {
		action  Action
		objects []string
		who     string
	}{
		{ActionAddAccount, nil, "r"},
		{ActionUpdateAccount, []string{"email"}, "ra"},
		{ActionAddScope, []string{"joe"}, "ra"},
		{ActionRevokeTokens, []string{"joe"}, "raj"},
		{ActionRevokeTokens, []string{"ann"}, "ra"},
		{ActionAddRSE, nil, "ra"},
		{ActionAddDID, []string{"user.joe"}, "raj"},
		{ActionAddDID, []string{"other"}, "ra"},
		{ActionAddDID, []string{"mock"}, "raj"},
		{ActionAttachMany, []string{"mock"}, "ra"},
		{ActionAttach, []string{"user.joe", "ds"}, "raj"},
		{ActionSetMetadata, []string{"mock", "ds"}, "ra"},
		{ActionCloseDID, []string{"user.joe", "ds"}, "raj"},
		{ActionReopenDID, []string{"user.joe", "ds"}, "ra"},
		{ActionAddReplicas, []string{"CERN_DATADISK"}, "ra"},
		{ActionAddReplicas, []string{"CERN_SCRATCHDISK"}, "raj"},
		{ActionAddReplicas, []string{"CERN_USERDISK"}, "raj"},
		{ActionAddReplicas, []string{"MOCK"}, "raj"},
		{ActionAddReplicas, []string{"CERN_LOCALGROUPDISK"}, "raj"},
		{ActionAddReplicas, []string{"SCRATCHDISK_CERN"}, "ra"},
		{ActionUpdateReplicas, []string{"CERN_SCRATCHDISK"}, "ra"},
		{ActionDeleteReplicas, []string{"CERN_SCRATCHDISK"}, "ra"},
		{ActionDeclareBad, []string{"CERN_SCRATCHDISK"}, "r"},
		{ActionDeclareSuspicious, nil, "raj"},
		{ActionDeclareBadPFNs, nil, "r"},
		{ActionSetTombstones, nil, "ra"},
		{ActionQuarantine, []string{"MOCK"}, "ra"},
	} {
		for letter, account := range map[rune]string{'r': Root, 'a': "ann", 'j': "joe", 's': "sue", '-': ""} {
			want := command.CodeAccessDenied
			for _, w := range c.who {
				if w == letter {
					want = command.CodeOK
				}
			}
			require.Equal(t, want, command.CodeOf(AuthorizeOn(tx, account, c.action, objectOf(c.action, c.objects), c.objects...)), "%q %v by %q", c.action.refusal, c.objects, account)
		}
	}
	require.EqualError(t, Authorize(tx, "joe", ActionAddReplicas, "CF_PERM_1"), "Account joe can not add file replicas on CF_PERM_1. ")
	require.EqualError(t, Authorize(tx, "joe", ActionAddRSE), "Account joe can not add RSE. ")
	require.EqualError(t, Authorize(tx, "joe", ActionAttach, "s", "n"), "Account joe can not add data identifiers to s:n. ")
}

// Rules that changed with a feature level apply from there on and not before, so that an old log
// leads to the same state.
func TestPolicyByFeatureLevel(t *testing.T) {
	for level, who := range map[uint64]map[Action]string{
		0:         {ActionSetRSEUsage: "ra", ActionSetScopeOwner: "ra", ActionReopenDID: "ra"},
		kv.Level8: {ActionSetRSEUsage: "r", ActionSetScopeOwner: "raj", ActionReopenDID: "raj"},
	} {
		tx := accountStore()
		kv.PutFeatureLevel(tx, level)
		for action, may := range who {
			for letter, account := range map[string]string{"r": Root, "a": "ann", "j": "joe", "s": "sue", "-": ""} {
				want := command.CodeAccessDenied
				if strings.Contains(may, letter) {
					want = command.CodeOK
				}
				require.Equal(t, want, command.CodeOf(Authorize(tx, account, action, "user.joe")), "level %d, %q by %q", level, action.refusal, account)
			}
			require.Equal(t, command.CodeAccessDenied, command.CodeOf(Authorize(tx, "joe", action, "other")), "level %d, %q", level, action.refusal)
		}
	}
}
