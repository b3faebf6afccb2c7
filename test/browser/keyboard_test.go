package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/cdproto/browser"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// hands use a tab with keys alone, and count how often they press Enter.
type hands struct {
	*tab
	entered int
}

// enter presses Enter and waits for the next page.
func (h *hands) enter() {
	h.t.Helper()
	ask[bool](h.tab, "window.before = true")
	h.do(chromedp.KeyEvent("\r"))
	h.entered++
	h.await("!window.before && document.readyState === 'complete' && !!document.querySelector('main')", "no next page")
	// A browser honours autofocus when it draws the page, which can be after the page has loaded.
	ask[int](h.tab, "requestAnimationFrame(() => window.drawn = true)")
	h.await("!!window.drawn", "the next page is not drawn")
}

// reach moves the focus forward to a link, a button or a field with a text or name.
func (h *hands) reach(text string) {
	h.t.Helper()
	const most = 200 // a page has fewer stops
	for range most {
		if ask[bool](h.tab, fmt.Sprintf(`(({innerText, name, tagName}) => tagName !== "BODY" && tagName !== "MAIN" && (innerText?.trim() || name) === %q)(document.activeElement)`, text)) {
			return
		}
		h.do(chromedp.KeyEvent("\t"))
	}
	require.Fail(h.t, "the tab key does not lead to "+text, "the page shows:\n%s", lazyText{h.tab})
}

func (h *hands) follow(text string) {
	h.t.Helper()
	h.reach(text)
	h.enter()
}

// slash presses the key in one event, as a keyboard does: the page may keep the letter from being typed.
func (h *hands) slash() {
	h.t.Helper()
	_, err := chromedp.Call(h.ctx, input.DispatchKeyEvent, input.DispatchKeyEventParams{Type: input.DispatchKeyEventTypeKeyDown, Key: "/", Text: "/"})
	require.NoError(h.t, err)
}

func (h *hands) search(text string) {
	h.t.Helper()
	h.slash()
	h.do(chromedp.KeyEvent(text))
	h.enter()
}

// testTasksByKeyboard does the daily tasks without a mouse, each with as few steps as it takes with one.
func testTasksByKeyboard(t *testing.T, s *site) {
	writable := false
	require.NoError(t, s.root.UpdateRSE(t.Context(), "RAL_TAPE", client.RSEUpdate{Writable: &writable}))
	stuck, err := s.root.AddRules(t.Context(), []client.DIDName{{Scope: "data26", Name: "run3.RAW"}}, client.NewRule{Copies: 1, RSEExpression: "RAL_TAPE", IgnoreAvailability: true})
	require.NoError(t, err)
	b := openTab(s.browser, t, s.URLs()[0])
	_, err = chromedp.Call(b.ctx, browser.SetDownloadBehavior, browser.SetDownloadBehaviorParams{
		Behavior: browser.SetDownloadBehaviorBehaviorAllow, DownloadPath: t.TempDir(), BrowserContextID: chromedp.FromContext(b.ctx).BrowserContextID,
	})
	require.NoError(t, err)
	b.logIn(testcluster.User, testcluster.Password)
	for _, task := range []struct {
		name  string
		steps int
		do    func(h *hands)
	}{
		{"why is this rule stuck", 0, func(h *hands) { h.see("RAL_TAPE cannot be written to") }},
		{"who leads", 0, func(h *hands) { h.see("leads") }},
		{"take a backup", 1, func(h *hands) {
			h.reach("Take one now")
			h.do(chromedp.KeyEvent("\r"))
			h.entered++
			h.await("!!document.querySelector('#backup').closest('div').querySelector('time')", "the backup is not known")
		}},
		{"hand over leadership", 2, func(h *hands) {
			h.follow("Make leader")
			h.follow("Hand over")
			h.see("is now the leader.")
		}},
		{"where is this dataset", 1, func(h *hands) {
			h.search("data26:run2.RAW")
			h.see("8 of 8")
		}},
		{"where is this dataset, by a part of its name", 2, func(h *hands) {
			h.search("run2.R")
			h.enter() // the first hit has the focus
			h.see("8 of 8")
		}},
		{"where is this container", 1, func(h *hands) {
			h.search("periodA")
			h.see("3 of 3")
			h.see("Container · 30 GB in 24 files")
		}},
		{"who fills this RSE", 1, func(h *hands) {
			h.search("CERN_DATADISK")
			h.see("Who uses it")
		}},
		{"make a rule", 2, func(h *hands) {
			h.open("/ui/dids/data26/run1.RAW")
			h.follow("New rule")
			h.reach("expression")
			h.do(chromedp.KeyEvent("DESY_DATADISK"))
			h.await("document.querySelector('#shell').textContent.includes('dapple rule add data26:run1.RAW 1 DESY_DATADISK --owner root')", "the command for a shell is another one")
			h.enter()
			h.see("Rule created.")
			h.enter() // the link to the rule has the focus
			h.entered--
			h.see("1 copy at DESY_DATADISK")
		}},
		{"declare a file bad", 3, func(h *hands) {
			h.search("data26:run1.08.root")
			h.follow("Declare bad")
			h.do(chromedp.KeyEvent("the disk is lost"))
			h.enter()
			h.see("the disk is lost")
		}},
		{"raise a limit", 3, func(h *hands) {
			h.search("root")
			h.follow("Set a quota")
			h.reach("rse")
			h.do(chromedp.KeyEvent("CERN_DATADISK\t2PB"))
			h.enter()
			h.see("root may use 2 PB at CERN_DATADISK.")
		}},
		{"mend a stuck rule", 3, func(h *hands) {
			h.search(stuck[0])
			h.follow("Turn writes on")
			h.follow("Turn writes on") // the button of the form
			h.see("Writes to RAL_TAPE are on.")
		}},
	} {
		t.Run(task.name, func(t *testing.T) {
			b.t = t
			b.open("/ui/")
			h := &hands{tab: b}
			task.do(h)
			require.LessOrEqual(t, h.entered, task.steps)
		})
	}
	b.t = t
}

