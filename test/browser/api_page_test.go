package browser

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// startDemo runs "dapple dev --demo" until the test ends, and returns the URL of a node.
func startDemo(t *testing.T) (url string) {
	t.Helper()
	program, err := testrun.Program(t.TempDir())
	require.NoError(t, err)
	cmd := exec.Command(program, "dev", "--demo", "--http-port", "0")
	cmd.Env, cmd.Stderr = environ.Dapple(), t.Output()
	out, err := cmd.StdoutPipe()
	require.NoError(t, err)
	require.NoError(t, cmd.Start())
	t.Cleanup(func() {
		_ = cmd.Process.Signal(os.Interrupt)
		_ = cmd.Wait()
	})
	for lines := bufio.NewScanner(out); lines.Scan() && lines.Text() != "ready"; {
		_, url, _ = strings.Cut(lines.Text(), ": ")
	}
	return url
}

// execute clicks through an operation of /docs, and returns the response as the page shows it.
func (b *tab) execute(operation string, fields map[string]string) string {
	b.t.Helper()
	block := fmt.Sprintf(`.opblock[id$="-%s"] `, operation)
	click := func(button string) {
		b.await(fmt.Sprintf(`(e => (e?.click(), !!e))(document.querySelector(%q))`, block+button), "no "+block+button)
	}
	click(".opblock-summary-control")
	click(".try-out__btn")
	for name, value := range fields {
		b.do(chromedp.SendKeys(chromedp.CSS(block+fmt.Sprintf("input[placeholder=%q]:enabled", name)), value))
		b.await(fmt.Sprintf(`JSON.stringify(viewer.getState().getIn(["spec", "meta"]) ?? "").includes(%q)`, value), "the page has not read "+name)
	}
	click(".execute")
	response := fmt.Sprintf("document.querySelector(%q)", block+".live-responses-table .response")
	b.await("!!"+response, "no response to "+operation)
	return ask[string](b, response+".innerText")
}

func TestAPIPageOfTheDemo(t *testing.T) {
	b := openTab(startBrowser(t), t, startDemo(t))
	b.do(chromedp.Navigate(b.base + "/docs"))
	require.Contains(t, b.execute("getReplicas", nil), `"ExceptionClass": "CannotAuthenticate"`)
	require.Regexp(t, `^200`, b.execute("logInWithPassword", map[string]string{"X-Rucio-Username": "ddmlab", "X-Rucio-Password": "secret"}))
	for _, operation := range []string{"addReplicas", "addRules", "updateRule"} {
		require.Regexp(t, `^20[01]`, b.execute(operation, nil), operation)
	}
}
