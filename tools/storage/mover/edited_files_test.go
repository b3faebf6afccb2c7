package mover

import (
	"crypto/md5"
	"fmt"
	"hash/adler32"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/internal/checksum"
)

// rot changes the content of a stored file, and keeps its modification time.
func rot(t *testing.T, folder, name, content string) {
	t.Helper()
	info, err := os.Stat(filepath.Join(folder, "data", name))
	require.NoError(t, err)
	store(t, folder, name, content, info.ModTime())
}

// edit changes a stored file as a person does. The clock of a file system may lag, so it sets the time itself.
func edit(t *testing.T, folder, name, content string) {
	t.Helper()
	store(t, folder, name, content, time.Now().Add(2*time.Second))
}

func store(t *testing.T, folder, name, content string, modified time.Time) {
	t.Helper()
	path := filepath.Join(folder, "data", name)
	require.NoError(t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(t, os.WriteFile(path, []byte(content), 0o644))
	require.NoError(t, os.Chtimes(path, modified, modified))
}

func contentOf(t *testing.T, folder, name string) string {
	t.Helper()
	got, err := os.ReadFile(filepath.Join(folder, "data", name))
	require.NoError(t, err)
	return string(got)
}

// putBare writes a file and registers it without a checksum.
func (s *site) putBare(rse, folder, name, content string) client.DIDName {
	s.t.Helper()
	store(s.t, folder, name, content, time.Now().Add(-time.Hour))
	require.NoError(s.t, s.AddReplicas(s.t.Context(), rse, []client.NewFile{{Scope: "data", Name: name, Bytes: uint64(len(content))}}))
	return clientName(name)
}

// survey runs a mover that also reads all files, and returns what it has done and found.
func (s *site) survey() (Progress, Findings) {
	s.t.Helper()
	cfg := s.cfg
	cfg.Scrub = time.Microsecond
	m, err := New(cfg)
	require.NoError(s.t, err)
	require.NoError(s.t, m.Run(s.t.Context()))
	found := m.Findings()
	found.Bytes = 0
	return m.Progress(), found
}

// suspicions returns the reasons for which replicas are listed as suspicious.
func (s *site) suspicions() (all []string) {
	s.t.Helper()
	declared, err := client.Collect(s.ListDeclarations(s.t.Context(), client.DeclarationQuery{State: "S", Details: true}))
	require.NoError(s.t, err)
	for _, d := range declared {
		all = append(all, d.RSE+" "+d.Name+": "+*d.Reason)
	}
	return all
}

func (s *site) checksums(file client.DIDName) checksum.Sums {
	s.t.Helper()
	files, err := client.Collect(s.ListReplicas(s.t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{file}}))
	require.NoError(s.t, err)
	return checksum.Sums{Adler32: files[0].Adler32, MD5: files[0].MD5}
}

func checksumsOf(content string) checksum.Sums {
	return checksum.Sums{Adler32: fmt.Sprintf("%08x", adler32.Checksum([]byte(content))), MD5: fmt.Sprintf("%x", md5.Sum([]byte(content)))}
}

func (s *site) verification(file client.DIDName, rse string) client.Verification {
	s.t.Helper()
	rows, err := client.Collect(s.Verification(s.t.Context(), client.VerificationQuery{RSE: rse, Scope: file.Scope, Name: file.Name}))
	require.NoError(s.t, err)
	require.Len(s.t, rows, 1)
	return rows[0]
}

