package cluster

import (
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/cluster/alarm"
	"github.com/dapple-catalogue/dapple/cluster/members"
)

// If nodes differ in a setting that must be equal, any leader raises an alarm with the names of the
// settings, but not their values.
func TestSettingsThatDiffer(t *testing.T) {
	t.Parallel()
	f := newFleet(t, "a", "b", "c")
	odd := "b"
	f.tweak = func(c *Config) {
		c.Settings = map[string]string{"backup-to": "s3://secret", "archive": "true", "token-lifetime": ""}
		if c.NodeID == odd {
			c.Settings["backup-to"], c.Settings["archive"] = "", ""
		}
	}
	f.startAll()
	f.voters(3)
	raised := func() (all []alarm.Alarm) {
		for _, a := range f.nodes[f.leader()].Status(t.Context()).Alarms {
			if a.Reason == alarm.Settings {
				all = append(all, a)
			}
		}
		return all
	}
	for _, leads := range []string{"a", "b", "c"} {
		f.mustChange(leads, members.Lead, leads)
		want := map[bool]int{true: 2, false: 1}[leads == odd]
		eventually(t, func() bool { return f.leader() == leads && len(raised()) == want }, "no alarm with %s as leader", leads)
		for _, a := range raised() {
			require.Contains(t, a.Message, "the leader "+leads+" have different values of --archive, --backup-to;")
			require.NotContains(t, a.Message, "secret")
		}
	}
	f.stop(odd)
	odd = ""
	f.start("b")
	f.ready("b")
	eventually(t, func() bool { return len(raised()) == 0 }, "the alarm stays")
}
