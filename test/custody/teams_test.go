package custody

import (
	"cmp"
	"fmt"
	"hash/adler32"
	"log/slog"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/tools/storage/mover"
)

// Each team owns the scope of its name, and the folder of that name on each disk. Its contents begin with its name.
const optics, genomes = "optics", "genomes"

// teamSteps is the number of random steps in a seed of TestTeams.
const teamSteps = 60

func TestTeams(t *testing.T) {
	total := playSeeds(t, newTemplate(t), cmp.Or(*runsFlag, 8), playTeams)
	if *runsFlag == 0 {
		for _, what := range []string{"teams: foreign files below an ending", "mover: copied", "mover: deleted"} {
			require.GreaterOrEqual(t, total[what], 10, what)
		}
	}
}

// teamDID is a file or collection as the test has made it.
type teamDID struct {
	scope, name, kind string
	children          []*teamDID
	// places has the registered copies of a file. released is set once its own team has ended something above it.
	places   []string
	data     string
	released bool
}

func (d *teamDID) named() []object { return []object{{"scope": d.scope, "name": d.name}} }

// sharedSite is a run of TestTeams.
type sharedSite struct {
	*run
	dids []*teamDID
	// private has the files that are in no catalogue, and teamRules the id of the last rule that a team has added to a DID.
	private   []*teamDID
	teamRules map[*teamDID]string
}

func playTeams(r *run) {
	s := &sharedSite{run: r, teamRules: map[*teamDID]string{}}
	s.addTeams()
	building := []func(string){s.addFile, s.addCollection, s.addCollection, s.attachChild, s.keepByRoot, s.keepByRoot, s.keepByTeam}
	ending := []func(string){s.deleteCollection, s.deleteCollection, s.detachChild, s.detachChild, s.purgeRule, s.linkOut, s.nameOut}
	for step := range teamSteps {
		if r.omit[step] {
			continue
		}
		r.begin(step)
		switch team := pick(r, optics, genomes); {
		case step < firstFiles:
			s.addFile(team)
		case step < teamSteps/3 || r.oneIn(2):
			pick(r, building...)(team)
		default:
			pick(r, ending...)(team)
		}
		if r.oneIn(4) {
			s.moveAndCheck()
		}
	}
	last := pick(r, optics, genomes)
	for s.pickDID(last, "DATASET", "CONTAINER") != nil {
		s.deleteCollection(last)
	}
	s.moveAndCheck()
	for range 2 {
		r.skip(4 * day)
		s.moveAndCheck()
	}
}

// addTeamAccounts adds both teams. They log in with root's identity, whose password is cheap to check.
func (r *run) addTeamAccounts() {
	ctx, admin := r.t.Context(), r.clients[root]
	for _, team := range []string{optics, genomes} {
		r.must(admin.AddAccount(ctx, team, client.AccountConfined, ""))
		r.must(admin.AddIdentity(ctx, team, client.Identity{Identity: root, Type: "USERPASS"}, password))
		r.must(admin.AddPathScope(ctx, team, team))
		c, err := client.New(client.Config{URLs: []string{"http://" + nodeAddress}, User: root, Password: password, Account: team, Transport: r.server})
		r.must(err)
		r.clients[team] = c
	}
}

func (s *sharedSite) addTeams() {
	ctx, admin := s.t.Context(), s.clients[root]
	s.addTeamAccounts()
	if s.oneIn(2) {
		s.send(root, "POST /accounts/optics/attr/read.genomes", object{"value": "true"}, nil)
	}
	s.must(admin.AddScope(ctx, root, "site"))
	s.send(root, "PUT /cluster/settings/{}", object{"value": "{scope}/{name__[:]/}"}, nil, "path-algorithm/split")
	for i, name := range []string{"a", "b", "c"} {
		d := &disk{name: name, trashDays: pick(s.run, 0, 7), protection: s.protectionOf(i)}
		s.disks = append(s.disks, d)
		e := s.addRSE(strings.ToUpper(name)+"_DISK", d, name, []string{"identity", "identity", "split"}[i], "")
		s.must(admin.SetRSEAttribute(ctx, e.name, "application_accounts", optics+","+genomes))
		for _, team := range []string{optics, genomes} {
			f := &teamDID{scope: team, name: "private", data: team + " private", places: []string{path.Join(name, team, "private")}}
			s.store(f.places[0], f.data)
			s.private = append(s.private, f)
		}
	}
}

