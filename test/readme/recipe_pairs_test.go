package readme

import (
	"flag"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/test/kit/testcluster"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// The sections of the guide that change files.
const (
	editing  = "A file is edited"
	renaming = "A folder is renamed"
	deleting = "A file is deleted on purpose"
	dying    = "A disk dies"
	freeing  = "Free the instrument's disk"
)

// lab is what the user knows of the one file on which all recipes act.
type lab struct {
	// folder is the present name of the file's folder, and catalogued is the folder in its DID.
	folder, catalogued string
	// content is "" once the user has deleted the file.
	content string
	onDisk  bool
	// freesFolder is set if the user frees the file's whole folder, and not only the file.
	freesFolder bool
}

// follow returns the commands of a section of the guide with the lab's names, and notes what the user means by them.
func (l *lab) follow(page, section string) (lines []line) {
	_, text, _ := strings.Cut(page, "\n## "+section+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	path := "data/" + l.folder + "/raw.dat"
	freed := path
	if l.freesFolder {
		freed = "data/" + l.folder
	}
	lines = parseSessions(strings.NewReplacer("data/notes.txt", path, "data/draft.txt", path, "data/day1", freed, "lab:draft.txt", "lab:"+l.catalogued+"/raw.dat").Replace(text))
	switch {
	case section == editing && l.onDisk:
		l.content += "one more line\n"
	case section == renaming && l.onDisk:
		l.folder, l.catalogued = "tuesday", "tuesday"
	case section == renaming:
		l.folder = "tuesday"
	case section == deleting:
		l.content, l.onDisk = "", false
	case section == freeing: // unlike the guide's rule, that of setUpLab would copy the files back
		lines, l.onDisk = slices.Insert(lines, 0, line{command: `dapple rule move $RULE '(*)\DATA\in_place'`}), false
	}
	return lines
}

var everyMishap = flag.Bool("every-mishap", false, "combine each pair of recipes with each mishap, which takes minutes")

// TestRecipesInEveryOrderOfTwo lets the trash expire after two recipes, with each mishap. The disks must then have all
// content that the user has not deleted. Two pairs meet every mishap. At full size, the others run too: without a mishap,
// and with the mishaps in turn.
func TestRecipesInEveryOrderOfTwo(t *testing.T) {
	testrun.Slow(t)
	program := sharedProgram(t)
	page, err := os.ReadFile(filepath.Join("../..", monthGuide))
	require.NoError(t, err)
	recipes := []string{editing, renaming, deleting, dying, freeing}
	for i, first := range recipes {
		for j, second := range slices.Concat(recipes[:i], recipes[i+1:]) {
			isSample := (first == renaming && second == freeing) || (first == freeing && second == renaming)
			for k, m := range mishaps {
				hasTurn := m.begin == nil || k == 1+(i+j)%(len(mishaps)-1)
				if isSample || (hasTurn && testrun.Long()) || *everyMishap {
					t.Run(m.name+"/"+first+", "+second, func(t *testing.T) {
						t.Parallel()
						playRecipes(t, program, string(page), m, first, second)
					})
				}
			}
		}
	}
}

func TestRenameKeepsOldNamesUntilTheNewOnesAreCopied(t *testing.T) {
	testrun.Slow(t)
	program := sharedProgram(t)
	page, err := os.ReadFile(filepath.Join("../..", monthGuide))
	require.NoError(t, err)
	for name, obstacle := range map[string]struct{ begin, end string }{
		"quota":     {"dapple account quota root NAS=8", "dapple account quota root NAS=unlimited"},
		"unmounted": {"mv $NAS $NAS.away", "mv $NAS.away $NAS"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			nas, recipe := t.TempDir(), new(lab).follow(string(page), renaming)
			names := line{command: "dapple did files lab:all -o '{{.name}}' | grep raw"}
			lines := slices.Concat(setUpLab(nas), []line{{command: "NAS=" + nas + "; " + obstacle.begin}}, recipe,
				[]line{names, {command: obstacle.end + "; dapple rule wait lab:all"}, recipe[len(recipe)-1], names})
			printed := play(t, program, testcluster.Start(t, 1).URLs(), lines)
			require.Equal(t, "day2/raw.dat\ntuesday/raw.dat\n", printed[len(lines)-4], printed)
			require.Equal(t, "tuesday/raw.dat\n", printed[len(lines)-1], printed)
		})
	}
}

func TestRenameKeepsOldNamesIfTheNewCopiesAreGone(t *testing.T) {
	testrun.Slow(t)
	program := sharedProgram(t)
	page, err := os.ReadFile(filepath.Join("../..", monthGuide))
	require.NoError(t, err)
	nas, recipe := t.TempDir(), new(lab).follow(string(page), renaming)
	recipe = slices.Insert(recipe, len(recipe)-1, line{command: "find data backup " + nas + " -path '*/tuesday/raw.dat' -delete"})
	lines := slices.Concat(setUpLab(nas), recipe, []line{{command: "dapple did files lab:all -o '{{.name}}' | grep day2"}})
	printed := play(t, program, testcluster.Start(t, 1).URLs(), lines)
	require.Equal(t, "day2/raw.dat\n", printed[len(lines)-1], printed)
}

// setUpLab returns the commands that catalogue two files, and copy them to a second disk and to the folder nas.
func setUpLab(nas string) []line {
	return []line{
		{command: "export DAPPLE_URL=http://127.0.0.1:8080; DAPPLE_PASSWORD='" + testcluster.Password + "' dapple login --user " + testcluster.User},
		{command: "mkdir -p data/day2; echo raw > data/day2/raw.dat; echo sum > 'data/day2/a summary'; touch -d 2019-03-01 data/day2/*; dapple add data lab:all"},
		{command: "dapple rse add DISK2 backup; RULE=$(dapple rule add lab:all 2 '*' --wait); dapple rse add NAS " + nas + "; dapple rule add lab:all 1 NAS --wait"},
		{command: "for rse in DISK2 NAS; do dapple rse attribute $rse trash_days=0.000000001; done"},
	}
}

func playRecipes(t *testing.T, program, page string, m mishap, sections ...string) {
	t.Helper()
	b := newBench(t, program, m.nodes)
	l := &lab{folder: "day2", catalogued: "day2", content: "raw\n", onDisk: true, freesFolder: m.hindersRecipes}
	b.wanted = files{"a summary": "sum\n", "raw.dat": l.content}
	b.run(setUpLab(b.top + "/nas")...)
	if m.begin != nil {
		m.begin(b)
	}
	for _, section := range sections {
		if m.beforeEach != nil {
			m.beforeEach(b, "data/"+l.folder)
		}
		_, noOriginal := os.Stat(b.top + "/data/" + l.folder + "/raw.dat")
		switch {
		case section == editing && noOriginal == nil:
			b.wanted["raw.dat"] += "one more line\n"
		case section == editing:
			b.wanted["a new raw.dat"] = "one more line\n"
		case section == deleting:
			delete(b.wanted, "raw.dat")
		}
		b.run(l.follow(page, section)...)
	}
	if m.end != nil {
		m.end(b)
	}
	b.run(line{command: "dapple mover --once --named-folders; dapple mover --once --named-folders; dapple mover --once --named-folders --greedy"})
	b.requireWantedContents()
	if m.hindersRecipes {
		return
	}
	// The recipes have also done their job.
	stored, trashed := readFolder(t, b.top+"/nas")
	require.Equal(t, "sum\n", stored[l.folder+"/a summary"], b.printed)
	if l.content == "" {
		require.NotContains(t, strings.Join(slices.Collect(maps.Values(stored.with(trashed))), ""), "raw", b.printed)
	} else {
		require.Equal(t, files{l.folder + "/a summary": "sum\n", l.catalogued + "/raw.dat": l.content}, stored, b.printed)
	}
	originals, _ := readFolder(t, b.top+"/data")
	require.Equal(t, l.onDisk, strings.Contains(strings.Join(slices.Collect(maps.Values(originals)), ""), "raw"), b.printed)
}
