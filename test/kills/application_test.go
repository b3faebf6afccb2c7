//go:build !windows

package kills

import (
	"crypto/md5"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/tools/marker"
)

// In these scenes, an application owns the scope. Its replicas at MAIN are originals, which outlive all rules.
const (
	application   = "jobs"
	asApplication = " --user " + application
)

func (s *site) addApplication() {
	ctx := s.t.Context()
	require.NoError(s.t, s.api.AddAccount(ctx, application, "SERVICE", ""))
	require.NoError(s.t, s.api.AddIdentity(ctx, application, client.Identity{Identity: application, Type: "USERPASS"}, testcluster.Password))
	require.NoError(s.t, s.api.AddPathScope(ctx, application, scope))

	for _, rse := range []string{mainRSE, backupRSE} {
		require.NoError(s.t, s.api.SetRSEAttribute(ctx, rse, "application_folder."+application, "/"))
		require.NoError(s.t, s.api.SetRSEAttribute(ctx, rse, "application_accounts", application))
		require.NoError(s.t, s.api.SetAccountLimit(ctx, application, rse, -1))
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
	return client.NewFile{Scope: scope, Name: "f", PFN: pfn, Bytes: uint64(len(content)), MD5: fmt.Sprintf("%x", md5.Sum([]byte(content)))}
}

func (s *site) listFile() client.Replicas {
	s.t.Helper()
	query := client.ReplicaQuery{DIDs: []client.DIDName{did("f")}, AllStates: true, Versions: true}
	listed, err := client.Collect(s.api.ListReplicas(s.t.Context(), query))
	require.NoError(s.t, err)
	require.Len(s.t, listed, 1)
	return listed[0]
}

// storedPath returns the local path of a PFN, also if that is on nginx.
func (s *site) storedPath(pfn string) string {
	if !s.onNginx {
		return marker.LocalPath(pfn)
	}
	_, below, _ := strings.Cut(pfn, "/main/")
	return s.path("rses/main/" + below)
}
