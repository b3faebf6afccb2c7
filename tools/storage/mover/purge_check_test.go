package mover

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/client"
)

const renameGUID = "0123456789abcdef0123456789abcdef"

// newKeepingSite returns a site whose mover serves only the RSE ONE, which keeps last copies and has no trash days.
func newKeepingSite(t *testing.T) (s *site, one string) {
	t.Helper()
	t.Parallel()
	s = newSite(t)
	one, s.cfg.RSEExpression = s.folder("ONE"), "ONE"
	s.keepLastCopies("ONE")
	return s, one
}

func (s *site) keepLastCopies(rse string) {
	s.t.Helper()
	s.turnTrashOff(rse)
	require.NoError(s.t, s.SetRSEAttribute(s.t.Context(), rse, client.AttributeKeepLastCopies, "true"))
}

// keepingFolder adds an RSE that keeps last copies, and returns its folder.
func (s *site) keepingFolder(rse string) string {
	s.t.Helper()
	folder := s.folder(rse)
	s.keepLastCopies(rse)
	return folder
}

// storedContents returns the contents of all files below a folder, except the marker.
func storedContents(t *testing.T, folder string) (all []string) {
	t.Helper()
	require.NoError(t, fs.WalkDir(os.DirFS(folder), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() && entry.Name() != "marker" {
			content, failed := os.ReadFile(filepath.Join(folder, name))
			all, err = append(all, string(content)), failed
		}
		return err
	}))
	return all
}

// reasons returns the reasons of the entries in the trash, by name or path. All must be kept as last copies.
func (s *site) reasons() map[string]string {
	s.t.Helper()
	all := map[string]string{}
	for _, e := range s.trash() {
		require.Equal(s.t, client.TrashKept, e.State)
		require.True(s.t, e.LastCopy, e.Path)
		all[filepath.Base(e.Path)] = e.Error
	}
	return all
}

func (s *site) reportRead(rse, name, content string) {
	s.t.Helper()
	read := client.VerifiedReplica{Scope: "data", Name: name, Bytes: int64(len(content)), Adler32: checksumsOf(content).Adler32}
	refused, err := s.ReportVerified(s.t.Context(), rse, []client.VerifiedReplica{read})
	require.NoError(s.t, err)
	require.Empty(s.t, refused)
}

// replace overwrites a replica, and registers its new content.
func (s *site) replace(rse, folder, name, content string) {
	s.t.Helper()
	files, err := client.Collect(s.ListReplicas(s.t.Context(), client.ReplicaQuery{DIDs: []client.DIDName{clientName(name)}, Versions: true}))
	require.NoError(s.t, err)
	store(s.t, folder, name, content, time.Now().Add(-time.Hour))
	require.NoError(s.t, s.AddReplicas(s.t.Context(), rse, []client.NewFile{{
		Scope: "data", Name: name, Bytes: uint64(len(content)), Adler32: checksumsOf(content).Adler32, SHA256: sha256Of(content),
		Replace: true, IfVersion: files[0].Versions[rse],
	}}))
}

func (s *site) shareGUID(names ...string) {
	s.t.Helper()
	for _, name := range names {
		require.NoError(s.t, s.SetMetadata(s.t.Context(), clientName(name), map[string]any{"guid": renameGUID}))
	}
}

func TestLastCopiesStayUntilTheyAreEmptied(t *testing.T) {
	s, one := newKeepingSite(t)
	s.giveUp("ONE", s.put("ONE", one, "deleted", "content"))
	store(t, one, "dark", "unknown", time.Now().Add(-time.Hour))
	require.NoError(t, s.Quarantine(t.Context(), "ONE", []string{"data/dark"}))
	s.cfg.Quarantined = time.Nanosecond
	require.Zero(t, s.run().Failed)
	require.ElementsMatch(t, []string{"content", "unknown"}, storedContents(t, one))
	reasons := s.reasons()
	require.Contains(t, reasons["deleted"], "it may be the last copy")
	require.Contains(t, reasons["dark"], "dapple trash empty")
	usage, err := s.TrashUsageAt(t.Context(), "ONE")
	require.NoError(t, err)
	require.Equal(t, client.TrashUsage{RSE: "ONE", Files: 2, Bytes: 14, KeepsLastCopies: true, KeptFiles: 2, KeptBytes: 14}, *usage)

	entries := s.trash()
	require.NoError(t, s.EmptyTrash(t.Context(), []uint64{entries[0].ID, entries[1].ID}))
	s.run()
	require.Empty(t, storedContents(t, one))
}

