package system

import (
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
)

var (
	allClearSeed = flag.Uint64("all-clear-seed", 1, "first seed of TestAllClearsAgreeWithTheDisks")
	allClearRuns = flag.Uint64("all-clear-runs", 3, "number of seeds of TestAllClearsAgreeWithTheDisks")
)

// Each run keeps three copies of some files: in a catalogued folder, and on two disks. It then damages, edits, removes,
// hides and restores copies at random. After each verify, a command must give an all-clear exactly if the disks deserve
// one, and a repair must replace the copies that it may replace. The oracle reads only the disks.
func TestAllClearsAgreeWithTheDisks(t *testing.T) {
	t.Parallel()
	for seed := *allClearSeed; seed < *allClearSeed+*allClearRuns; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			s := newShelf(t, seed)
			for range 8 {
				for range s.random.IntN(4) {
					s.disturb()
				}
				s.verifyAndRepair()
				if s.random.IntN(3) == 0 {
					s.restoreAll()
				}
			}
			s.restoreAll()
			s.verifyAndRepair()
		})
	}
}

// shelfDisks are the folders of the RSEs. The first one is catalogued.
var shelfDisks = []string{"data", "one", "two"}

var shelfFiles = []string{"a", "b", "sub/c", "sub/d"}

// shelf is a node with the folders of one run.
type shelf struct {
	t       *testing.T
	random  *rand.Rand
	top     string
	node    string
	browser *http.Client
	// hidden has the disks that are not mounted. edited has the paths that were edited, and not found intact since.
	hidden, edited map[string]bool
}

func newShelf(t *testing.T, seed uint64) *shelf {
	c := newCluster(t, 1)
	c.start()
	top, err := filepath.EvalSymlinks(t.TempDir())
	require.NoError(t, err)
	jar, err := cookiejar.New(nil)
	require.NoError(t, err)
	s := &shelf{t, rand.New(rand.NewPCG(seed, 0)), top, c.nodes[0].url(), &http.Client{Jar: jar}, map[string]bool{}, map[string]bool{}}
	for _, file := range shelfFiles {
		s.write(s.path("data", file), contentOfShelf(file), -time.Hour)
	}
	for _, words := range []string{"login --user " + rootUser + " --url " + s.node, "add data lab:all", "rse add ONE one", "rse add TWO two", "rule add lab:all 3 * --wait"} {
		s.expect(true, words)
	}
	answer, err := s.browser.PostForm(s.node+"/ui/login", url.Values{"user": {rootUser}, "password": {rootPassword}})
	require.NoError(t, err)
	require.NoError(t, answer.Body.Close())
	return s
}

func contentOfShelf(file string) string { return "the content of " + file }

func (s *shelf) path(disk, file string) string {
	if disk != "data" {
		file = "lab/" + file
	}
	return filepath.Join(s.top, disk, file)
}

// write writes a file, and gives it a modification time relative to now.
func (s *shelf) write(path, content string, fromNow time.Duration) {
	require.NoError(s.t, os.MkdirAll(filepath.Dir(path), 0o755))
	require.NoError(s.t, os.WriteFile(path, []byte(content), 0o600))
	require.NoError(s.t, os.Chtimes(path, time.Time{}, time.Now().Add(fromNow)))
}

// run runs dapple in the top folder, and reports whether it has succeeded.
func (s *shelf) run(words string) (output string, succeeded bool) {
	binary, err := buildBinary()
	require.NoError(s.t, err)
	cmd := exec.CommandContext(s.t.Context(), binary, strings.Fields(words)...)
	cmd.Dir, cmd.Env = s.top, environ.Dapple("DAPPLE_PASSWORD="+rootPassword, "XDG_CONFIG_HOME="+s.top+"/config", "XDG_CACHE_HOME="+s.top+"/cache")
	printed, err := cmd.CombinedOutput()
	s.t.Logf("$ dapple %s: %v\n%s", words, err, printed)
	return string(printed), err == nil
}

func (s *shelf) expect(success bool, words string) string {
	output, succeeded := s.run(words)
	require.Equal(s.t, success, succeeded, words)
	return output
}

