package hosts

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

const dropIns = "/etc/systemd/system/dapple.service.d/"

var codeSpan = regexp.MustCompile("`([^`\n]+)`")

// manualPage returns the text of a page in docs/operate.
func manualPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile("../../docs/operate/" + page)
	require.NoError(t, err)
	return string(text)
}

// manualFile returns the code block of a page whose first line is a comment with this path.
func manualFile(t *testing.T, page, path string) string {
	t.Helper()
	block := regexp.MustCompile("(?s)```\\w*\n *(# " + regexp.QuoteMeta(path) + "\n.*?) *```").FindStringSubmatch(manualPage(t, page))
	require.NotNil(t, block, "%s has no example of %s", page, path)
	return block[1]
}

// manualCommand returns the first command or setting in the text of a page that begins with a prefix.
func manualCommand(t *testing.T, page, prefix string) string {
	t.Helper()
	for _, span := range codeSpan.FindAllStringSubmatch(manualPage(t, page), -1) {
		if strings.HasPrefix(span[1], prefix) {
			return span[1]
		}
	}

	require.FailNow(t, "the manual lacks a step", "%s has nothing that begins with %q", page, prefix)
	return ""
}

// manualSteps returns the commands of the numbered steps below a heading.
func manualSteps(t *testing.T, page, heading string) (commands []string) {
	t.Helper()
	_, section, found := strings.Cut(manualPage(t, page), "\n## "+heading+"\n")
	require.True(t, found, "%s has no section %q", page, heading)
	section, _, _ = strings.Cut(section, "\n## ")

	for _, step := range regexp.MustCompile("(?m)^\\d+\\. .*?: `([^`]+)`").FindAllStringSubmatch(section, -1) {
		commands = append(commands, step[1])
	}
	require.NotEmpty(t, commands)
	return commands
}

// addDropIn gives the node's unit one of a page's drop-ins.
func (h *host) addDropIn(page, name string) {
	h.t.Helper()
	h.appendTo(dropIns+name, manualFile(h.t, page, dropIns+name))
	h.run("systemctl daemon-reload")
}

// configure puts a setting, such as "node-id: n1", into dapple.yml, in place of the earlier value.
func (h *host) configure(setting string) {
	h.t.Helper()
	key, _, _ := strings.Cut(setting, ":")
	h.run("sed -i '/^" + key + ":/d' /etc/dapple/dapple.yml")
	h.appendTo("/etc/dapple/dapple.yml", setting+"\n")
}
