package compat

import (
	"fmt"
	"hash/adler32"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The RSEs of the production site. Each is a folder with the same name.
const (
	northDisk, southDisk, scratchDisk = "NORTH_DISK", "SOUTH_DISK", "NORTH_SCRATCHDISK"
	// fileBytes is the size of every file.
	fileBytes = 1000
)

// production is a site on one node. After the setup, no administrator sends a request.
type production struct {
	*player
	t *testing.T
	// rules has the names of the player's variables that hold the ids of rules, by the day on which the rules expire.
	rules map[int][]string
}

// A week of a production site passes on a node and movers of 0.2.0, and on today's. Neither refuses a request, and at the
// end no disk holds more than with 0.2.0.
func TestWeekOfProduction(t *testing.T) {
	if !testrun.Long() {
		t.Skip("it builds a release, and needs DAPPLE_LONG")
	}
	t.Parallel()
	released := ProgramOf(t, third)
	program, err := today()
	require.NoError(t, err)

	old, now := startProduction(t, released), startProduction(t, program)
	// 0.2.0 has no movers for single sites.
	old.permit("attribute:mover", "operate", "set_rse_usage", "delete_replicas")
	old.permit("attribute:mover or uploader", "update_replicas_states")
	now.permit("attribute:production", "vouch_for_replicas")
	for _, rse := range []string{northDisk, southDisk} { // a day takes about a second
		now.request(`POST /rses/%s/attr/trash_days {"value": "0.00001"}`, rse)
	}
	for day := range 7 {
		old.work(day)
		now.work(day)
		old.endDay(day)
		now.endDay(day)
	}

	want := map[string]int64{northDisk: 4 * fileBytes, southDisk: 8 * fileBytes, scratchDisk: 15 * fileBytes}
	require.Equal(t, want, old.bytesOnDisks())
	for deadline := time.Now().Add(patience); now.holdsMoreThan(want) && time.Now().Before(deadline); { // the trash expires
		now.runMovers()
	}
	trash, err := now.play(t.Context(), "GET /trash")
	require.NoError(t, err)
	require.Equal(t, want, now.bytesOnDisks(), "the trash has %v", trash.Values)
}

// startProduction sets up a site as root, in the same way for every version. Root owns the scope mc. The accounts
// pilot and prod may write to it, north and south are movers, and ann is an ordinary user.
func startProduction(t *testing.T, program string) *production {
	played, stop, err := startPlayer(t.Context(), program, program, t.TempDir())
	require.NoError(t, err)
	t.Cleanup(stop)
	p := &production{played, t, map[int][]string{}}
	for _, account := range [][2]string{{"pilot", "production"}, {"prod", "production"}, {"north", "mover"}, {"south", "mover"}, {"ann", "student"}} {
		p.request(`POST /accounts/%s {"type": "USER", "email": "a@example.org"}`, account[0])
		p.request(`POST /accounts/%s/identities {"identity": %[1]q, "authtype": "USERPASS", "email": "a@example.org", "password": %q}`, account[0], userPassword)
		p.request(`POST /accounts/%s/attr/%s {"key": %[2]q, "value": "true"}`, account[0], account[1])
	}
	p.request(`POST /accounts/root/scopes/mc`)
	p.request(`POST /accounts/ann/scopes/ann`)
	p.permit("owner or attribute:production", "add_did", "add_dids", "attach_dids")
	p.permit("rse:*SCRATCHDISK or attribute:production", "add_replicas")
	p.permit("self", "update_rule")
	for _, rse := range []string{northDisk, southDisk, scratchDisk} {
		require.NoError(t, os.Mkdir(filepath.Join(p.variables["dir"], rse), 0o700))
		p.request(`POST /rses/%s {}`, rse)
		p.request(`POST /rses/%s/protocols/file {"hostname": "localhost", "port": 0, "prefix": "${dir}/%[1]s", "impl": "rucio.rse.protocols.posix.Default", `+
			`"domains": {"wan": {"read": 1, "write": 1, "delete": 1}}}`, rse)
		p.request(`POST /rses/%s/attr/lfn2pfn_algorithm {"value": "identity"}`, rse)
		p.request(`POST /rses/%s/attr/mover_accounts {"value": %q}`, rse, strings.ToLower(rse[:5]))
		p.request(`POST /accounts/prod/limits/local/%s {"bytes": 1000000}`, rse)
	}
	p.request(`POST /rses/%s/attr/tombstone_delay {"value": "1"}`, scratchDisk)
	p.request(`PUT /rses/%s/limits {"name": "MaxSpaceAvailable", "value": %d}`, scratchDisk, 26*fileBytes)
	p.request(`PUT /rses/%s/limits {"name": "MinFreeSpace", "value": %d}`, scratchDisk, 11*fileBytes)
	return p
}

// request plays a step of a script, which must succeed.
func (p *production) request(format string, args ...any) {
	p.t.Helper()
	o, err := p.play(p.t.Context(), fmt.Sprintf(format, args...))
	require.NoError(p.t, err)
	require.Contains(p.t, []int{0, http.StatusOK, http.StatusCreated}, o.Status, "%s\n%v%s", o.Step, o.Values, o.stderr)
	require.NotContains(p.t, o.stderr, "AccessDenied", "a mover only logs the refusal of its reports")
}

func (p *production) permit(who string, actions ...string) {
	p.t.Helper()
	for _, action := range actions {
		p.request(`PUT /cluster/settings/permission/%s {"value": "admin or %s"}`, action, who)
	}
}

// work does the jobs of a day. Their output stays for a day where it was made, and for two days at the other site. Their
// logs and ann's files have no rule, and fill the scratch RSE.
func (p *production) work(day int) {
	p.t.Helper()
	p.request(`as prod: POST /dids/mc/day%d {"type": "DATASET"}`, day)
	for i, rse := range []string{northDisk, southDisk} {
		id, end := fmt.Sprint(rse, day), day+1+i
		p.request(`%s = as prod: POST /rules {"dids": [{"scope": "mc", "name": "day%d"}], "account": "prod", "copies": 1, "rse_expression": %q, `+
			`"lifetime": %d, "purge_replicas": true}`, id, day, rse, (1+i)*86400)
		p.rules[end] = append(p.rules[end], id)
	}
	for i := range 4 {
		output := fmt.Sprintf("output%d.%d", day, i)
		p.upload("pilot", northDisk, "mc", output)
		p.request(`as pilot: POST /dids/mc/day%d/dids {"dids": [{"scope": "mc", "name": %q}]}`, day, output)
		p.upload("pilot", scratchDisk, "mc", fmt.Sprintf("log%d.%d", day, i))
	}
	for i := range 6 {
		p.upload("ann", scratchDisk, "ann", fmt.Sprintf("plot%d.%d", day, i))
	}
	// This rule expires after the tombstones of the day's uploads have passed.
	p.request(`evening = as prod: POST /rules {"dids": [{"scope": "mc", "name": "day%d"}], "account": "prod", "copies": 1, `+
		`"rse_expression": "%s|%[2]s", "lifetime": 1}`, day, northDisk)
	for _, id := range p.rules[day] { // the lifetime passes in fast time
		p.request(`as prod: PUT /rules/${%s} {"options": {"lifetime": 1}}`, id)
	}
}

// upload registers a file, stores it, and makes the replica available, as Rucio's client does.
func (p *production) upload(account, rse, scope, name string) {
	p.t.Helper()
	content := fmt.Appendf(nil, "%*s", fileBytes, name)
	p.request(`as %s: POST /replicas {"rse": %q, "files": [{"scope": %q, "name": %q, "bytes": %d, "adler32": "%08x", "state": "C"}]}`,
		account, rse, scope, name, fileBytes, adler32.Checksum(content))
	folder := filepath.Join(p.variables["dir"], rse, scope)
	require.NoError(p.t, os.MkdirAll(folder, 0o700))
	require.NoError(p.t, os.WriteFile(filepath.Join(folder, name), content, 0o600))
	p.request(`as %s: PUT /replicas {"rse": %q, "files": [{"scope": %q, "name": %q, "state": "A"}]}`, account, rse, scope, name)
}

// endDay waits until the rules of a day have expired, and lets the movers work.
func (p *production) endDay(day int) {
	p.t.Helper()
	for _, id := range append(p.rules[day], "evening") {
		require.Eventually(p.t, func() bool {
			o, err := p.play(p.t.Context(), "as prod: GET /rules/${"+id+"}")
			return err == nil && o.Status == http.StatusNotFound
		}, patience, 100*time.Millisecond, "the rule %s has not expired", id)
	}
	p.runMovers()
}

func (p *production) runMovers() {
	p.t.Helper()
	p.request(`$ export DAPPLE_PASSWORD=%q && `+
		`dapple mover --once --user south --account south --rses %s --folder "$dir" && `+
		`dapple mover --once --user north --account north --rses '%s|%s' --folder "$dir"`, userPassword, southDisk, northDisk, scratchDisk)
}

// bytesOnDisks returns the size of the files in the folder of each RSE, with its trash and without its marker.
func (p *production) bytesOnDisks() map[string]int64 {
	p.t.Helper()
	bytes, disks := map[string]int64{}, os.DirFS(p.variables["dir"])
	require.NoError(p.t, fs.WalkDir(disks, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || strings.HasSuffix(path, "/.dapple-trash/marker") {
			return err
		}
		info, err := entry.Info()
		if err == nil {
			rse, _, _ := strings.Cut(path, "/")
			bytes[rse] += info.Size()
		}
		return err
	}))
	return bytes
}

func (p *production) holdsMoreThan(limits map[string]int64) bool {
	for rse, bytes := range p.bytesOnDisks() {
		if bytes > limits[rse] {
			return true
		}
	}
	return false
}
