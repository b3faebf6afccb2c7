package custody

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// commandActions run the real program as root. The oracle takes from its output what root has been shown.
var commandActions = []action{
	{2, (*run).inspectCopy},
	{1, (*run).drainSome},
	{1, (*run).deleteFile},
	{1, (*run).catalogueFolder},
}

// dapple runs a command while no mover runs. It returns the output, and whether the command has succeeded. A short test
// runs no command.
func (r *run) dapple(args ...string) (string, bool) {
	if r.bridge == nil {
		return "", false
	}
	r.finishMovers()
	r.scan()
	r.endAlibis()
	cmd := r.newCommand(root, args...)
	output := r.serveProgram(cmd)
	code := cmd.ProcessState.ExitCode()
	r.note("root: dapple %s -> %d %.1500s", strings.Join(args, " "), code, output)
	r.count(fmt.Sprintf("root: dapple %s, exit code %d", args[0], code), 1)
	if code < 0 || strings.Contains(output, "panic:") {
		r.fail("harness", "dapple %s has not worked: %s", args[0], output)
	}
	return output, code == 0
}

// newCommand returns a command of an account that may use all disks.
func (r *run) newCommand(account string, args ...string) *exec.Cmd {
	named := filepath.Join(r.bridge.home, "dapple", "folders") // as dapple rse add would have written it
	r.must(os.MkdirAll(filepath.Dir(named), 0o700))
	r.must(os.WriteFile(named, []byte(r.bridge.server.URL+"\t"+filepath.Dir(r.base)+"\n"), 0o600))
	cmd := exec.Command(r.bridge.program, append(args, "--url", r.bridge.server.URL, "--user", account)...)
	cmd.Dir = r.bridge.home
	return cmd
}

// checkOwnMover checks the work of a command that has a mover of its own, which gets only the folders of the command's files.
func (r *run) checkOwnMover() {
	r.moversMayRead()
	r.overlook(those(r.homes, func(e *rse) bool { return !e.disk.web })...)
	r.scan()
	r.checkCustody()
}

// inspectCopy has root check, verify or report a copy, whether it is damaged or not.
func (r *run) inspectCopy() {
	if f := r.pickFile(r.wanted()); f != nil {
		pick(r, (*run).checkCopy, (*run).verifyCopy, (*run).verifyCopy, (*run).reportCopy)(r, copyAt{f, r.whereIs(f)})
	}
}

// checkCopy runs a storage check that may declare no file lost.
func (r *run) checkCopy(c copyAt) {
	list := filepath.Join(filepath.Dir(r.base), "check")
	r.must(os.RemoveAll(list + ".lost"))
	output, _ := r.dapple("check", "--rse", c.rse.name, "--declare-lost", "--max-lost", "0", "--output", list)
	lost, _ := os.ReadFile(list + ".lost") // a check that fails writes no list
	for _, f := range r.files {
		if strings.Contains(string(lost), f.scope+"\t"+f.name+"\t") || strings.Contains(output, "the storage has no file") {
			r.noteShown(copyAt{f, c.rse})
		}
	}
}

// verify runs dapple verify, and returns its output.
func (r *run) verify(did string) string {
	output, _ := r.dapple("verify", did, "--parallel", "1")
	if r.bridge != nil {
		scrubbing := r.verifying
		r.verifying = true
		r.scan()
		r.verifying, r.beforeScrub = scrubbing, nil
	}
	return output
}

// verifyCopy verifies the copies of a file.
func (r *run) verifyCopy(c copyAt) {
	output := r.verify(c.file.String())
	for _, e := range r.homes {
		for _, result := range []string{"missing", "damaged", "changed"} {
			if strings.Contains(output, fmt.Sprintf("%s: %s at %s", result, c.file, e.name)) {
				r.noteShown(copyAt{c.file, e})
			}
		}
		// An RSE without a marker is never away, so a host that lacks its whole folder has seen nothing.
		if _, err := os.Stat(r.onDisk(e.folder)); strings.Contains(output, "away: "+e.name) && e.disk.dead && (err == nil || r.markers[e.name].Marker != "") {
			r.noteShown(copyAt{c.file, e})
		}
	}
}

// noteShown records that a command has found fault with a copy. Only a later verification clears that copy.
func (r *run) noteShown(c copyAt) {
	if r.states(c.file)[c.place()] == "AVAILABLE" {
		c.file.troubled = true
		r.tell(c.rse.name, c.file.scope, c.file.name)
	}
}

// reportCopy reports a copy as suspicious. The report expires, except for the copies that are in the trash by now.
func (r *run) reportCopy(c copyAt) {
	f := c.file
	if _, ok := r.dapple("replica", "suspicious", c.rse.url+strings.TrimPrefix(c.rse.pathOf(f.scope, f.name), "/"), "--reason", "a download has failed"); !ok {
		return
	}
	f.troubled = true
	if len(r.copies(f.data)) == 0 {
		r.noteShown(c)
	}
}