// genuine and forged have the same size and Adler-32, which is all that the catalogue knows.
func TestPurgeNeedsTheSameBytesInALastingCopy(t *testing.T) {
	s, one := newKeepingSite(t)
	two, plain := s.keepingFolder("TWO"), s.folder("PLAIN")
	for _, name := range []string{"moved", "rotten", "twin", "edited"} {
		s.put("TWO", two, name, genuine)
		s.giveUp("ONE", s.put("ONE", one, name, genuine))
	}
	for _, name := range []string{"permanent", "ruled"} {
		s.put("PLAIN", plain, name, genuine)
		s.giveUp("ONE", s.put("ONE", one, name, genuine))
	}
	rot(t, two, "rotten", "xxx")
	rot(t, two, "twin", forged)
	rot(t, one, "edited", "new")
	s.want(clientName("ruled"), "PLAIN")

	require.EqualValues(t, 1, s.run().Failed, "only a wrong copy is a failure")
	reasons := s.reasons()
	require.Len(t, reasons, 5)
	require.Contains(t, reasons["rotten"], "at TWO: the file is damaged")
	require.Contains(t, reasons["twin"], "differs from the other copies")
	require.Contains(t, reasons["edited"], "differs from the other copies")
	require.Contains(t, reasons["permanent"], "it may be the last copy")
	require.Contains(t, reasons["ruled"], "it may be the last copy")
	require.Len(t, storedContents(t, one), 5)
	require.Len(t, s.suspicions(), 1)
	require.Contains(t, s.suspicions()[0], "TWO rotten")
	require.Zero(t, s.run().Failed, "the next attempt waits")
}

func TestTrashEmptiesItselfAfterARepairAReplacementAndARename(t *testing.T) {
	s, one := newKeepingSite(t)
	two := s.keepingFolder("TWO")
	require.NoError(t, s.SetRSEAttribute(t.Context(), "ONE", "trash_days", "0.0000000001"))
	s.want(s.putWithSHA256("TWO", two, "repaired", "right", ""), "ONE")
	s.want(s.putWithSHA256("TWO", two, "replaced", "first", ""), "ONE")
	s.putWithSHA256("TWO", two, "bad", "right", "")
	s.putWithSHA256("ONE", one, "bad", "right", "")
	s.put("ONE", one, "a", "renamed")
	s.put("ONE", one, "b", "renamed")
	s.put("ONE", one, "c", "renamed")
	s.shareGUID("a", "b", "c")
	require.EqualValues(t, 2, s.run().Copied)

	for _, name := range []string{"repaired", "bad"} {
		rot(t, one, name, "wrong")
		s.declareBad("ONE", clientName(name))
	}
	s.giveUp("ONE", clientName("bad"))
	s.replace("TWO", two, "replaced", "second")
	s.giveUp("ONE", clientName("a"))
	s.giveUp("ONE", clientName("b"))
	require.Zero(t, s.run().Failed)
	require.Empty(t, s.trash())
	require.ElementsMatch(t, []string{"right", "second", "renamed"}, storedContents(t, one))
}

func TestBadCopyOfAnotherSizeStays(t *testing.T) {
	s, one := newKeepingSite(t)
	two := s.keepingFolder("TWO")
	s.want(s.put("TWO", two, "repaired", "right"), "ONE")
	s.put("TWO", two, "bad", "right")
	s.put("ONE", one, "bad", "right")
	s.run()
	for _, name := range []string{"repaired", "bad"} {
		rot(t, one, name, "another file")
		s.declareBad("ONE", clientName(name))
	}
	s.giveUp("ONE", clientName("bad"))
	require.Zero(t, s.run().Failed)
	require.Len(t, s.reasons(), 2)
	require.ElementsMatch(t, []string{"right", "another file", "another file"}, storedContents(t, one))
}

func TestBadCopyIsNotReplacedByALaterFileOrAForgery(t *testing.T) {
	s, one := newKeepingSite(t)
	two := s.keepingFolder("TWO")
	for _, name := range []string{"reused", "intact"} {
		s.put("TWO", two, name, genuine)
		s.declareBad("ONE", s.put("ONE", one, name, genuine))
		s.giveUp("ONE", clientName(name))
	}
	rot(t, two, "intact", forged)
	s.cfg.KeepTrash = true
	s.run()
	require.NoError(t, s.DeleteReplicas(t.Context(), "TWO", []client.DIDName{clientName("reused")}))
	s.putWithSHA256("TWO", two, "reused", "new", "")
	s.cfg.KeepTrash = false
	s.run()
	require.Len(t, s.reasons(), 2)
	require.Equal(t, []string{genuine, genuine}, storedContents(t, one))
}

