package growth

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/stretchr/testify/require"
	"golang.org/x/sync/errgroup"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// readWorld has a few files of ann at the RSE SMALL, which the reads are about. Their names come last in the scope s,
// to which pad adds the records of other accounts and RSEs.
type readWorld struct {
	*world
	root            *client.Client
	metrics         *prometheus.Registry
	program, folder string
	values          map[string]string // of the variables in a read
	trashed         []client.TrashEntry
	deleted         []string // datasets that can be restored
}

func newReadWorld(t *testing.T) *readWorld {
	w := &readWorld{world: newWorld(t), folder: t.TempDir(), metrics: prometheus.NewRegistry()}
	require.NoError(t, w.metrics.Register(w.node.StoreMetrics()))
	var err error
	w.program, err = testrun.Program(t.TempDir())
	require.NoError(t, err)
	w.root, err = client.New(client.Config{URLs: []string{w.base}, User: testcluster.User, Password: testcluster.Password, Account: "root"})
	require.NoError(t, err)
	t.Cleanup(w.root.Close)
	w.values = map[string]string{
		"scope": "s", "name": "zset", "rse": "SMALL", "expression": "SMALL", "destination": "VACANT", "account": "ann", "subscription": "small",
		"guid": known["guid"], "identity": testcluster.User, "type": "userpass", "scheme": "file", "action": "add_rule", "setting": "history", "key": "k",
		"section": "k", "option": "k", "folder": w.folder, "url": w.base,
	}
	for _, name := range []string{"in/z0", "in/z1", "in/z2", "old/zold0", "old/zold1", "old/zold2", "old/zold3", "old/zold4", "in/zwaits", "small/", "vacant/"} {
		require.NoError(t, os.MkdirAll(filepath.Dir(w.folder+"/"+name), 0o755))
		if !strings.HasSuffix(name, "/") {
			require.NoError(t, os.WriteFile(filepath.Join(w.folder, name), []byte(name), 0o644))
		}
	}
	for _, line := range []string{
		"dapple rse add SMALL small", "dapple rse add VACANT vacant", "dapple rse distance SMALL VACANT 1", "dapple account quota ann SMALL=1TB VACANT=1TB",
		"dapple put in/z0 in/z1 in/z2 s:zset --rse SMALL", "dapple put old/zold0 old/zold1 old/zold2 old/zold3 old/zold4 ann:old --rse SMALL", "dapple did delete ann:old", "dapple put in/zwaits s:zother --rse SMALL", "dapple mover --once --delete --folder {folder}/small",
		`POST /dids/s/zbox {"type": "CONTAINER", "dids": [{"scope": "s", "name": "zset"}]}`, `POST /dids/s/z0/meta/guid {"value": "{guid}"}`,
		`POST /accounts/ann/attr/k {"value": "v"}`, `POST /rses/SMALL/attr/k {"value": "v"}`, "PUT /config/k/k/v",
		`POST /replicas/quarantine {"rse": "SMALL", "replicas": [{"path": "/dark"}]}`,
		`POST /rules {"dids": [{"scope": "s", "name": "zwaits"}], "account": "ann", "copies": 1, "rse_expression": "VACANT"}`,
		"POST /rses/X_SCRATCHDISK {}", `POST /accounts/eve/limits/local/X_SCRATCHDISK {"bytes": 1000000}`, `POST /accounts/root/limits/local/TAPE {"bytes": -1}`,
	} {
		w.perform(line)
	}
	r := subscribe("small", object{"pattern": "never"})
	r.target = "/subscriptions/ann/small"
	w.values["id"] = w.do(r)
	w.addSubjects()
	return w
}

// addSubjects adds the rule and the trash entries that reads name by their ids.
func (w *readWorld) addSubjects() {
	ctx := w.t.Context()
	ids, err := w.root.AddRules(ctx, []client.DIDName{{Scope: "s", Name: "zset"}}, client.NewRule{Copies: 1, RSEExpression: "SMALL", Account: "ann"})
	require.NoError(w.t, err)
	w.values["rule"] = ids[0]
	w.files("zweb", 1)
	w.failCopies("SMALL", "VACANT", 1)
	w.trashed, err = client.Collect(w.root.ListTrash(ctx, client.TrashQuery{}))
	require.NoError(w.t, err)
	require.Len(w.t, w.trashed, 5)
	w.values["entry"] = strconv.FormatUint(w.trashed[0].ID, 10)
	for range 3 {
		name := "z" + w.fresh()
		w.perform("POST /dids/s/" + name + ` {"type": "DATASET", "dids": [{"scope": "s", "name": "z0"}], "rules": [{"account": "root", "copies": 1, "rse_expression": "SMALL"}]}`)
		w.deleted = append(w.deleted, "s:"+name)
	}
	w.perform("dapple did delete " + strings.Join(w.deleted, " "))
}

