package browser

import (
	"flag"
	"os"
	"path"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// size is a window and the colours that its user prefers.
type size struct {
	name, scheme  string
	width, height int64
}

var sizes = []size{{"desk-light", "light", 1440, 900}, {"desk-dark", "dark", 1440, 900}, {"phone-light", "light", 390, 844}, {"phone-dark", "dark", 390, 844}}

// keepsPictures reports whether go test runs with -artifacts.
func keepsPictures() bool { return flag.Lookup("test.artifacts").Value.String() == "true" }

// inspect looks at a page for a desk and a phone, light and dark, and keeps pictures if go test runs with -artifacts. Each
// control has a name and shows the focus, each text stands out, no figure is cut off, and nothing is wider than the window.
// An empty path stays on the present page.
func (b *tab) inspect(name, path string) {
	b.t.Helper()
	if path != "" {
		b.open(path)
	}
	b.await("document.querySelectorAll('[aria-busy], [data-loading]').length === 0", "the page is busy")
	for _, how := range sizes {
		b.look(how.width, how.height, how.scheme)
		if keepsPictures() {
			picture, err := chromedp.Run(b.ctx, chromedp.FullScreenshot(100))
			require.NoError(b.t, err)
			require.NoError(b.t, os.WriteFile(filepath.Join(b.t.ArtifactDir(), name+"-"+how.name+".png"), picture, 0o644))
		}
		ask[bool](b, "document.querySelector('.skip').focus(), true")
		b.do(chromedp.KeyEvent("\t")) // browsers show the focus to those who use keys
		for _, fault := range ask[[]string](b, checks) {
			b.t.Errorf("%s %s: %s", name, how.name, fault)
		}
	}
	b.look(1280, 900, "light")
}

// TestEveryPage looks at all pages of a catalogue that has some of everything.
func TestEveryPage(t *testing.T) {
	s := newSite(t)
	s.addCollaboration(t)
	b := openTab(s.browser, t, s.URLs()[0])
	b.inspect("login", "/ui/login")
	b.logIn(testcluster.User, testcluster.Password)
	overview := openTab(s.browser, t, s.URLs()[0]) // whose charts fill while the others are looked at
	overview.logIn(testcluster.User, testcluster.Password)
	s.keepBusy(t)
	s.copySome(t)
	first := func(page string) string {
		b.open(page)
		return ask[string](b, "document.querySelector('tbody a.name').getAttribute('href')")
	}
	stuck := first("/ui/rules?state=attention")
	dataset := first("/ui/dids?scope=mc23_13p6TeV&type=dataset")
	for _, page := range []struct{ name, path string }{
		{"search", "/ui/search?q=ttbar"},
		{"scope", "/ui/dids?scope=mc23_13p6TeV&type=all"},
		{"scopes", "/ui/dids"},
		{"folder", "/ui/dids?scope=mc23_13p6TeV"},
		{"folder-sorted", "/ui/dids?scope=mc23_13p6TeV&sort=-created_at"},
		{"container", first("/ui/dids?scope=mc23_13p6TeV&type=container")},
		{"dataset", dataset},
		{"file", "/ui/dids/data26/run2.01.root"},
		{"lost-file", "/ui/dids/mc23_13p6TeV/HITS.38190259._000189.pool.root.1"},
		{"rules", "/ui/rules"},
		{"rule", stuck},
		{"rule-new", "/ui/actions/add-rule?did=data26:run1.RAW"},
		{"confirm", "/ui/actions/delete-rule?rule=" + path.Base(stuck)},
		{"rses", "/ui/rses"},
		{"rses-refused", "/ui/rses?expression=tier%3D1%26%26"},
		{"rse", "/ui/rses/PRAGUE_DATADISK"},
		{"transfers", "/ui/requests"},
		{"copies", "/ui/copies"},
		{"bad", "/ui/bad"},
		{"accounts", "/ui/accounts"},
		{"account", "/ui/accounts/top"},
		{"identity", "/ui/actions/add-identity?account=top"},
		{"key-new", "/ui/actions/add-api-key?account=root"},
		{"subscriptions", "/ui/subscriptions"},
		{"settings", "/ui/settings"},
		{"top", "/ui/top"},
		{"node-new", "/ui/actions/add-node"},
		{"reports", "/ui/reports"},
		{"growth", "/ui/reports?show=growth"},
		{"unread", "/ui/unread"},
		{"changes", "/ui/changes"},
		{"search-metadata", "/ui/search?q=bytes%3E1+organism%3DNone"},
		{"action", "/ui/actions/add-rse"},
		{"danger", "/ui/actions/declare-bad?did=data26:run1.01.root&rse=CERN_DATADISK"},
		{"several", "/ui/actions/declare-several-bad"},
		{"missing", "/ui/nowhere"},
	} {
		t.Run(page.name, func(t *testing.T) {
			b.t = t
			b.inspect(page.name, page.path)
		})
	}
	b.t = t
	t.Run("overview", func(t *testing.T) {
		overview.t = t
		overview.await("document.getElementById('charts').dataset.count > 8", "the charts are empty")
		caption := func(chart string) string {
			return "document.querySelector('[data-chart=" + chart + "]').parentElement.querySelector('strong').textContent"
		}
		for _, chart := range []string{"read-latency", "write-latency"} {
			overview.await(`/^[\d.,]+ and [\d.,]+ ms$/.test(`+caption(chart)+")", chart+" has no percentiles")
		}
		overview.await(`/^[\d.,]+ GB$/.test(`+caption("disk")+")", "the free disk is not known")
		overview.inspect("overview", "")
		overview.open("/ui/?span=day")
		overview.await(`/^[\d.,]+ \/s$/.test(`+caption("writes")+")", "the day has no writes")
	})
	overview.t = t

	// Some stuck rules are chosen with keys, and retried together.
	h := &hands{tab: b}
	b.open("/ui/rules?state=attention")
	require.NotContains(t, ask[string](b, "document.body.innerText"), "Retry chosen")
	h.reach("rule")
	b.do(chromedp.KeyEvent(" \t"))
	h.reach("rule")
	b.do(chromedp.KeyEvent(" "))
	b.inspect("rules-chosen", "")
	h.follow("Retry chosen")
	b.inspect("retry-several", "")
	h.follow("Retry 2 rules")
	b.see("2 rules retry their stuck copies.")

	// What an action has done, and what is wrong with a form.
	b.open("/ui/actions/add-rule?did=data26:run1.RAW")
	b.fill("expression", "DESY_DATADISC")
	b.follow("Create rule")
	b.see("No RSE matches")
	b.await("document.activeElement.matches('[name=expression][aria-invalid]')", "the wrong field has no focus")
	b.inspect("rule-new-refused", "")
	ask[bool](b, "document.querySelector('[data-meant]').click(), true")
	require.Equal(t, "DESY_DATADISK", ask[string](b, "document.activeElement.value"))
	b.follow("Create rule")
	b.see("Rule created.")
	b.inspect("notice", "")
}

// TestStatesOfACluster looks at the overview on the first day, and while nodes are lost.
func TestStatesOfACluster(t *testing.T) {
	browser := startBrowser(t)
	s := testcluster.Start(t, 3)
	b := openTab(browser, t, s.URLs()[0])
	b.logIn(testcluster.User, testcluster.Password)
	b.see("Welcome to Dapple")
	b.inspect("empty", "/ui/")
	s.StopNode(2)
	b.see("1 node is down")
	b.see("node3 does not answer")
	b.inspect("overview-node-lost", "/ui/")
	s.StopNode(1)
	b.see("Writes are refused")
	b.await("!document.body.innerText.includes('Make leader')", "a node can be made leader that cannot lead")
	b.inspect("overview-no-writes", "/ui/")
	b.mu.Lock()
	b.alone = true
	b.mu.Unlock()
	s.StopNode(0)
	b.see("No connection to ")
	b.inspect("overview-offline", "")
}

// checks returns what is wrong with a page for people who see little or use no mouse. The contrast is
// that of WCAG 2.1, level AA.
const checks = `(() => {
	const faults = [];
	const say = (what, e) => faults.push(what + ": " + e.outerHTML.slice(0, 120));
	const shown = (e) => e.checkVisibility({opacityProperty: true, visibilityProperty: true}) && e.getClientRects().length > 0;
	if (!document.documentElement.lang) faults.push("the page has no language");
	if (document.querySelectorAll("h1").length !== 1) faults.push("the page has not one h1");
	if (document.documentElement.scrollWidth > innerWidth + 1) faults.push("the page is " + document.documentElement.scrollWidth + " wide");
	for (const e of document.querySelectorAll("a[href], button, input:not([type=hidden]), select, [role=img]")) {
		const name = e.getAttribute("aria-label") || e.innerText?.trim() || e.labels?.[0]?.innerText.trim() || e.title;
		if (!name && shown(e)) say("no name", e);
	}
	for (const e of document.querySelectorAll("input:not([type=hidden]), select, textarea")) {
		if (!e.labels?.length && !e.getAttribute("aria-label")) say("no label", e);
	}
	for (const e of document.querySelectorAll("th:not([scope])")) if (e.innerText.trim() && !e.closest(".group")) say("a heading of nothing", e);
	let level = 0;
	for (const e of document.querySelectorAll("h1, h2, h3")) {
		if (e.tagName[1] - level > 1) say("a heading is left out before", e);
		level = +e.tagName[1];
	}
	for (const e of document.querySelectorAll("td.num, td.do, th.num, .pill, .facts dd, button, .button")) {
		const cell = e.closest("td, th, dd") ?? e, edge = cell.getBoundingClientRect().right;
		if (shown(e) && (e.scrollWidth > e.clientWidth + 1 && getComputedStyle(e).display !== "inline" || e.getBoundingClientRect().right > edge + 1)) say("cut off", e);
	}
	for (const e of document.querySelectorAll("a[href], button, input:not([type=hidden]), select, textarea, summary")) {
		if (!shown(e) || e.disabled) continue;
		e.focus({preventScroll: true});
		const style = getComputedStyle(e);
		if (document.activeElement === e && !(parseFloat(style.outlineWidth) >= 2 && style.outlineStyle !== "none")) say("no focus is seen on", e);
	}
	document.activeElement.blur();
	for (const e of document.querySelectorAll("img")) if (!e.hasAttribute("alt")) say("no alt", e);
	const ids = [...document.querySelectorAll("[id]")].map((e) => e.id);
	if (new Set(ids).size !== ids.length) faults.push("an id occurs twice");

	const canvas = document.createElement("canvas").getContext("2d", {willReadFrequently: true});
	const rgba = (colour) => {
		canvas.clearRect(0, 0, 1, 1);
		canvas.fillStyle = colour;
		canvas.fillRect(0, 0, 1, 1);
		return [...canvas.getImageData(0, 0, 1, 1).data];
	};
	const ground = (e) => {
		for (; e; e = e.parentElement) {
			const colour = rgba(getComputedStyle(e).backgroundColor);
			if (colour[3] > 250) return colour;
		}
		return matchMedia("(prefers-color-scheme: dark)").matches ? [0, 0, 0, 255] : [255, 255, 255, 255];
	};
	const light = (c) => c.slice(0, 3).map((v) => v / 255).map((v) => (v <= 0.04045 ? v / 12.92 : ((v + 0.055) / 1.055) ** 2.4))
		.reduce((sum, v, i) => sum + v * [0.2126, 0.7152, 0.0722][i], 0);
	const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
	for (let node; (node = walker.nextNode());) {
		const e = node.parentElement;
		if (!node.data.trim() || !shown(e) || e.closest("svg, script, option, noscript")) continue;
		const style = getComputedStyle(e), [a, b] = [light(rgba(style.color)), light(ground(e))].sort((x, y) => y - x);
		const large = parseFloat(style.fontSize) >= 24 || (parseFloat(style.fontSize) >= 18.66 && style.fontWeight >= 700);
		const contrast = (a + 0.05) / (b + 0.05);
		if (contrast < (large ? 3 : 4.5)) say("contrast of " + contrast.toFixed(1), e);
	}
	return faults;
})()`