func TestVerificationCountsForACopyThatTheMoverCannotRead(t *testing.T) {
	s, one := newKeepingSite(t)
	var reads atomic.Int64
	folders := map[string]string{"FAR": t.TempDir()}
	s.addRSE("FAR", "file://localhost"+folders["FAR"])
	folders["TAPE"] = s.guardedFolder("TAPE", func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/TAPE") && r.Method != http.MethodHead {
			reads.Add(1)
		}
		return false
	})
	require.NoError(t, s.Call(t.Context(), http.MethodPut, []string{"rses", "TAPE"}, map[string]string{"rse_type": "TAPE"}, nil))
	for rse, folder := range folders {
		s.keepLastCopies(rse)
		s.put(rse, folder, rse, "content")
		s.reportRead(rse, rse, "content") // too early to count
		s.giveUp("ONE", s.put("ONE", one, rse, "content"))
	}
	require.Zero(t, s.run().Failed)
	reasons := s.reasons()
	for rse := range folders {
		require.Contains(t, reasons[rse], "run dapple verify --rses "+rse+" data:"+rse)
		s.reportRead(rse, rse, "content")
	}
	require.Zero(t, s.run().Failed)
	require.Empty(t, storedContents(t, one))
	require.Zero(t, reads.Load())
}

// The mover cannot compare the bytes, because it cannot read the other copy, or must not read its own tape.
func TestAdler32DoesNotShowThatALaterFileHasTheSameBytes(t *testing.T) {
	for _, onTape := range []bool{false, true} {
		t.Run(strconv.FormatBool(onTape), func(t *testing.T) {
			s, one := newKeepingSite(t)
			two := t.TempDir()
			if onTape {
				two = s.folder("TWO")
				require.NoError(t, s.Call(t.Context(), http.MethodPut, []string{"rses", "ONE"}, map[string]string{"rse_type": "TAPE"}, nil))
			} else {
				s.addRSE("TWO", "file://localhost"+two)
			}
			s.keepLastCopies("TWO")
			s.giveUp("ONE", s.put("ONE", one, "f", genuine))
			s.run()
			s.put("TWO", two, "f", forged)
			s.reportRead("TWO", "f", forged)
			require.Zero(t, s.run().Failed)
			require.Equal(t, []string{genuine}, storedContents(t, one))
		})
	}
}

func TestPurgeDoesNotReadItsOwnTape(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	var reads atomic.Int64
	tape := s.guardedFolder("TAPE", func(_ http.ResponseWriter, r *http.Request) bool {
		if strings.HasSuffix(r.URL.Path, "/f") && r.Method == http.MethodGet {
			reads.Add(1)
		}
		return false
	})
	require.NoError(t, s.Call(t.Context(), http.MethodPut, []string{"rses", "TAPE"}, map[string]string{"rse_type": "TAPE"}, nil))
	s.keepLastCopies("TAPE")
	s.put("TWO", s.keepingFolder("TWO"), "f", "content")
	s.giveUp("TAPE", s.put("TAPE", tape, "f", "content"))
	s.run()
	require.Empty(t, storedContents(t, tape))
	require.Zero(t, reads.Load())
}

// The server ignores case, so both names are one stored file. A full server cannot move it to the trash.
func TestOldNameIsNoCopyOfTheNewName(t *testing.T) {
	for _, c := range []struct{ keeps, full bool }{{false, false}, {false, true}, {true, false}, {true, true}} {
		t.Run(fmt.Sprint(c.keeps, "-", c.full), func(t *testing.T) {
			t.Parallel()
			s := newSite(t)
			web := s.guardedFolder("WEB", func(w http.ResponseWriter, r *http.Request) bool {
				r.URL.Path = strings.Replace(r.URL.Path, "/Day1", "/day1", 1)
				return answerIf(c.full && (r.Method == "MOVE" || r.Method == http.MethodPut), w, http.StatusInsufficientStorage)
			})
			if s.destroyAtOnce("WEB"); c.keeps {
				s.keepLastCopies("WEB")
			}
			s.put("WEB", t.TempDir(), "Day1", "content")
			s.put("WEB", web, "day1", "content")
			s.shareGUID("day1", "Day1")
			s.giveUp("WEB", clientName("day1"))
			s.run()
			s.run()
			require.Equal(t, []string{"content"}, storedContents(t, web))
			require.Len(t, s.trash(), 1)
		})
	}
}