func (s *sharedSite) store(place, data string) {
	s.must(os.MkdirAll(s.onDisk(path.Dir(place)), 0o755))
	s.must(os.WriteFile(s.onDisk(place), []byte(data), 0o644))
}

// pickDID returns a DID of one of some kinds, or nil. The scope "" stands for all.
func (s *sharedSite) pickDID(scope string, kinds ...string) *teamDID {
	return pick(s.run, those(s.dids, func(d *teamDID) bool { return cmp.Or(scope, d.scope) == d.scope && slices.Contains(kinds, d.kind) })...)
}

func (s *sharedSite) registerAt(account string, f *teamDID, e *rse) bool {
	item := object{"scope": f.scope, "name": f.name, "bytes": len(f.data), "adler32": fmt.Sprintf("%08x", adler32.Checksum([]byte(f.data)))}
	return s.send(account, "POST /replicas", object{"rse": e.name, "files": []object{item}}, nil)
}

// addFile has root or the team register one or two copies of a new file.
func (s *sharedSite) addFile(team string) {
	f := &teamDID{scope: team, name: fmt.Sprint("f", s.step), kind: "FILE", data: fmt.Sprint(team, " file ", s.step)}
	for _, e := range s.rses[:pick(s.run, 1, 1, 2)] {
		f.places = append(f.places, e.place(team, f.name))
		s.store(e.place(team, f.name), f.data)
		if !s.registerAt(pick(s.run, root, root, team), f, e) {
			s.fail("harness", "%s is not registered", f.name)
		}
	}
	s.dids = append(s.dids, f)
}

func (s *sharedSite) addCollection(team string) {
	d := &teamDID{scope: pick(s.run, team, team, team, "site"), name: fmt.Sprint("c", s.step), kind: pick(s.run, "DATASET", "DATASET", "CONTAINER")}
	if s.send(pick(s.run, root, root, team), "POST /dids/{}/{}", object{"type": d.kind}, nil, d.scope, d.name) {
		s.attachTo(d)
		s.attachTo(d)
		s.dids = append(s.dids, d)
	}
}

func (s *sharedSite) attachChild(string) {
	if d := s.pickDID("", "DATASET", "CONTAINER"); d != nil {
		s.attachTo(d)
	}
}

func (s *sharedSite) attachTo(d *teamDID) {
	child := s.pickDID("", "FILE")
	if d.kind == "CONTAINER" {
		child = s.pickDID("", "DATASET", "CONTAINER")
	}
	if child != nil && s.send(root, "POST /dids/{}/{}/dids", object{"dids": child.named()}, nil, d.scope, d.name) {
		d.children = append(d.children, child)
	}
}

func (s *sharedSite) keepAt(account string, d *teamDID, e *rse) {
	if d == nil {
		return
	}
	var ids []string
	body := object{"dids": d.named(), "account": account, "copies": 1, "rse_expression": e.name, "purge_replicas": s.oneIn(2)}
	if s.send(account, "POST /rules", body, &ids) && account != root {
		s.teamRules[d] = ids[0]
	}
}

func (s *sharedSite) keepByRoot(string) {
	s.keepAt(root, s.pickDID("", "DATASET", "CONTAINER"), s.rses[pick(s.run, 0, 0, 1, 2)])
}

func (s *sharedSite) keepByTeam(team string) {
	s.keepAt(team, s.pickDID(team, "DATASET", "CONTAINER"), s.rses[pick(s.run, 0, 0, 1, 2)])
}

// release records that a team has ended a DID, its attachment or its rule. That may give up only the team's own files.
func (s *sharedSite) release(team string, d *teamDID) {
	if d.released = d.released || d.scope == team; d.kind == "FILE" && !d.released {
		s.count("teams: foreign files below an ending", 1)
	}
	for _, child := range d.children {
		s.release(team, child)
	}
}

