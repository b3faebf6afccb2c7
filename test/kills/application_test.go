//go:build !windows

package kills

import (
	"os"
	"slices"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/tools/storage/marker"
)

// In these scenes, an application owns the scope. Its replicas at MAIN are originals, which outlive all rules.
const (
	application   = "jobs"
	asApplication = " --user " + application
)

// addOwner adds an account that owns the scope, and has quota at MAIN and BACKUP.
func (s *site) addOwner(account, kind string) {
	ctx := s.t.Context()
	require.NoError(s.t, s.api.AddAccount(ctx, account, kind, ""))
	require.NoError(s.t, s.api.AddIdentity(ctx, account, client.Identity{Identity: account, Type: "USERPASS"}, testcluster.Password))
	require.NoError(s.t, s.api.AddPathScope(ctx, account, scope))

	for _, rse := range []string{mainRSE, backupRSE} {
		require.NoError(s.t, s.api.SetAccountLimit(ctx, account, rse, -1))
	}
}

func (s *site) addApplication() {
	s.addOwner(application, "SERVICE")
	for _, rse := range []string{mainRSE, backupRSE} {
		require.NoError(s.t, s.api.SetRSEAttribute(s.t.Context(), rse, "application_folder."+application, "/"))
		require.NoError(s.t, s.api.SetRSEAttribute(s.t.Context(), rse, "application_accounts", application))
	}
}

// uploadedByApplication has the original at MAIN, a rule's copy at BACKUP, and the new content ready for an upload.
func uploadedByApplication(s *site) {
	beforeUpload(s)
	s.addApplication()
	s.must("put source lab:all --rse MAIN" + asApplication)
	s.annotate()
	s.backUp(application)
	s.write("source/f", newContent, -time.Hour)
}

func replacedByApplication(s *site) {
	uploadedByApplication(s)
	s.must(putReplace + asApplication)
	s.awaitBackup("f", newContent)
}

// overwritten has new content of the same size at the original's path. Only the trash of BACKUP has the old content.
func overwritten(s *site) {
	uploadedByApplication(s)
	s.overwrite(s.logInApplication())
}

func (s *site) logInApplication() *client.Client {
	api, err := client.New(client.Config{URLs: []string{s.front.URL}, User: application, Password: testcluster.Password})
	require.NoError(s.t, err)
	s.t.Cleanup(func() { api.Close() })
	return api
}

// overwrite writes the stored file at MAIN, registers its new content, and waits for the rule's new copy.
func (s *site) overwrite(api *client.Client) {
	f := s.listFile()
	changed := describeFile(f.RSEs[mainRSE][0], sameSizeContent)
	changed.Replace, changed.IfVersion = true, f.Versions[mainRSE]

	require.NoError(s.t, os.WriteFile(s.storedPath(changed.PFN), []byte(sameSizeContent), 0o644))
	require.NoError(s.t, api.AddReplicas(s.t.Context(), mainRSE, []client.NewFile{changed}))
	s.awaitBackup("f", sameSizeContent)
}

func describeFile(pfn, content string) client.NewFile {
	return client.NewFile{Scope: scope, Name: "f", PFN: pfn, Bytes: uint64(len(content)), MD5: md5Of(content)}
}

func (s *site) listFile() client.Replicas {
	s.t.Helper()
	query := client.ReplicaQuery{DIDs: []client.DIDName{did("f")}, AllStates: true, Versions: true}
	listed, err := client.Collect(s.api.ListReplicas(s.t.Context(), query))
	require.NoError(s.t, err)
	require.Len(s.t, listed, 1)
	return listed[0]
}

// isLocked reports whether a rule locks the file at an RSE.
func (s *site) isLocked(rse string) bool {
	s.t.Helper()
	listed, err := client.Collect(s.api.ListReplicas(s.t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{did("f")}, Keepers: true}))
	require.NoError(s.t, err)
	require.Len(s.t, listed, 1)
	return slices.ContainsFunc(listed[0].Keepers.Rules, func(rule client.KeepingRule) bool { return slices.Contains(rule.RSEs, rse) })
}

// storedPath returns the local path of a PFN, also if that is on nginx.
func (s *site) storedPath(pfn string) string {
	if !s.onNginx {
		return marker.LocalPath(pfn)
	}
	_, below, _ := strings.Cut(pfn, "/main/")
	return s.path("rses/main/" + below)
}
