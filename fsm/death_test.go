package fsm

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
	"github.com/stretchr/testify/require"

	"github.com/dapple-catalogue/dapple/catalogue/kv"
	"github.com/dapple-catalogue/dapple/command"
)

// typeDeadly is a command that kills the process once the machine has noticed that it takes long,
// unless it finds mercy.
const typeDeadly command.Type = 60002

const variableDeath = "DAPPLE_TEST_DIE_IN"

func deadly(m *Machine, _ kv.Stamp, _ *command.TermStart) ([]byte, error) {
	if _, err := os.Stat(filepath.Join(filepath.Dir(m.cfg.Dir), "mercy")); err == nil {
		return nil, nil
	}
	for {
		if _, err := os.Stat(filepath.Join(m.cfg.Dir, suspectFileName)); err == nil {
			self, err := os.FindProcess(os.Getpid())
			return nil, errors.Join(err, self.Kill(), errors.New("still alive"))
		}
	}
}

func deadlyMachine(t *testing.T, dir string) *Machine {
	t.Helper()
	return mustOpen(t, Config{Dir: filepath.Join(dir, "state"), extra: []commandHandler{ownCommand(typeScript, runScript), ownCommand(typeDeadly, deadly)}})
}

// TestDeathWhileApplying kills a process twice at the same entry. The next one names the entry and
// the way out instead of applying it.
func TestDeathWhileApplying(t *testing.T) {
	fatal := script(t)
	fatal.Type, fatal.Issuer = typeDeadly, "joe"
	if dir := os.Getenv(variableDeath); dir != "" {
		apply(t, deadlyMachine(t, dir), entry(t, 1, script(t, "put x 1")), entry(t, 2, fatal))
		return
	}
	dies := func(dir string) {
		t.Helper()
		again := exec.Command(os.Args[0], "-test.run=^TestDeathWhileApplying$")
		again.Env = append(os.Environ(), variableDeath+"="+dir)
		require.ErrorContains(t, again.Run(), "signal: killed")
	}

	dir := t.TempDir() + "/node 1"
	require.NoError(t, os.Mkdir(dir, 0o700))
	dies(dir)
	dies(dir)
	m := deadlyMachine(t, dir)
	answers := m.ApplyBatch([]*raft.Log{entry(t, 1, script(t, "put x 1")), entry(t, 2, fatal)})
	err, _ := answers[1].(error)
	require.ErrorIs(t, err, errDeadly)
	require.ErrorIs(t, err, ErrFailed)
	require.ErrorContains(t, err, "entry 2 of term 1")
	require.ErrorContains(t, err, `issuer "joe"`)
	require.ErrorContains(t, err, "dapple skip-entry --data-dir '"+dir+"' --index 2")
	require.Regexp(t, "more memory.*acknowledged.*skip-entry", err.Error(), "the remedy that loses nothing comes first")

	dir = t.TempDir()
	dies(dir)
	require.NoError(t, os.WriteFile(filepath.Join(dir, "mercy"), nil, 0o600))
	m = deadlyMachine(t, dir)
	apply(t, m, entry(t, 1, script(t, "put x 1")), entry(t, 2, fatal))
	require.NoFileExists(t, filepath.Join(dir, "state", suspectFileName), "one death proves nothing")
}