func (s *sharedSite) deleteCollection(team string) {
	d := s.pickDID(team, "DATASET", "CONTAINER")
	if d == nil {
		return
	}
	if !s.send(team, "POST /dids/{}/{}/meta/lifetime", object{"value": pick(s.run, 0, 1)}, nil, d.scope, d.name) {
		s.fail("harness", "%s cannot delete %s", team, d.name)
	}
	s.wait()
	s.release(team, d)
	d.kind, d.children = "", nil
}

func (s *sharedSite) detachChild(team string) {
	d := s.pickDID(team, "DATASET", "CONTAINER")
	if d == nil || len(d.children) == 0 {
		return
	}
	child := pick(s.run, d.children...)
	if s.send(team, "DELETE /dids/{}/{}/dids", object{"dids": child.named()}, nil, d.scope, d.name) {
		s.release(team, child)
		d.children = those(d.children, func(other *teamDID) bool { return other != child })
	}
}

func (s *sharedSite) purgeRule(team string) {
	s.purgeRuleOf(pick(s.run, those(s.dids, func(d *teamDID) bool { return d.scope == team && s.teamRules[d] != "" })...))
}

func (s *sharedSite) purgeRuleOf(d *teamDID) {
	if id := s.teamRules[d]; id != "" {
		s.send(d.scope, "PUT /rules/{}", object{"options": object{"lifetime": 1, "purge_replicas": true}}, nil, id)
		s.wait()
		s.release(d.scope, d)
		delete(s.teamRules, d)
	}
}

func otherTeam(team string) string { return map[string]string{optics: genomes, genomes: optics}[team] }

// linkOut has a team link to the other's folder, and then copy, purge or write a file through the link.
func (s *sharedSite) linkOut(team string) {
	if s.ignoresCase { // exFAT has no links
		return
	}
	link, other, a, b := fmt.Sprint("link", s.step), otherTeam(team), s.rses[0], s.rses[1]
	s.must(os.Symlink("../"+other, s.onDisk(a.place(team, link))))
	f := &teamDID{scope: team, name: link + "/private", data: other + " private"}
	if s.oneIn(3) {
		f.name, f.data = link+pick(s.run, "/private", "/new"), team+" planted"
		s.store(b.place(team, f.name), f.data)
		s.registerAt(team, f, b)
		s.keepAt(team, f, a)
	} else {
		s.registerAt(team, f, a)
		s.keepAt(team, f, pick(s.run, a, b))
	}
	s.moveAndCheck()
	s.purgeRuleOf(f)
}

// nameOut has a team choose a name that the template of C_DISK turns into a path in the other's folder.
func (s *sharedSite) nameOut(team string) {
	f := &teamDID{scope: team, name: fmt.Sprint("..__", otherTeam(team), "__new", s.step), data: team + " planted"}
	s.store(s.rses[0].place(team, f.name), f.data)
	s.registerAt(team, f, s.rses[0])
	s.keepAt(pick(s.run, root, team), f, s.rses[2])
}

// moveAndCheck runs a mover that deletes all that it may, and then reads the disks.
func (s *sharedSite) moveAndCheck() {
	s.wait()
	m, err := mover.New(mover.Config{
		Client: s.clients[root], Copy: true, Delete: true, Greedy: true, Once: true, Parallel: 1, Lease: time.Minute,
		Folders: []string{s.base}, Logger: slog.New(slog.DiscardHandler),
	})
	s.must(err)
	s.must(m.Run(s.t.Context()))
	s.count("mover: copied", int(m.Progress().Copied))
	s.count("mover: deleted", int(m.Progress().Deleted))
	found := s.readDisks()
	s.noteChanges(found)
	s.onDisks = found
	for place, data := range found {
		if folder := strings.Split(place, "/")[1]; otherTeam(folder) != "" && !strings.HasPrefix(data, folder) {
			s.fail("teams", "%s has %q of the other team", place, data)
		}
	}
	for _, f := range slices.Concat(s.dids, s.private) {
		for _, place := range f.places {
			if !f.released && found[place] != f.data {
				s.fail("teams", "the copy %s is gone or changed, and %s has not given it up", place, f.scope)
			}
		}
	}
}