// Edited files stay as they are, also those that a mover wrote. Rotten ones are repaired in the same run.
func TestChangedIsNotRotten(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	for _, name := range []string{"longer", "same-size", "copy", "rotten", "rotten-copy", "good", "missing"} {
		file := s.put("ONE", one, name, "content")
		s.want(file, "ONE")
		s.want(file, "TWO")
	}
	require.EqualValues(t, 7, s.run().Copied)
	edit(t, one, "longer", "content, and more")
	edit(t, one, "same-size", "CONTENT")
	edit(t, two, "copy", "CONTENT")
	rot(t, one, "rotten", "CONTENT")
	rot(t, two, "rotten-copy", "cont")
	require.NoError(t, os.Remove(filepath.Join(two, "data", "missing")))

	done, found := s.survey()
	require.Equal(t, []int64{2, 3, 1}, []int64{found.Damaged, found.Changed, found.Missing})
	require.Equal(t, []int64{2, 2}, []int64{done.Damaged, done.Copied})
	_, found = s.survey()
	require.Equal(t, Findings{Read: 14, Changed: 3, Missing: 1}, found)
	require.Equal(t, "content, and more", contentOf(t, one, "longer"))
	require.Equal(t, "CONTENT", contentOf(t, one, "same-size"))
	require.Equal(t, "CONTENT", contentOf(t, two, "copy"))
	require.Equal(t, "content", contentOf(t, one, "rotten"))
	require.Equal(t, "content", contentOf(t, two, "rotten-copy"))
	require.Equal(t, 3, strings.Count(strings.Join(s.suspicions(), "\n"), "changed after its registration"))
	for name, verified := range map[string]int64{"copy": 0, "missing": 0, "good": 1} {
		require.Equal(t, verified, s.verification(clientName(name), "TWO").Verified, name)
	}

	edit(t, two, "copy", "content")
	_, found = s.survey()
	require.EqualValues(t, 2, found.Changed)
	require.EqualValues(t, 1, s.verification(clientName("copy"), "TWO").Verified, "the edit was taken back")
}

func TestChangedSourceIsNotCopied(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	s.put("OTHER", s.folder("OTHER"), "summed", "content")
	summed, bare := s.put("ONE", one, "summed", "content"), s.putBare("ONE", one, "bare", "content")
	for _, file := range []client.DIDName{summed, bare} {
		edit(t, one, file.Name, "CONTENT")
		s.want(file, "ONE")
		s.want(file, "TWO")
	}
	done := s.run()
	require.Equal(t, []int64{1, 1, 0}, []int64{done.Copied, done.Failed, done.Damaged})
	require.Equal(t, "CONTENT", contentOf(t, one, "summed"))
	require.Equal(t, "content", contentOf(t, two, "summed"))
	require.NoFileExists(t, filepath.Join(two, "data", "bare"))
	require.Contains(t, s.failure(bare, "TWO"), "changed after its registration")
	require.Zero(t, s.checksums(bare))
	require.Len(t, s.suspicions(), 2)
}

func TestFilesGetTheirFirstChecksum(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	copied := s.putBare("ONE", one, "copied", "content")
	s.want(copied, "TWO")
	s.run()
	require.Equal(t, checksumsOf("content"), s.checksums(copied))

	scrubbed, edited := s.putBare("ONE", one, "scrubbed", "other"), s.putBare("ONE", one, "edited", "content")
	edit(t, one, "edited", "CONTENT")
	disputed := s.putBare("ONE", one, "disputed", "CONTENT")
	s.putBare("TWO", two, "disputed", "content")
	done, found := s.survey()
	require.Equal(t, Findings{Read: 6, Changed: 1, Damaged: 2, WithoutChecksum: 4, Checksummed: 1}, found)
	require.Zero(t, done.Damaged, "nothing says which copy is right")
	require.Equal(t, checksumsOf("other"), s.checksums(scrubbed))
	require.Zero(t, s.checksums(edited))
	require.Zero(t, s.checksums(disputed))
}

// Reports by clients get a replica declared bad. The mover then replaces neither a right file nor an edited one.
func TestReportedReplicaIsReadFirst(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	var files []client.DIDName
	for _, name := range []string{"right", "edited", "rotten"} {
		s.put("TWO", two, name, "content")
		files = append(files, s.put("ONE", one, name, "content"))
		s.want(clientName(name), "ONE")
	}
	edit(t, one, "edited", "CONTENT")
	rot(t, one, "rotten", "CONTENT")
	before, err := os.Stat(filepath.Join(one, "data", "right"))
	require.NoError(t, err)
	for _, file := range files { // as the leader does
		_, err := s.DeclareDamaged(t.Context(), client.DamagedReplica{RSE: "ONE", Scope: "data", Name: file.Name, Reason: "reported 5 times as suspicious"})
		require.NoError(t, err)
	}
	require.EqualValues(t, 2, s.run().Copied)
	after, err := os.Stat(filepath.Join(one, "data", "right"))
	require.NoError(t, err)
	require.True(t, os.SameFile(before, after) && before.ModTime().Equal(after.ModTime()), "it was not written")
	require.Equal(t, "CONTENT", contentOf(t, one, "edited"))
	require.Equal(t, "content", contentOf(t, one, "rotten"))
	for _, file := range files {
		require.Equal(t, "AVAILABLE", s.states(file)["ONE"], file.Name)
	}
}