func (r *run) drainSome() {
	r.drain(pick(r, r.homes...))
}

// drain asks whether an RSE without rules may be switched off. The all-clear must not rest on a failed disk, unless the
// command says that it has not seen that disk.
func (r *run) drain(e *rse) (cleared bool) {
	r.finishMovers()
	r.wait()
	rules, err := client.Collect(r.clients[root].ListRules(r.t.Context(), map[string]string{"rse": e.name}))
	if r.must(err); len(rules) > 0 {
		return false
	}
	r.send(root, "PUT /rses/{}", object{"availability_write": false}, nil, e.name)
	output, cleared := r.dapple("rse", "drain", e.name)
	r.send(root, "PUT /rses/{}", object{"availability_write": true}, nil, e.name)
	for _, f := range those(r.wanted(), func(f *file) bool { return cleared && !f.loose[e.place(f.scope, f.name)] }) {
		listed := r.listed(f)
		if slices.Contains(listed, e.place(f.scope, f.name)) && r.isAt(f, e.place(f.scope, f.name)) && !slices.ContainsFunc(r.rses, func(other *rse) bool {
			works := !other.disk.dead && !other.disk.away
			return other != e && slices.Contains(listed, other.place(f.scope, f.name)) && (works || strings.Contains(output, other.name+" unseen"))
		}) {
			r.fail("drain", "%s may be switched off, but %s has no other copy on a disk that works", e.name, f)
		}
	}
	return cleared
}

// deleteFile has root delete a file with all its copies.
func (r *run) deleteFile() {
	f := r.pickFile(those(r.wanted(), r.isPlain))
	if f == nil || r.isUploading(f) || r.bridge == nil {
		return
	}
	output, ok := r.dapple("did", "delete", f.String())
	if !strings.Contains(output, "nothing was") {
		if ok && !strings.Contains(output, "no original of") {
			r.fail("loss", "did delete has not said that it takes the last copies of %s", f)
		}
		r.rules = those(r.rules, func(u *rule) bool { return u.file != f })
		for _, d := range r.datasets {
			d.files = those(d.files, func(other *file) bool { return other != f })
		}
		clear(f.pins)
		r.deleted[f.data] = true
		r.review()
	}
	r.checkOwnMover()
}

// catalogueFolder has root catalogue a folder with one file, and copy it to an RSE. Root then accepts an edit of the original,
// and its removal. From then on, the file is one like the others.
func (r *run) catalogueFolder() {
	e, name := pick(r, r.targets...), fmt.Sprint("work", r.step)
	if r.slashes || r.ignoresCase || r.bridge == nil {
		return
	}
	folder, f, first := filepath.Join(filepath.Dir(r.base), name), newFile(ann, name+".dat", r.newData("file")), r.newData("past")
	original, add := filepath.Join(folder, f.name), []string{"add", folder, f.scope + ":" + name, "--accept", "--yes"}
	r.must(os.Mkdir(folder, 0o755))
	r.must(os.WriteFile(original, []byte(first), 0o644))
	r.must(os.Chtimes(original, time.Time{}, time.Unix(1, 0)))
	r.claim(f.scope, f.name)
	if _, ok := r.dapple(add...); !ok {
		return
	}
	u := &rule{account: root, dataset: &dataset{owner: ann, name: name}, rses: []*rse{e}, copies: 1}
	r.addRuleFor(u)
	copyOriginal := func() {
		r.startMover(mover.Config{Copy: true, Folders: []string{folder, r.base}})
		r.finishMovers()
	}
	if copyOriginal(); r.onDisks[e.place(f.scope, f.name)] != first || e.disk.failing > 0 {
		return
	}
	r.must(os.WriteFile(original, []byte(f.data), 0o644))
	r.must(os.Chtimes(original, time.Time{}, time.Now().Add(time.Second)))
	r.supersede(first, f.data)
	r.wait()
	_, accepted := r.dapple(add...)
	if r.checkOwnMover(); len(r.holders(first)) == 0 {
		r.fail("loss", "--accept has destroyed the old content of %s", f)
	}
	if !accepted {
		return
	}
	copyOriginal()
	r.must(os.Remove(original))
	if _, freed := r.dapple(add...); freed {
		r.count("root: originals edited and freed", 1)
		f.troubled = true // the trash has other content of its name
		r.files, u.dataset.files, r.focus = append(r.files, f), []*file{f}, f
		r.datasets = append(r.datasets, u.dataset)
	}
	r.checkOwnMover()
}
