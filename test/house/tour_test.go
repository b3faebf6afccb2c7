package house

import (
	"regexp"
	"slices"
	"testing"

	"github.com/stretchr/testify/assert"
)

// tourStep matches the file and the function in a row of the tour.
var tourStep = regexp.MustCompile("(?m)^\\| \\d+ \\| [a-z ]+ \\| `([^`]+)` \\| `(\\w+)` \\|")

// A newcomer follows the tour of a write with an editor, so each step must be there.
func TestTourOfAWritePassesEveryFloor(t *testing.T) {
	var visited []string
	for _, step := range tourStep.FindAllStringSubmatch(readText(t, "docs/develop/architecture.md"), -1) {
		file, function := step[1], step[2]
		assert.Regexp(t, `(?m)^func (\(.*\) )?`+function+`\(`, readText(t, file), "%s lacks %s", file, function)
		visited = append(visited, topFolder(file))
	}

	// These are beside the way of a write.
	visited = append(visited, "tools", "console", "internal")
	assert.Subset(t, visited, slices.Concat(floors...))
}
