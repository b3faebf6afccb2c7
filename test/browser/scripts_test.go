package browser

import (
	"fmt"
	"testing"

	"github.com/chromedp/chromedp"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
)

// testParts uses the parts of pages that load later, while the user types, or at intervals.
func testParts(t *testing.T, s *site) {
	b := openTab(s.browser, t, s.URLs()[0])
	b.logIn(testcluster.User, testcluster.Password)

	// A refresh keeps the focus.
	ask[bool](b, "window.link = document.getElementById('all-rules'); link.focus(); true")
	b.await("!link.isConnected && document.activeElement.id === 'all-rules'", "the refresh has lost the focus")

	// One response fills two places.
	b.open("/ui/dids/data26/periodA")
	b.await("document.getElementById('locations').innerText.includes('CERN_DATADISK')", "the container has no locations")
	require.Contains(t, ask[string](b, "document.querySelector('.head #totals').innerText"), "24 files")

	// A form suggests names, and shows the command for its values.
	b.open("/ui/actions/add-rule")
	b.fill("did", "data26:run2")
	b.await(`!!document.querySelector('#dids [value="data26:run2.RAW"]')`, "the field suggests no dataset")
	b.fill("expression", "RAL_TAPE")
	b.await("/data26:run2 .*RAL_TAPE/.test(document.getElementById('shell').textContent)", "the command lacks the typed values")

	// The feed continues after a pause.
	b.open("/ui/changes")
	b.see("run1.RAW")
	b.do(chromedp.Click(chromedp.CSS("#pause")))
	require.NoError(t, s.root.AddDIDs(t.Context(), []client.NewDID{{Scope: "data26", Name: "during.pause", Type: "DATASET"}}))
	b.do(chromedp.Click(chromedp.CSS("#pause")))
	b.see("data26:during.pause")

	// If the login ends, a page that refreshes itself leads to the login, and back from there.
	b.open("/ui/requests")
	ask[bool](b, "fetch('/ui/logout', {method: 'POST'}); true")
	b.await("location.pathname === '/ui/login' && new URLSearchParams(location.search).get('next') === '/ui/requests'", "the page stays without a login")
}

// dayOfSamples makes the page receive one sample per 5 minutes for 12 hours. The node handles 10 writes per
// second, restarts halfway, and then handles 20. One write fails in the last step.
const dayOfSamples = `(() => {
	const samples = Array.from({length: 145}, (_, i) => ({
		time: Date.now() / 1000 - 300 * (144 - i), writes: i < 72 ? 3000 * i : 6000 * (i - 72), reads: 0, lag: 1, queue: 0, disk: 50e9,
		failed_writes: i === 144 ? 1 : 0, abandoned_writes: 0, failed_reads: 0, abandoned_reads: 0,
	}));
	window.fetch = async (address) => (String(address).includes("/ui/samples") ? Response.json({samples, low_disk: 5e9}) : Response.error());
	document.dispatchEvent(new Event("visibilitychange"));
	return true;
})()`

// testCharts checks the shapes and captions of charts whose samples it knows.
func testCharts(t *testing.T, s *site) {
	b := openTab(s.browser, t, s.URLs()[0])
	b.logIn(testcluster.User, testcluster.Password)
	b.open("/ui/?span=day")
	b.await("document.getElementById('charts').dataset.count > 0", "the charts have no samples")
	ask[bool](b, dayOfSamples)
	const writes = "document.querySelector('[data-chart=writes]')"
	const caption = writes + ".parentElement.querySelector('strong').textContent"
	b.await(caption+" === '20 /s'", "the caption lacks the latest value")
	for _, shape := range []string{"curve", "tint"} {
		require.Regexp(t, "^M[^M]+M[^M]+$", ask[string](b, writes+".querySelector('."+shape+"').getAttribute('d')"), "the restart must leave one gap")
	}
	const failures = "document.querySelector('[data-chart=failed-writes]')"
	require.Equal(t, "0.003 and 0 /s", ask[string](b, failures+".parentElement.querySelector('strong').textContent"))
	require.Greater(t, ask[float64](b, failures+".querySelector('.curve.series0').getBBox().height"), 10.0, "one failure must show")
	require.NotContains(t, ask[string](b, "document.getElementById('charts').innerHTML"), "NaN")
	require.Positive(t, ask[float64](b, "document.querySelector('[data-chart=disk] .limit').getBBox().width"))

	point := func(event string, share float64) {
		ask[bool](b, fmt.Sprintf(`(() => {
			const curve = %[1]s.querySelector(".curve").getBoundingClientRect();
			return %[1]s.dispatchEvent(new PointerEvent(%[2]q, {clientX: curve.left + %[3]f * curve.width}));
		})()`, writes, event, share))
	}
	point("pointermove", 0.25)
	require.Regexp(t, `^10 /s at \d\d:\d\d$`, ask[string](b, caption))
	ask[bool](b, "dispatchEvent(new Event('resize'))")
	require.Regexp(t, `^10 /s at `, ask[string](b, caption), "a redraw must keep the values at the pointer")
	require.Equal(t, 1, ask[int](b, writes+".querySelectorAll('circle').length"))
	point("pointerleave", 0)
	require.Equal(t, "20 /s", ask[string](b, caption))
	require.Zero(t, ask[int](b, writes+".querySelectorAll('circle').length"))

	repeated := ask[string](b, "(samples.push(samples.at(-1)), drawCharts(), "+writes+".querySelector('.curve').getAttribute('d'))")
	require.NotContains(t, repeated, "NaN", "two samples may have the same time")
}
