//go:build !windows

package kills

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"
)

// withoutRow lists the commands that need no row, by the reason. A name that ends with * stands for a whole group.
var withoutRow = map[string][]string{
	"it changes neither a stored file nor a replica": {
		"login", "logout", "whoami", "context *", "ls", "usage", "report *", "changes", "dump", "scope *", "account *", "subscription *",
		"did list", "did show", "did locations", "did content", "did files", "did add", "did attach", "did close", "did reopen",
		"replica list", "replica list-bad", "replica list-waiting", "replica history",
		"rule list", "rule show", "rule locks", "trash list",
		"rse list", "rse show", "rse usage", "rse accounts", "rse add", "rse update", "rse attribute", "rse protocol", "rse limit",
		"rse distance", "rse transfers", "rse shares", "rse protocols", "rse set-protocol", "rse delete-protocol", "rse export",
		"rse import", "rse quarantined", "rse release",
		"serve", "dev", "notify", "skip-entry", "health", "shadow", "cluster *", "cluster-key", "tls *", "join-token", "token *",
		"completion", "man", "version",
	},
	"it only adds copies or records": {"get", "import", "replica add", "replica restore", "rule add", "rule wait", "rule approve", "did restore"},
	"each of its writes is complete by itself": {
		"did meta", "did detach", "replica state", "replica delete", "replica bad", "replica suspicious",
		"rule update", "rule move", "rule deny", "rule delete", "rse delete", "rse mark", "verify", "check",
	},
	"the user gives the content up":             {"trash empty"},
	"it changes only records of its own making": {"bench", "migrate"},
	"test/custody kills it":                     {"mover"},
}

// listCommands returns the commands without subcommands. A test of cmd/dapple/program checks that the page has them all.
func listCommands(t *testing.T) (commands []string) {
	page, err := os.ReadFile("../../docs/reference/commands.md")
	require.NoError(t, err)

	for _, heading := range regexp.MustCompile(`(?m)^#+ dapple (.+)$`).FindAllStringSubmatch(string(page), -1) {
		commands = slices.DeleteFunc(commands, func(group string) bool { return strings.HasPrefix(heading[1], group+" ") })
		commands = append(commands, heading[1])
	}
	return commands
}

func isNamedBy(command, name string) bool {
	group, isGroup := strings.CutSuffix(name, "*")
	return command == name || (isGroup && strings.HasPrefix(command, group))
}

func TestEveryCommandIsClassified(t *testing.T) {
	commands := listCommands(t)
	var exempt []string
	for _, names := range withoutRow {
		exempt = append(exempt, names...)
	}

	for _, command := range commands {
		hasRow := slices.ContainsFunc(rows, func(r row) bool { return strings.HasPrefix(r.command, command+" ") })
		isExempt := slices.ContainsFunc(exempt, func(name string) bool { return isNamedBy(command, name) })
		assert.True(t, hasRow || isExempt,
			"if dapple %s deletes or replaces files, give it a row in rows_test.go; otherwise, add it to withoutRow", command)
		assert.False(t, hasRow && isExempt, "dapple %s has a row, so remove it from withoutRow", command)
	}

	for _, name := range exempt {
		exists := slices.ContainsFunc(commands, func(command string) bool { return isNamedBy(command, name) })
		assert.True(t, exists, "dapple %s is not a command, so remove it from withoutRow", name)
	}
}