// disturb does one random thing to a copy or to a disk.
func (s *shelf) disturb() {
	disk, file := shelfDisks[s.random.IntN(len(shelfDisks))], shelfFiles[s.random.IntN(len(shelfFiles))]
	path, action := s.path(disk, file), []string{"rot", "cut", "edit", "remove", "remove folder", "hide"}[s.random.IntN(6)]
	if s.hidden[disk] {
		action = "mount"
	}
	s.t.Log(action, disk, file)
	switch action {
	case "rot":
		s.write(path, strings.ToUpper(contentOfShelf(file)), -time.Hour)
	case "cut":
		s.write(path, contentOfShelf(file)[:3], -time.Hour)
	case "edit":
		s.write(path, "a person's work", time.Hour)
		s.edited[path] = true
	case "remove":
		require.NoError(s.t, os.RemoveAll(path))
	case "remove folder":
		require.NoError(s.t, os.RemoveAll(s.path(disk, "sub")))
	case "hide":
		s.hidden[disk] = true
		require.NoError(s.t, os.Rename(filepath.Join(s.top, disk), filepath.Join(s.top, disk+".hidden")))
		if s.random.IntN(2) == 0 { // an empty mount point
			require.NoError(s.t, os.Mkdir(filepath.Join(s.top, disk), 0o755))
		}
	case "mount":
		s.mount(disk)
	}
}

// mount brings a hidden disk back. Nothing may have been written to its mount point.
func (s *shelf) mount(disk string) {
	if err := os.Remove(filepath.Join(s.top, disk)); !os.IsNotExist(err) {
		require.NoError(s.t, err)
	}
	require.NoError(s.t, os.Rename(filepath.Join(s.top, disk+".hidden"), filepath.Join(s.top, disk)))
	delete(s.hidden, disk)
}

// restoreAll mounts all disks, and puts the right content back by hand.
func (s *shelf) restoreAll() {
	s.t.Log("restore all")
	for _, disk := range shelfDisks {
		if s.hidden[disk] {
			s.mount(disk)
		}
		for _, file := range shelfFiles {
			s.write(s.path(disk, file), contentOfShelf(file), -time.Hour)
		}
	}
}

// readDisks returns the content of each copy that can be read, by path, and the number of intact copies by file.
func (s *shelf) readDisks() (contents map[string]string, intact map[string]int) {
	contents, intact = map[string]string{}, map[string]int{}
	for _, disk := range shelfDisks {
		for _, file := range shelfFiles {
			if content, err := os.ReadFile(s.path(disk, file)); err == nil {
				contents[s.path(disk, file)] = string(content)
			}
			if contents[s.path(disk, file)] == contentOfShelf(file) {
				intact[file]++
			}
		}
	}
	return contents, intact
}

// hasCopies reports whether the disks have at least some intact copies of each file.
func (s *shelf) hasCopies(least int) bool {
	_, intact := s.readDisks()
	return !slices.ContainsFunc(shelfFiles, func(file string) bool { return intact[file] < least })
}

func (s *shelf) verifyAndRepair() {
	output := s.expect(s.hasCopies(3), "verify lab:all")
	require.Equal(s.t, len(s.hidden), strings.Count("\n"+output, "\naway: "))
	s.checkHeadlines()

	want, intact := s.readDisks()
	for _, disk := range shelfDisks {
		for _, file := range shelfFiles {
			path := s.path(disk, file)
			content, exists := want[path]
			isWork := exists && s.edited[path] && content != contentOfShelf(file)
			if !s.hidden[disk] && !isWork && (content == contentOfShelf(file) || disk != "data" && intact[file] > 0) {
				want[path] = contentOfShelf(file)
				delete(s.edited, path)
			}
		}
	}
	_, succeeded := s.run([]string{"rule wait lab:all", "mover --once --folder data --folder one --folder two"}[s.random.IntN(2)])
	got, _ := s.readDisks()
	require.Equal(s.t, want, got)
	require.Equal(s.t, s.hasCopies(3), succeeded)
	s.checkHeadlines()
}

// checkHeadlines compares did show and the console with the disks.
func (s *shelf) checkHeadlines() {
	_, shown, _ := strings.Cut(s.expect(true, "did show lab:all --complete"), "complete:")
	require.Equal(s.t, s.hasCopies(1), strings.Contains(shown, " yes"))
	require.Equal(s.t, s.hasCopies(3), strings.Contains(shown, " yes\n"))
	for page, allClear := range map[string]string{"/ui/": "All is well", "/ui/dids/lab/all": "complete at <strong>3 RSEs"} {
		answer, err := s.browser.Get(s.node + page)
		require.NoError(s.t, err)
		html, err := io.ReadAll(answer.Body)
		require.NoError(s.t, err)
		require.NoError(s.t, answer.Body.Close())
		require.Equal(s.t, http.StatusOK, answer.StatusCode)
		if !strings.Contains(string(html), "There was no time") { // the machine is busy
			require.Equal(s.t, s.hasCopies(3), strings.Contains(string(html), allClear), "%s", html)
		}
	}
}
