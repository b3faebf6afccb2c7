package program

import (
	"encoding/json"
	"fmt"
	"io"
	"regexp"
	"strings"
	"testing"

	"github.com/stretchr/testify/assert"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// applicationSite has the application app at NORTH, and at the non-deterministic RSE STORE.
type applicationSite struct {
	*twoSites
	app *client.Client
}

const storeURL = "https://store.example:443/data"

func newApplicationSite(t *testing.T) *applicationSite {
	t.Helper()
	testrun.Slow(t)
	s := newTwoSites(t)
	s.prints("rse add STORE --non-deterministic --protocol " + storeURL)
	password := strings.TrimSpace(s.prints("account add-application app NORTH --quota 1MB"))
	require.Empty(t, s.prints("account add-application app STORE --folder apps/a"), "the password stays")
	return &applicationSite{s, s.as("app", "app", password)}
}

// send sends "METHOD PATH BODY" as the application.
func (s *applicationSite) send(format string, args ...any) error {
	parts := strings.SplitN(fmt.Sprintf(format, args...), " ", 3)
	return s.app.Call(s.t.Context(), parts[0], strings.Split(parts[1][1:], "/"), json.RawMessage(parts[2]), nil)
}

var offeredCheck = regexp.MustCompile("`dapple (account may [^`]+)`")

// denied requires a refusal that names a cause, and a command that confirms the refusal.
func (s *applicationSite) denied(cause string, err error) {
	s.t.Helper()
	require.ErrorIs(s.t, err, client.ErrDenied)
	require.ErrorContains(s.t, err, cause)
	require.Regexp(s.t, offeredCheck, err.Error())
	answer := s.prints(offeredCheck.FindStringSubmatch(err.Error())[1])
	require.Regexp(s.t, `allowed: +no`, answer)
	require.Regexp(s.t, `because: +none of the conditions holds\n`, answer)
}

// Requests about one replica, with the RSE, scope and name as arguments.
const (
	registerReplica = `POST /replicas {"rse": %q, "files": [{"scope": %q, "name": %q, "bytes": 1}]}`
	disableReplica  = `PUT /replicas {"rse": %q, "files": [{"scope": %q, "name": %q, "state": "U"}]}`
	declareReplica  = `POST /replicas/badreplicas {"reason": "x", "replicas": [{"rse": %q, "scope": %q, "name": %q}]}`
	declareByDID    = `POST /replicas/bad/dids {"reason": "x", "rse": %q, "dids": [{"scope": %q, "name": %q}]}`
	deleteReplica   = `DELETE /replicas {"rse": %q, "files": [{"scope": %q, "name": %q}]}`
)

func TestApplicationChangesOnlyItsOwnReplicas(t *testing.T) {
	s := newApplicationSite(t)
	s.store("NORTH", "foreign")
	s.prints("replica add SOUTH app:elsewhere 1")
	require.NoError(t, s.send(registerReplica, "NORTH", "app", "lent"))
	s.prints("account add joe")
	s.prints("account quota joe NORTH=1MB")
	_, err := s.root.AddRules(t.Context(), []client.DIDName{{Scope: "app", Name: "lent"}}, client.NewRule{Account: "joe", Copies: 1, RSEExpression: "NORTH"})
	require.NoError(t, err)
	for _, request := range []string{registerReplica, disableReplica, declareReplica, declareByDID, deleteReplica} {
		require.NoError(t, s.send(request, "NORTH", "app", "year=2026/part 0"), request)
		s.denied("does not own the scope s", s.send(request, "NORTH", "s", "foreign"))
		if request != registerReplica {
			s.denied("has borrowed", s.send(request, "NORTH", "app", "lent"))
			s.denied("The action ", s.send(request, "SOUTH", "app", "elsewhere"))
		}
	}
	s.denied("no application at SOUTH", s.send(registerReplica, "SOUTH", "app", "new"))
	require.NoError(t, s.send(registerReplica, "NORTH", "app", "own"))
	mixed := []client.DIDName{{Scope: "app", Name: "own"}, {Scope: "s", Name: "foreign"}}
	s.denied("NORTH s:foreign", s.app.DeleteReplicas(t.Context(), "NORTH", mixed))
	_, err = s.app.DeclareBadAt(t.Context(), "NORTH", mixed, "x")
	s.denied("NORTH s:foreign", err)
	require.ErrorContains(t, s.app.AddReplicas(t.Context(), "NORTH", []client.NewFile{{Scope: "app", Name: "large", Bytes: 2e6}}), "quota of 1000000 bytes")

	_, err = s.app.DumpReplicas(t.Context(), "NORTH")
	require.ErrorIs(t, err, client.ErrDenied, "a drain or a storage check must not take a part for the whole")
	dump, err := s.app.DumpVisibleReplicas(t.Context(), "NORTH")
	require.NoError(t, err)
	defer dump.Close()
	text, err := io.ReadAll(dump)
	require.NoError(t, err)
	require.Regexp(t, `\ANORTH\tapp\tlent\t.*\nNORTH\tapp\town\t.*\n\z`, string(text))
	_, err = s.app.DumpReplicas(t.Context(), "NORTH|SOUTH")
	s.denied("not an application at SOUTH", err)

	s.prints("account remove-application app *")
	s.denied("no application at NORTH", s.send(deleteReplica, "NORTH", "app", "own"))
	s.denied("no quota", s.send(registerReplica, "NORTH", "app", "new"))
	s.fails(cli.ExitNotFound, "not an application", "account remove-application app *")
}

func TestApplicationDumpsItsOwnScopes(t *testing.T) {
	s := newApplicationSite(t)
	s.store("NORTH", "foreign")
	s.prints("scope add second --owner app")
	s.prints("scope add third")
	for _, scope := range []string{"app", "second", "third"} {
		s.prints("replica add SOUTH " + scope + ":f 1")
		for _, name := range []string{"one", "two"} {
			dataset := client.DIDName{Scope: scope, Name: name}
			require.NoError(t, s.root.AddDID(t.Context(), dataset, "DATASET"))
			attachment := client.Attachment{Scope: scope, Name: name, Children: []client.DIDName{{Scope: scope, Name: "f"}}}
			require.NoError(t, s.root.AttachMany(t.Context(), []client.Attachment{attachment}, false))
		}
	}
	_, err := s.app.DumpFiles(t.Context())
	require.ErrorIs(t, err, client.ErrDenied, "a caller must not take a part for the whole")
	dump, err := s.app.DumpVisibleFiles(t.Context())
	require.NoError(t, err)
	defer dump.Close()
	text, err := io.ReadAll(dump)
	require.NoError(t, err)
	require.True(t, dump.Partial)
	require.Regexp(t, `\A{"scope":"app".*"one".*"two".*\n{"scope":"second".*"one".*"two".*\n\z`, string(text))

	s.prints("account remove-application app *")
	_, err = s.app.DumpVisibleFiles(t.Context())
	require.ErrorIs(t, err, client.ErrDenied)
}

func TestApplicationStaysInItsFolder(t *testing.T) {
	s := newApplicationSite(t)
	const (
		register = `POST /replicas {"rse": "STORE", "files": [{"scope": "app", "name": %q, "bytes": 1, "pfn": %q}]}`
		attach   = `POST /dids/app/set {"type": "DATASET", "rse": "STORE", "dids": [{"scope": "app", "name": "g", "bytes": 1, "pfn": %q}]}`
		move     = `PUT /replicas {"rse": "STORE", "files": [{"scope": "app", "name": "f", "state": "A", "path": %q}]}`
	)
	require.NoError(t, s.send(register, "f", storeURL+"/apps/a/f"))
	require.NoError(t, s.send(move, "apps/a/100% new"))
	s.prints("cluster setting allow-path-traversal=true")
	for _, path := range []string{"/f", "/apps/a", "/apps/ab/f", "/apps/a/../f", "/apps/a/%2e%2e/f", "/apps/%61/f", `/apps/a/..\f`} {
		for _, err := range []error{s.send(register, "g", storeURL+path), s.send(attach, storeURL+path), s.send(move, path)} {
			require.ErrorContains(t, err, "below its folder /apps/a", path)
		}
	}
	unknown, err := s.app.DeclareBad(t.Context(), []string{storeURL + "/apps/a/none"}, "x")
	require.NoError(t, err)
	require.Len(t, unknown["STORE"], 1)

	// Where names are paths, a rule must not reach another's file either.
	s.prints("rse attribute STORE lfn2pfn_algorithm={name}")
	for name, state := range map[string]string{"theirs": "STUCK", "apps/a/mine": "REPLICATING"} {
		require.NoError(t, s.send(registerReplica, "NORTH", "app", name))
		ids, err := s.app.AddRules(t.Context(), []client.DIDName{{Scope: "app", Name: name}}, client.NewRule{Copies: 1, RSEExpression: "STORE"})
		require.NoError(t, err)
		rule, err := s.app.GetRule(t.Context(), ids[0])
		require.NoError(t, err)
		require.Equal(t, state, rule.State, name)
	}
	s.prints("account quota root STORE=1MB")
	require.NoError(t, s.send(registerReplica, "NORTH", "app", "planned"))
	s.prints("rule add app:planned 1 STORE")
	s.denied("outside its folder", s.send(`PUT /replicas {"rse": "STORE", "files": [{"scope": "app", "name": "planned", "state": "A"}]}`))
}

func TestApplicationCannotClaimAReplicaInItsFolder(t *testing.T) {
	s := newApplicationSite(t)
	const url = storeURL + "/shared/"
	require.NoError(t, s.root.AddReplicas(t.Context(), "STORE", []client.NewFile{{Scope: "s", Name: "theirs", Bytes: 1, PFN: url + "theirs"}}))
	s.prints("account add-application app STORE --folder shared")
	register := func(name, path string) error {
		return s.app.AddReplicas(t.Context(), "STORE", []client.NewFile{{Scope: "app", Name: name, Bytes: 1, PFN: url + path}})
	}
	require.NoError(t, register("f", "f"))
	s.prints("cluster setting allow-path-traversal=true")
	for _, path := range []string{"theirs", "/theirs", "./theirs", "x/../theirs", "%74heirs"} {
		assert.ErrorContains(t, register("g", path), "belongs to another file", path)
		err := s.send(`PUT /replicas {"rse": "STORE", "files": [{"scope": "app", "name": "f", "state": "A", "path": %q}]}`, "shared/"+path)
		assert.ErrorContains(t, err, "belongs to another file", path)
	}
	_, err := s.app.DeclareBad(t.Context(), []string{url + "theirs"}, "x")
	s.denied("does not own the scope s", err)
	for _, request := range []string{disableReplica, declareReplica, deleteReplica} {
		s.denied("does not own the scope s", s.send(request, "STORE", "s", "theirs"))
	}
}

func TestRefusalsOfAnApplicationNameTheRemedy(t *testing.T) {
	s := newApplicationSite(t)
	require.ErrorContains(t, s.send(`POST /replicas/bad/pfns {"pfns": [%q], "state": "BAD", "reason": "x"}`, storeURL+"/apps/a/f"), "POST /replicas/bad")
	require.ErrorContains(t, s.app.Call(t.Context(), "DELETE", []string{"rules", strings.Repeat("1", 32)}, nil, nil), "send at least {}")
	require.ErrorContains(t, s.app.AddReplicas(t.Context(), "NORTH", []client.NewFile{{Scope: "app", Name: "large", Bytes: 2e6}}), "dapple account quota app NORTH=BYTES")
	files := make([]client.NewFile, 101)
	for i := range files {
		files[i] = client.NewFile{Scope: "app", Name: fmt.Sprint("f", i), PFN: fmt.Sprint(storeURL, "/f", i)}
	}
	results, err := s.app.AddReplicasReporting(t.Context(), "STORE", files)
	require.NoError(t, err)
	require.Contains(t, results[0].Message, "--folder FOLDER")
	require.Len(t, results[100].Message, 120)
}

func TestApplicationReplacesItsRulesUnlessLocked(t *testing.T) {
	s := newApplicationSite(t)
	s.prints("account add-application app SOUTH")
	require.NoError(t, s.send(registerReplica, "NORTH", "app", "f"))
	require.NoError(t, s.send(registerReplica, "SOUTH", "app", "f"))
	for _, c := range []struct{ request, refusal string }{
		{`POST /rules/%s/reduce {"copies": 1}`, "is locked"},
		{`POST /rules/%s/move {"rse_expression": "SOUTH", "override": {"copies": 1}}`, "manage_rule"},
	} {
		ids, err := s.app.AddRules(t.Context(), []client.DIDName{{Scope: "app", Name: "f"}}, client.NewRule{Copies: 2, RSEExpression: "NORTH|SOUTH"})
		require.NoError(t, err)
		require.ErrorContains(t, s.send(deleteReplica, "NORTH", "app", "f"), "a lifetime of 0 ends it")
		s.prints("rule update --locked " + ids[0])
		require.ErrorContains(t, s.send(c.request, ids[0]), c.refusal)
		s.prints("rule update --no-locked " + ids[0])
		require.NoError(t, s.send(c.request, ids[0]))
	}
}

func TestApplicationReusesTheNameOfALostFile(t *testing.T) {
	s := newApplicationSite(t)
	for _, request := range []string{registerReplica, declareReplica, deleteReplica} {
		require.NoError(t, s.send(request, "NORTH", "app", "f"))
	}
	other := []client.NewFile{{Scope: "app", Name: "f", Bytes: 2}}
	require.ErrorContains(t, s.app.AddReplicas(t.Context(), "NORTH", other), "set its metadata 'lifetime' to 0")
	require.NoError(t, s.send(`POST /dids/app/f/meta/lifetime {"value": 0}`))
	require.NoError(t, s.app.AddReplicas(t.Context(), "NORTH", other))
}

func TestApplicationHasNoPowerOverTheTrash(t *testing.T) {
	s := newApplicationSite(t)
	s.prints("scope add NORTH --owner app") // named like the RSE
	s.store("NORTH", "old")
	s.store("SOUTH", "old")
	s.giveUp("NORTH", "old")
	s.prints("rse attribute NORTH tombstone_delay=-1")
	require.NoError(t, s.send(registerReplica, "NORTH", "app", "kept"))
	s.move("")
	var ids []uint64
	for entry, err := range s.root.ListTrash(t.Context(), client.TrashQuery{}) {
		require.NoError(t, err)
		ids = append(ids, entry.ID)
	}
	s.denied("all files of the RSE", s.app.EmptyTrash(t.Context(), ids))
	s.denied("all files of the RSE", s.app.RestoreTrash(t.Context(), ids))
	require.Contains(t, s.prints("replica list app:kept"), "NORTH", "the RSE's default tombstone does not apply")
}

func TestAddApplicationRefusesBeforeItChanges(t *testing.T) {
	s := newApplicationSite(t)
	s.fails(cli.ExitUsage, "--folder new", "account add-application new STORE")
	s.fails(cli.ExitUsage, "no effect", "account add-application new NORTH --folder new")
	s.fails(cli.ExitUsage, "below the RSE's prefix", "account add-application new STORE --folder ../x")
	s.fails(cli.ExitUsage, "relative to the prefix", "account add-application new STORE --folder /data/new")
	for _, whole := range []string{"/", ".", "//./"} {
		s.fails(cli.ExitUsage, "the whole RSE", "account add-application app STORE --folder "+whole)
	}
	s.fails(cli.ExitUsage, "--scope must have", "account add-application new NORTH --scope a:b")
	s.fails(cli.ExitConflict, "overlaps", "account add-application new STORE --folder apps")
	s.fails(cli.ExitConflict, "belongs to root", "account add-application new NORTH --scope s")
	s.fails(cli.ExitConflict, "add --existing", "account add-application root NORTH")
	s.fails(cli.ExitConflict, "the login app belongs to app", "account add-application new NORTH --identity app")
	for range 2 {
		s.prints("account add-application robot NORTH --type X509 --identity /DC=org/CN=robot")
	}
	s.fails(cli.ExitConflict, "belongs to robot", "account add-application new NORTH --type X509 --identity /DC=org/CN=robot")
	_, _, warning := s.run("account add-application app NORTH|SOUTH|STORE")
	require.Regexp(t, `\A.*quota of app at SOUTH is unlimited.*\n\z`, warning)
	require.Contains(t, s.prints("account show app"), "NORTH: 0 B of 1.0 MB")

	s.prints("cluster setting permission/policy=atlas permission/set_metadata=admin")
	code, _, problem := s.run("account add-application new NORTH")
	require.Equal(t, cli.ExitFailure, code)
	require.NotContains(t, s.prints("account list"), "new")
	settings := regexp.MustCompile(`(?m)^  dapple cluster setting 'permission/(\w+)=(.*)'$`).FindAllStringSubmatch(problem, -1)
	require.Len(t, settings, 4, problem)
	for _, setting := range settings {
		require.NoError(t, s.root.Call(t.Context(), "PUT", []string{"cluster", "settings", "permission", setting[1]}, map[string]string{"value": setting[2]}, nil))
	}
	file := writeFile(t, "long enough")
	s.prints("account add-application new NORTH --new-password-file " + file)
	code, _, problem = s.run("account add-application new SOUTH --new-password-file " + file)
	require.Zero(t, code, problem)
	s.app = s.as("new", "new", "long enough")
	for _, request := range []string{registerReplica, disableReplica, declareReplica, deleteReplica} {
		require.NoError(t, s.send(request, "SOUTH", "new", "f"))
	}
}
