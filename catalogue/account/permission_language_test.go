package account

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/catalogue/txtest"
	"github.com/dapple-catalogue/dapple/command"
)

// Each condition holds for some and not for others.
func TestPermissions(t *testing.T) {
	tx := accountStore()
	for _, attribute := range [][2]string{{"country-de", "admin"}, {"cloud-x", "user"}, {"group", "ops"}, {"off", "false"}} {
		tx.Put(accountAttributeKey("joe", attribute[0]), []byte(attribute[1]))
	}
	disk := storage{
		name: "DESY_DATADISK", attributes: map[string]string{"country": "de", "type": "DATADISK", "approvers": "ann,joe"},
		owner: "joe", roomy: "joe", uploader: "joe",
	}
	for text, want := range map[string]bool{
		"root": false, "anyone": true, "admin": false, "self": true, "owner": true, "room": true, "uploader": true,
		"scope:user.joe": true, "scope:user.*": true, "scope:*.joe": true, "scope:*er.*": true, "scope:mock": false,
		"rse:DESY_DATADISK": true, "rse:*DATADISK": true, "rse:*TAPE": false,
		"rse:type=DATADISK": true, "rse:type=TAPE|DATADISK": true, "rse:type=TAPE": false, "rse:none=x": false,
		"listed:approvers": true, "listed:none": false,
		"attribute:group": true, "attribute:group=ops": true, "attribute:group=dev|ops": true, "attribute:group=dev": false,
		"attribute:off": false, "attribute:off=False": true, "attribute:none": false,
		"attribute:country-{country}=admin": true, "attribute:country-{none}=admin": false, "attribute:group-{country}": false,
		"attribute:cloud-*=user": true, "attribute:cloud-*=admin": false,
		"admin or self": true, "self and admin": false, "admin and self or owner and room": true, "self and admin or root": false,
	} {
		p, err := parsePermission(text)
		require.NoError(t, err, text)
		allowedBy, err := p.findAlternative(&accessRequest{v: tx, account: "joe", objects: []string{"joe"}, object: disk})
		if strings.HasPrefix(text, "scope:") {
			allowedBy, err = p.findAlternative(&accessRequest{v: tx, account: "joe", objects: []string{"user.joe"}, object: disk})
		}
		require.NoError(t, err, text)
		require.Equal(t, want, allowedBy != nil, text)
	}
}

// costly is an object whose RSEs take long to find.
type costly struct{ calls int }

func (c *costly) Places(kv.View) ([]Place, error) {
	c.calls++
	return []Place{{"DISK", storage{}}}, nil
}

// However many conditions a permission has, the RSEs are found once.
func TestPlacesAreFoundOnce(t *testing.T) {
	tx, object := accountStore(), &costly{}
	kv.PutFeatureLevel(tx, kv.Level9)
	set(t, tx, "del_rule", "admin or "+strings.Repeat("rse:TAPE or ", 62)+"rse:DISK")
	require.NoError(t, AuthorizeOn(tx, "joe", ActionDeleteRule, object, "ann"))
	require.Equal(t, 1, object.calls)
}

func TestPermissionsThatAreNone(t *testing.T) {
	for text, why := range map[string]string{
		"":                    "is not 1 to 64 conditions",
		"admin or":            "is not 1 to 64 conditions",
		"admin xor self":      "'xor' stands where 'or' or 'and' must be",
		"(admin)":             "'(admin)' is no condition",
		"admin:x":             "'admin:x' is no condition",
		"attribute":           "'attribute' is no condition",
		"attribute:":          "'attribute:' is no condition",
		"rse:":                "'rse:' is no condition",
		"everyone":            "'everyone' is no condition: there are root, admin",
		"attribute:{country":  "'attribute:{country' is no condition",
		"attribute:country}x": "'attribute:country}x' is no condition",
		strings.Repeat("admin or ", 64) + "admin": "is not 1 to 64 conditions",
	} {
		_, err := parsePermission(text)
		require.ErrorContains(t, err, why, text)
	}
}

// set stores a setting as catalogue.SetSetting does.
func set(t *testing.T, tx *txtest.Tx, name, value string) {
	t.Helper()
	require.NoError(t, CheckPermission(name, value))
	require.NoError(t, MayChangePermission(tx, name, value))
	kv.PutSetting(tx, SettingPermission+name, value)
}

// A setting for an action counts more than the policy, and both count since kv.Level9.
func TestPermissionSettings(t *testing.T) {
	tx := accountStore()
	kv.PutFeatureLevel(tx, kv.Level9)
	may := func(account string, action Action, objects ...string) bool {
		return Authorize(tx, account, action, objects...) == nil
	}
	require.False(t, may("joe", ActionAddScope, "joe"))
	set(t, tx, "policy", "cms")
	require.True(t, may("joe", ActionAddScope, "joe"))
	require.False(t, may("ann", ActionAddScope, "joe"), "an admin")
	require.True(t, may("ann", ActionAddDistance), "the policy leaves it as it is")
	set(t, tx, "add_scope", "admin")
	require.False(t, may("joe", ActionAddScope, "joe"))
	require.True(t, may("ann", ActionAddScope, "joe"))
	set(t, tx, "add_scope", "root")
	require.False(t, may("ann", ActionAddScope, "joe"))
	require.True(t, may(Root, ActionAddScope, "joe"))
	require.False(t, may("sue", ActionAddDID, "mock"), "suspended")

	kv.PutFeatureLevel(tx, kv.Level8)
	require.True(t, may("ann", ActionAddScope, "joe"))
}

func TestRefusedPermissionSettings(t *testing.T) {
	tx := accountStore()
	for _, c := range []struct{ name, value, why string }{
		{"policy", "alice", "there is no policy 'alice': choose from atlas, belleii, cms, escape, generic"},
		{"add_rses", "admin", "there is no permission 'add_rses': choose from policy, add_account, add_account_identity"},
		{"add_rse", "admin or", "permission for add_rse: 'admin or' is not 1 to 64 conditions"},
		{"add_rse", "owner", "'owner' does not fit, because this action is about nothing that a condition could ask for"},
		{"add_replicas", "admin or uploader", "'uploader' does not fit, because this action is about an RSE and new replicas"},
		{"add_did", "attribute:country-{country}=admin", "does not fit, because this action is about a scope"},
		{"add_attribute", "anyone", "each account could make itself root"},
		{"set_setting", "anyone", "there is no permission 'set_setting'"},
	} {
		err := CheckPermission(c.name, c.value)
		require.Equal(t, command.CodeInvalidValue, command.CodeOf(err), c.value)
		require.ErrorContains(t, err, c.why)
	}
	err := MayChangePermission(tx, "add_rse", "attribute:group=ops or attribute:team-*")
	require.EqualError(t, err, "permission for add_rse: no account has 'attribute:group=ops', so that only root could do it: "+
		"give the attribute to an account first, or set the permission to 'root'")
	tx.Put(accountAttributeKey("joe", "team-x"), []byte("yes"))
	require.NoError(t, MayChangePermission(tx, "add_rse", "attribute:group=ops or attribute:team-*"))
	require.NoError(t, MayChangePermission(tx, "add_rse", "attribute:group=ops or admin"))
	require.NoError(t, MayChangePermission(tx, "add_rse", "root"))
	require.NoError(t, MayChangePermission(tx, "add_rse", ""))
}

// Every permission of a policy is also valid as a setting.
func TestPolicies(t *testing.T) {
	for name, policy := range policies {
		for action, text := range policy {
			require.NoError(t, CheckPermission(action, text), name)
		}
	}
}