func TestUnreachableSiteDelaysNoOtherPurge(t *testing.T) {
	s, one := newKeepingSite(t)
	two := s.keepingFolder("TWO")
	s.guardedFolder("FAR", func(http.ResponseWriter, *http.Request) bool { panic(http.ErrAbortHandler) })
	s.keepLastCopies("FAR")
	for _, name := range []string{"a", "b", "c", "d"} {
		s.put("FAR", t.TempDir(), name, "far")
		s.giveUp("ONE", s.put("ONE", one, name, "far"))
	}
	s.put("FAR", t.TempDir(), "e", "near")
	s.put("TWO", two, "e", "near")
	s.giveUp("ONE", s.put("ONE", one, "e", "near"))
	require.EqualValues(t, 4, s.run().Failed)
	require.Equal(t, []string{"far", "far", "far", "far"}, storedContents(t, one))
}

func TestRenamedFileNeedsACopyOfTheNewName(t *testing.T) {
	for _, lost := range []bool{false, true} {
		t.Run(strconv.FormatBool(lost), func(t *testing.T) {
			s, one := newPurgingSite(t)
			two := s.folder("TWO")
			s.put("TWO", two, "new", "content")
			s.shareGUID("f", "new")
			if !lost {
				s.requireKept(one, "")
				return
			}
			require.NoError(t, os.Remove(two+"/data/new"))
			s.requireKept(one, "the file is still wanted")
			s.requireKept(one, "the file is still wanted")
			require.Contains(t, s.suspicions()[0], "TWO new")
		})
	}
}

// TWO was restored from a snapshot with the earlier content.
func TestCopyOfAReplacedFileIsReadAtEveryRSE(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	s.destroyAtOnce("ONE")
	for _, name := range []string{"f", "g"} {
		s.putWithSHA256("TWO", two, name, "earlier", "")
		s.replace("TWO", two, name, "content")
		s.giveUp("ONE", s.putWithSHA256("ONE", one, name, "content", ""))
	}
	rot(t, two, "f", "earlier")
	s.requireKept(one, "the file is damaged")
}

func TestDeletionSparesAFileThatWasNeverTheReplica(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	store(t, two, "f", "a manual backup", time.Now().Add(-time.Hour))
	id := s.want(s.put("ONE", one, "f", "content"), "TWO")
	require.EqualValues(t, 1, s.run().Failed)
	s.end(id)
	require.Eventually(t, func() bool {
		s.run()
		return len(s.states(clientName("f"))) == 1
	}, time.Minute, 100*time.Millisecond)
	require.Empty(t, s.trash())
	require.Equal(t, "a manual backup", contentOf(t, two, "f"))
}

// The purge comes while the replica that never arrived is still in the catalogue, and its deletion spares the file.
func TestOutdatedCopyIsNotLeftBehindWhenItsRuleEnds(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	require.NoError(t, s.SetRSEAttribute(t.Context(), "ONE", "trash_days", "0.0000000001"))
	id := s.want(s.putWithSHA256("TWO", two, "f", "first", ""), "ONE")
	s.run()
	s.replace("TWO", two, "f", "second")
	s.end(id)
	m, err := New(s.cfg)
	require.NoError(t, err)
	require.Eventually(t, func() bool {
		require.NoError(t, m.deleter.runTrashJobs(t.Context()))
		entries := s.trash()
		return len(entries) == 0 || strings.HasPrefix(entries[0].Error, errPathInUse.Error())
	}, time.Minute, 100*time.Millisecond)
	s.run()
	require.Equal(t, []string{"first"}, storedContents(t, one))
	require.Len(t, s.trash(), 1, "a later attempt must find the file")
}

func TestCopiesAndScrubsCompareTheStrongestChecksum(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	one, two := s.folder("ONE"), s.folder("TWO")
	adler32 := checksumsOf(genuine).Adler32
	s.want(s.putWithSHA256("ONE", one, "repaired", genuine, adler32), "TWO")
	s.run()
	rot(t, two, "repaired", forged)
	s.want(s.putWithSHA256("ONE", one, "only", genuine, adler32), "TWO")
	rot(t, one, "only", forged)
	done, _ := s.survey()
	require.EqualValues(t, 1, done.Damaged)
	require.Equal(t, []string{genuine}, storedContents(t, two+"/data"))

	weak := client.VerifiedReplica{Scope: "data", Name: "only", Bytes: 3, Adler32: adler32}
	refused, err := s.ReportVerified(t.Context(), "ONE", []client.VerifiedReplica{weak})
	require.NoError(t, err)
	require.Len(t, refused, 1, "a weaker check clears no finding")
}
