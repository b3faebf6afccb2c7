package program

import (
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The commands that the web console offers are commands of this program.
func TestCommandsOfTheConsole(t *testing.T) {
	testrun.Slow(t)
	t.Parallel()
	base := testcluster.Start(t, 1).URLs()[0]
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	browser := http.Client{Jar: jar}
	answer, err := browser.PostForm(base+"/ui/login", url.Values{"user": {testcluster.User}, "password": {testcluster.Password}})
	require.NoError(t, err)
	answer.Body.Close()
	offered := regexp.MustCompile(`data-copy="dapple ([^"]*)"`)
	for _, page := range []string{
		"", "rses", "rses?expression=*", "rules", "rules?state=STUCK&account=root", "accounts", "accounts/root", "requests", "changes",
		"actions/lead?member=n2", "actions/set-state?did=s:n&rse=DISK", "actions/add-rule", "actions/delete-rule?rule=0", "actions/boost-rule?rule=0",
		"actions/approve-rule?rule=0", "actions/deny-rule?rule=0",
	} {
		answer, err := browser.Get(base + "/ui/" + page)
		require.NoError(t, err)
		body, err := io.ReadAll(answer.Body)
		require.NoError(t, err)
		answer.Body.Close()
		found := offered.FindAllSubmatch(body, -1)
		require.NotEmpty(t, found, page)
		for _, line := range found {
			words := strings.Fields(strings.ReplaceAll(html.UnescapeString(string(line[1])), "'", ""))
			parser, err := newParser(&commandLine{}, buildOnlyNamedCommand(words))
			require.NoError(t, err)
			_, err = parser.Parse(words)
			require.NoError(t, err, "%s offers %q", page, words)
		}
	}
}
