package world

import (
	"fmt"
	"net/http"
	"strings"
	"time"
)

// returnQuietly lets a deposed leader come back when no client writes any more: load heals much by itself. The node has
// entries that were never committed and needs a snapshot. Its first answer after that gets lost.
func (w *world) returnQuietly() {
	w.compareMembers()
	m := w.leader()
	w.log.Info("FAULT", "what", "quiet return", "at", m.name)
	others, heal := w.without(m), w.isolate(m)
	_, _ = w.operator.ask(m, post("/accounts/root/attr/lost", map[string]any{"value": "x"}))
	w.acceptWrites(others, m.name+" was cut off")
	for i := range 2 * keptEntries {
		_, _ = w.operator.ask(others[0], post(fmt.Sprint("/accounts/root/attr/quiet", i), map[string]any{"value": "x"}))
	}
	time.Sleep(2 * snapshotInterval)
	w.acceptWrites(others, "their snapshots")
	w.restartFailed()
	disk := m.disk
	disk.hang()
	w.network.reset(m.name)
	heal()
	w.within(catchUpTime, disk.waits.Load)
	w.network.reset(m.name)
	disk.recover()
	w.awaitCaughtUp("after the quiet return of " + m.name)
	m.stop() // before it cuts its log
	w.checkLog(m, map[uint64]string{})
	m.start()
	w.awaitCaughtUp("after the restart of " + m.name)
}

// held are gauges of what requests hold, with their values while only the metrics are read.
var held = []string{
	"dapple_cluster_queued_commands 0", "dapple_cluster_queued_bytes 0", "dapple_fsm_views 0", "dapple_changes_readers 0",
	"dapple_http_body_bytes_in_flight 0", "dapple_http_long_reads 0",
}

// awaitIdle checks that the nodes give back what requests have held, however these have ended.
func (w *world) awaitIdle() {
	for _, m := range w.members {
		var missing string
		if !w.supervise(2*time.Minute, func() bool { missing = w.firstHeld(m); return missing == "" }) {
			w.fail("bounds", "two minutes after the last request, the metrics of %s do not have %q", m.name, missing)
		}
	}
}

// firstHeld returns the first line of held that the metrics of a node do not have, or "".
func (w *world) firstHeld(m *member) string {
	a, err := w.operator.ask(m, request{method: http.MethodGet, path: "/metrics"})
	for _, line := range held {
		if err != nil || !strings.Contains(string(a.body), "\n"+line+"\n") {
			time.Sleep(time.Second)
			return line
		}
	}
	return ""
}
