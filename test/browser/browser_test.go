package browser

import (
	"context"
	"fmt"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/network"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// patience bounds each step in the browser. It is much longer than a step takes, also on a busy
// machine.
const patience = 2 * time.Minute

// tab is a page of a browser that notes what no page of the console may do.
type tab struct {
	t    *testing.T
	ctx  context.Context
	base string

	mu     sync.Mutex
	faults []string // errors of scripts, refused content, requests to other hosts
	alone  bool     // the node has stopped, so requests fail
}

// requireBrowser returns the browser's program. It skips tests where there is none, and unless the tests
// run at full size.
func requireBrowser(t *testing.T) (program string) {
	t.Helper()
	if !testrun.Long() {
		t.Skip("with DAPPLE_LONG alone")
	}
	program, err := exec.LookPath("chromium")
	if err != nil {
		t.Skip("SKIP: chromium is not installed (Debian: chromium)")
	}
	return program
}

// startBrowser starts a browser for the tabs of a test and its subtests.
func startBrowser(t *testing.T) context.Context {
	t.Helper()
	program := requireBrowser(t)
	options := append(chromedp.DefaultExecAllocatorOptions[:], chromedp.ExecPath(program), chromedp.NoSandbox, chromedp.StartTimeout(patience))
	allocated, stop := chromedp.NewExecAllocator(t.Context(), options...)
	t.Cleanup(stop)
	ctx, end := chromedp.NewContext(allocated)
	t.Cleanup(end)
	require.NoError(t, chromedp.Do(ctx))
	return ctx
}

// openTab opens a tab that shares no login with others. At the end of the test it must have found no
// fault.
func openTab(browser context.Context, t *testing.T, base string) *tab {
	t.Helper()
	ctx, end := chromedp.NewContext(browser, chromedp.WithNewBrowserContext())
	t.Cleanup(end)
	b := &tab{t: t, ctx: ctx, base: base}
	require.NoError(t, chromedp.Listen(ctx, b.watch))
	_, err := chromedp.Call(ctx, log.Enable, cdp.Empty{})
	require.NoError(t, err)
	_, err = chromedp.Call(ctx, emulation.SetFocusEmulationEnabled, emulation.SetFocusEmulationEnabledParams{Enabled: true})
	require.NoError(t, err)
	b.do(chromedp.EmulateViewport(1280, 900))
	t.Cleanup(func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		require.Empty(t, b.faults)
	})
	return b
}

// watch notes faults.
func (b *tab) watch(event any) {
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		b.note("script: " + e.ExceptionDetails.Text)
	case *runtime.EventConsoleAPICalled:
		if e.Type == "error" || e.Type == "warning" {
			b.note(fmt.Sprintf("console: %s", e.Args[0].Value))
		}
	case *log.EventEntryAdded:
		if e.Entry.Level == "error" && !strings.Contains(e.Entry.Text, "status of 40") { // refusals that the tests ask for
			b.note("browser: " + e.Entry.Text + " " + e.Entry.URL)
		}
	case *network.EventRequestWillBeSent:
		if to, err := url.Parse(e.Request.URL); err == nil && to.Scheme != "data" && !strings.HasPrefix(e.Request.URL, b.base) {
			b.note("request to another host: " + e.Request.URL)
		}
	}
}

func (b *tab) note(fault string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.alone && !slices.Contains(b.faults, fault) {
		b.faults = append(b.faults, fault)
	}
}

// do runs steps in the browser.
func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	require.NoError(b.t, chromedp.Do(ctx, steps...))
}

// ask returns the value of an expression in the page.
func ask[T any](b *tab, expression string) T {
	b.t.Helper()
	value, err := chromedp.Run(b.ctx, chromedp.Evaluate[T](expression))
	require.NoError(b.t, err, expression)
	return value
}

// await waits until an expression is true, also on the next page.
func (b *tab) await(expression, what string) {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, patience)
	defer cancel()
	for {
		if is, err := chromedp.Run(ctx, chromedp.Evaluate[bool](expression)); err == nil && is {
			return
		}
		select {
		case <-time.After(20 * time.Millisecond):
		case <-ctx.Done():
			require.Fail(b.t, what, "the page shows:\n%s", lazyText{b})
		}
	}
}

// lazyText is what the page shows when a message is written.
type lazyText struct{ *tab }

// String returns the text of the page.
func (l lazyText) String() string {
	text, _ := chromedp.Run(l.ctx, chromedp.Evaluate[string]("document.body.innerText"))
	return text
}

// open goes to a page of the console.
func (b *tab) open(path string) {
	b.t.Helper()
	b.do(chromedp.Navigate(b.base + path))
	b.await("document.readyState === 'complete' && !!document.querySelector('main')", "no page at "+path)
}

// see waits until the page shows a text.
func (b *tab) see(text string) {
	b.t.Helper()
	b.await(fmt.Sprintf("document.body.innerText.includes(%q)", text), "no "+text)
}

// follow clicks the link or button with a text and waits for the next page.
func (b *tab) follow(text string) {
	b.t.Helper()
	require.True(b.t, ask[bool](b, fmt.Sprintf(`(() => {
		const found = [...document.querySelectorAll("a, button")].find((e) => e.innerText.trim() === %q);
		if (!found) return false;
		window.before = true;
		found.scrollIntoView();
		setTimeout(() => found.click());
		return true;
	})()`, text)), "no link or button %q; the page shows:\n%s", text, lazyText{b})
	b.await("!window.before && document.readyState === 'complete'", "no page after "+text)
}

// fill types into the field of a form.
func (b *tab) fill(name, value string) {
	b.t.Helper()
	field := chromedp.CSS(fmt.Sprintf("main [name=%q]", name))
	b.do(chromedp.Clear(field), chromedp.SendKeys(field, value))
}

// logIn logs in by the form.
func (b *tab) logIn(user, password string) {
	b.t.Helper()
	b.open("/ui/")
	b.fill("user", user)
	b.fill("password", password)
	b.follow("Log in")
}

// look sets the size of the window and the colours that the user prefers.
func (b *tab) look(width, height int64, scheme string) {
	b.t.Helper()
	b.do(chromedp.EmulateViewport(width, height))
	_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
		Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"}},
	})
	require.NoError(b.t, err)
}
