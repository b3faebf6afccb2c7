package account

import (
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/dapple-catalogue/dapple/test/kit/testpage"
)

func TestReferenceOfPermissions(t *testing.T) {
	const page = "../../docs/reference/permissions.md"
	byPermission := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(actions)) {
		text := actions[name].permission.text
		byPermission[text] = append(byPermission[text], testpage.Code(name))
	}
	table := testpage.Header("permission", "actions")
	for _, text := range slices.Sorted(maps.Keys(byPermission)) {
		table += testpage.Row(testpage.Code(text), strings.Join(byPermission[text], ", "))
	}
	testpage.CheckTable(t, page, "default permissions", table)
	testpage.CheckTable(t, page, "policies", "The policies are `"+strings.Join(slices.Sorted(maps.Keys(policies)), "`, `")+"`.\n")
}