// pad adds n records of each kind that grows with a catalogue.
func (w *readWorld) pad(n int) {
	ctx, prefix := w.t.Context(), w.fresh()
	files := dids("s", prefix+"f", n, object{"bytes": 1, "adler32": "0cc737eb", "meta": object{"project": "p"}})
	w.must("root", "POST", "/replicas", object{"rse": "DISK", "files": files})
	w.must("eve", "POST", "/replicas", object{"rse": "X_SCRATCHDISK", "files": dids("s", prefix+"f", n, object{"bytes": 1, "adler32": "0cc737eb"})})
	sets, names := w.collections("root", "s", prefix+"d", "DATASET", n), dids("s", prefix+"f", n, nil)
	attachments, paths, suspects := dids("s", prefix+"d", n, nil), make([]string, n), make([]client.DIDName, n)
	for i := range n {
		attachments[i]["dids"], paths[i], suspects[i] = names[i:i+1], fmt.Sprint("/", prefix, i), client.DIDName{Scope: "s", Name: fmt.Sprint(prefix, "f", i)}
	}
	w.must("root", "POST", "/dids/attachments", attachments)
	w.do(rules("root", sets, 0, false))
	w.must("root", "POST", "/rules", object{"dids": names, "account": "root", "copies": 1, "rse_expression": "TAPE"})
	w.failCopies("DISK", "TAPE", n)
	require.NoError(w.t, w.root.Quarantine(ctx, "DISK", paths))
	_, err := w.root.DeclareSuspiciousAt(ctx, "DISK", suspects, "padding")
	require.NoError(w.t, err)
	w.must("root", "POST", "/replicas/bad/dids", object{"rse": "DISK", "dids": w.files(prefix+"b", n), "reason": "padding"})
	w.trashFiles(w.files(prefix+"t", n))
}

// failCopies adds n attempts to the history of copies.
func (w *readWorld) failCopies(from, to string, n int) {
	jobs, err := w.root.LeaseCopies(w.t.Context(), client.Lease{RSEExpression: to, Limit: n, Seconds: 3600})
	require.NoError(w.t, err)
	require.Len(w.t, jobs, n)
	reports := make([]client.JobReport, n)
	for i := range jobs {
		reports[i] = client.JobReport{Job: jobs[i].Job, Outcome: client.JobFailed, Reason: "padding", Source: from}
	}
	require.NoError(w.t, w.root.ReportCopies(w.t.Context(), reports))
}

// trashFiles adds entries for files at DISK to the trash.
func (w *readWorld) trashFiles(files []object) {
	for _, f := range files {
		f["rse"] = "DISK"
	}
	w.must("root", "POST", "/replicas/tombstone", object{"replicas": files})
	jobs, err := w.root.LeaseDeletions(w.t.Context(), client.Lease{RSEExpression: "DISK", Limit: len(files), Seconds: 3600, KeepsLastCopies: true})
	require.NoError(w.t, err)
	require.Len(w.t, jobs, len(files))
	var group errgroup.Group
	group.SetLimit(16)
	for _, job := range jobs {
		body := object{"rse": job.RSE, "scope": job.Scope, "name": job.Name, "lease": job.Lease, "bytes": 1, "mover_time": time.Now().UnixMicro()}
		group.Go(func() error { return w.root.Call(w.t.Context(), "POST", []string{"trash", "add"}, body, nil) })
	}
	require.NoError(w.t, group.Wait())
}

// perform sends a request or runs a command, which must succeed.
func (w *readWorld) perform(line string) {
	account, filled := "root", pathVariable.ReplaceAllStringFunc(line, w.valueOf)
	if rest, found := strings.CutPrefix(filled, asAnn); found {
		account, filled = "ann", rest
	}
	method, rest, _ := strings.Cut(filled, " ")
	if method != "dapple" {
		target, body, _ := strings.Cut(rest, " ")
		if status, text := w.send(request{account, method, target, []byte(body)}); status >= 400 {
			w.t.Errorf("%s: %d %.200s", line, status, text)
		}
		return
	}
	cmd := exec.CommandContext(w.t.Context(), w.program, strings.Fields(rest)...)
	cmd.Dir = w.folder
	cmd.Env = environ.Dapple("XDG_CONFIG_HOME="+w.folder, "XDG_CACHE_HOME="+w.folder, "DAPPLE_URL="+w.base, "DAPPLE_ACCOUNT="+account,
		"DAPPLE_USER="+testcluster.User, "DAPPLE_PASSWORD="+testcluster.Password)
	if out, err := cmd.CombinedOutput(); err != nil {
		w.t.Errorf("%s: %v: %.300s", line, err, out)
	}
}

// valueOf returns the value of a variable such as {rse}.
func (w *readWorld) valueOf(variable string) string {
	switch variable {
	case "{fresh}":
		return w.fresh()
	case "{next_deleted}":
		first := w.deleted[0]
		w.deleted = w.deleted[1:]
		return first
	case "{next_entry}":
		last := w.trashed[len(w.trashed)-1]
		w.trashed = slices.Delete(w.trashed, len(w.trashed)-1, len(w.trashed))
		return strconv.FormatUint(last.ID, 10)
	}
	return cmp.Or(w.values[strings.Trim(variable, "{}")], variable)
}

// countKeys returns the number of keys that the node reads for a line.
func (w *readWorld) countKeys(line string) int {
	before := w.keysRead()
	w.perform(line)
	return w.keysRead() - before
}

// keysRead returns the node's count of keys. A view adds its keys when it is closed, which may be after its response.
// So keysRead takes the count after a collection that has found no open view.
func (w *readWorld) keysRead() int {
	for deadline := time.Now().Add(time.Minute); w.readMetric("dapple_fsm_views") > 0; runtime.Gosched() {
		require.True(w.t, time.Now().Before(deadline), "a view stays open")
	}
	return w.readMetric("dapple_fsm_keys_read_total")
}

func (w *readWorld) readMetric(name string) int {
	families, err := w.metrics.Gather()
	require.NoError(w.t, err)
	for _, family := range families {
		if one := family.GetMetric()[0]; family.GetName() == name {
			return int(one.GetGauge().GetValue() + one.GetCounter().GetValue())
		}
	}
	require.FailNow(w.t, "the node has no metric "+name)
	return 0
}