// testEscape leaves the search box and a form with Escape, and goes on where it was before.
func testEscape(t *testing.T, s *site) {
	h := &hands{tab: openTab(s.browser, t, s.URLs()[0])}
	h.logIn(testcluster.User, testcluster.Password)
	h.open("/ui/dids/data26/run1.01.root")
	h.reach("Declare bad")
	h.slash()
	require.Equal(t, "search", ask[string](h.tab, "document.activeElement.id"))
	require.Empty(t, ask[string](h.tab, "document.activeElement.value"))
	h.do(chromedp.KeyEvent("\x1b"))
	require.Equal(t, "Declare bad", ask[string](h.tab, "document.activeElement.innerText"))
	h.enter()
	require.Equal(t, "reason", ask[string](h.tab, "document.activeElement.name"))
	h.do(chromedp.KeyEvent("\x1b")) // out of the field
	ask[bool](h.tab, "window.before = true")
	h.do(chromedp.KeyEvent("\x1b"))
	h.await("!window.before && document.activeElement.innerText === 'Declare bad'", "the focus is elsewhere")
	h.do(chromedp.KeyEvent("\t"))
	require.Equal(t, "Change", ask[string](h.tab, "document.activeElement.innerText"))

	// A page that refreshes itself leaves the focus where it is.
	h.open("/ui/")
	h.reach("Make leader")
	ask[bool](h.tab, "document.getElementById('now').seen = true")
	h.await("!document.getElementById('now').seen", "the page does not refresh")
	require.Equal(t, "Make leader", ask[string](h.tab, "document.activeElement.innerText"))

	// The first stop of each page skips the menu.
	h.open("/ui/rules")
	h.reach("Skip to content")
	h.do(chromedp.KeyEvent("\r\t"))
	require.Equal(t, "Subscriptions", ask[string](h.tab, "document.activeElement.innerText"))
}

// testStops walks through a page with the tab key: everything that can be used is reached, and
// shows that it is.
func testStops(t *testing.T, s *site) {
	b := openTab(s.browser, t, s.URLs()[0])
	b.logIn(testcluster.User, testcluster.Password)
	b.open("/ui/rules")
	want := ask[int](b, "[...document.querySelectorAll('a[href], button, input, select, summary')].filter((e) => e.checkVisibility()).length")
	reached := map[string]bool{}
	for range want {
		b.do(chromedp.KeyEvent("\t"))
		require.True(t, ask[bool](b, `(() => { const s = getComputedStyle(document.activeElement);
			return s.outlineStyle !== "none" && parseFloat(s.outlineWidth) > 0 || s.boxShadow !== "none"; })()`), "no focus is seen on %s", ask[string](b, "document.activeElement.outerHTML"))
		reached[ask[string](b, "String([...document.querySelectorAll('*')].indexOf(document.activeElement))")] = true
	}
	require.Len(t, reached, want)
}
