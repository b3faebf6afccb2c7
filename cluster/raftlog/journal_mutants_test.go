package raftlog

import (
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

var mutantsFlag = flag.Bool("mutants", false, "plant bugs in the journal, and look whether the tests catch them")

var journalMutants = []struct{ name, file, from, to string }{
	{"no sync", "journal.go", "err = s.syncJournal(j.file)", "err = nil"},
	{"new file not synced", "journal.go", "fillJournal(f), s.syncJournal(f),", "fillJournal(f),"},
	{"no sync at the start", "journal.go", "errors.Join(err, s.sync(f))", "errors.Join(err)"},
	{"same pass again", "journal.go", "j.pass, j.next = j.pass+1, 0", "j.next = 0"},
	{"cut entries return", "journal.go", "if s.writeRecord(nil) != nil {", "if false {"},
	{"tail not moved", "journal.go", "slices.Concat(tail, logs)", "slices.Concat(logs)"},
	{"no mark", "journal.go", "err = s.Set([]byte(keyTerm), []byte(journalMark))", "err = nil"},
	{"term not restored", "journal.go", "err = s.setNumber([]byte(keyTerm), term)", "err = s.setNumber([]byte(keyTerm), min(term, 1))"},
	{"term replaces the mark", "entry_checksum.go", "s.journal != nil && string(key) == keyTerm", "false"},
	{"gap accepted", "journal.go", "len(logs) > 0 && !follows(logs, last)", "false"},
	{"lost journal accepted", "journal.go", "return errJournalLost", "return nil"},
	{"sectors unchecked", "journal_file.go", "binary.BigEndian.Uint32(sector) != sectorSum(sector, i)", "false"},
	{"position unchecked", "journal_file.go", "uint32(position)+1", "uint32(position-position)+1"},
	{"torn record accepted", "journal_file.go", "labels[i] != l", "false"},
	{"lost write accepted", "journal_file.go", "l.pass == pass && l.first > at", "l.pass > pass"},
}

func TestMutants(t *testing.T) {
	for _, m := range journalMutants {
		t.Run(m.name, func(t *testing.T) {
			source, err := os.ReadFile(m.file)
			require.NoError(t, err)
			require.Equal(t, 1, strings.Count(string(source), m.from), "the code has changed")
			if !*mutantsFlag {
				return
			}
			original, err := filepath.Abs(m.file)
			require.NoError(t, err)
			changed, overlay := filepath.Join(t.TempDir(), m.file), filepath.Join(t.TempDir(), "overlay.json")
			require.NoError(t, os.WriteFile(changed, []byte(strings.Replace(string(source), m.from, m.to, 1)), 0o600))
			text, err := json.Marshal(map[string]any{"Replace": map[string]string{original: changed}})
			require.NoError(t, err)
			require.NoError(t, os.WriteFile(overlay, text, 0o600))
			out, err := exec.CommandContext(t.Context(), "go", "test", "-overlay", overlay, "-failfast", "-skip", "Mutants", ".", "-journal-seeds", "6").CombinedOutput()
			require.Error(t, err, "no test has caught it")
			require.Contains(t, string(out), "--- FAIL")
		})
	}
}