// The catalogue does not let this mover record a change, and the mover still leaves the file alone.
func TestChangedFileWhoseReportIsDenied(t *testing.T) {
	t.Parallel()
	s := newGuardedSite(t, func(w http.ResponseWriter, r *http.Request) bool {
		isReport := r.URL.Path == "/replicas/changed" || strings.Contains(r.URL.Path, "/verif")
		if isReport {
			w.Header().Set("ExceptionClass", "AccessDenied")
		}
		return answerIf(isReport, w, http.StatusUnauthorized)
	})
	one, two := s.folder("ONE"), s.folder("TWO")
	for _, name := range []string{"edited", "rotten", "good"} {
		s.put("ONE", one, name, "content")
		s.put("TWO", two, name, "content")
	}
	s.putBare("ONE", one, "bare", "content")
	edit(t, one, "edited", "CONTENT")
	rot(t, one, "rotten", "CONTENT")
	s.cfg.Copy, s.cfg.Delete = false, false
	_, found := s.survey()
	require.Equal(t, Findings{Read: 7, Changed: 1, Damaged: 1, WithoutChecksum: 1}, found)
	require.Equal(t, "AVAILABLE", s.states(clientName("edited"))["ONE"])
	require.Equal(t, "BAD", s.states(clientName("rotten"))["ONE"])
}

// Neither files that fail nor an RSE that does keep a scrub from the others.
func TestScrubGoesPastBadFiles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one := s.folder("ONE")
	s.addRSE("FAR", "file://localhost"+t.TempDir())
	s.put("FAR", t.TempDir(), "far", "content")
	require.NoError(t, s.SetRSEAttribute(t.Context(), "ONE", "damaged_per_hour", "1"))
	for _, name := range []string{"a", "b", "c", "d", "z"} {
		s.put("ONE", one, name, "content")
	}
	rot(t, one, "a", "CONTENT")
	rot(t, one, "b", "CONTENT")
	for _, name := range []string{"c", "d"} {
		require.NoError(t, os.Remove(filepath.Join(one, "data", name)))
	}
	require.NoError(t, os.Mkdir(filepath.Join(one, "data", "d"), 0o755))
	store(t, one, "d/other", "content", time.Now())
	done, found := s.survey()
	require.Equal(t, Findings{Read: 5, Damaged: 2, Missing: 1, Unreadable: 1, Unreached: 1}, found)
	require.EqualValues(t, 1, done.Damaged)
	require.EqualValues(t, 1, s.verification(clientName("z"), "ONE").Verified)
}

// In a person's folder, only a person gives up a file, and only the one that was there at that time.
func TestFolderInPlaceIsRepairedOnlyOnRequest(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	require.NoError(t, s.SetRSEAttribute(t.Context(), "ONE", "in_place", true))
	reasons := map[string]string{
		"older": "", "reported": "reported 5 times as suspicious", "read": "read twice by a mover: it differs", "back": "missing from the storage",
		"edited-again": "rot", "given-up": "rot", "told": "reported by a user",
	}
	for name, reason := range reasons {
		s.put("TWO", two, name, "content")
		s.want(s.put("ONE", one, name, "content"), "ONE")
		store(t, one, name, "an older version", time.Now().Add(-time.Hour))
		if reason != "" {
			_, err := s.DeclareBadAt(t.Context(), "ONE", []client.DIDName{clientName(name)}, reason)
			require.NoError(t, err)
		}
	}
	s.put("ONE", one, "good", "content")
	store(t, one, "edited-again", "an older version", time.Now().Add(time.Minute))
	_, found := s.survey()
	for _, name := range []string{"given-up", "told"} {
		require.Equal(t, "content", contentOf(t, one, name), name)
		delete(reasons, name)
	}
	for name := range reasons {
		require.Equal(t, "an older version", contentOf(t, one, name), name)
	}
	require.EqualValues(t, 1, found.Damaged)
	require.Equal(t, "AVAILABLE", s.states(clientName("older"))["ONE"])
	require.Contains(t, strings.Join(s.suspicions(), "\n"), "ONE older")
}
