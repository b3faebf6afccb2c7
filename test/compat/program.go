package compat

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"go/version"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/dapple-catalogue/dapple/test/kit/environ"
	"github.com/dapple-catalogue/dapple/test/kit/testrun"
)

// CanBuildPrevious reports whether the tests use the program of the previous release. They do without it if the git
// history is missing, as in a source archive. At full size, a missing history fails the tests instead.
func CanBuildPrevious() bool {
	return testrun.Long() || checkCommit(context.Background(), Previous) == nil
}

// checkCommit returns an error if git does not have a commit.
func checkCommit(ctx context.Context, commit string) error {
	if _, err := output(exec.CommandContext(ctx, "git", "cat-file", "-e", commit+"^{commit}")); err != nil {
		return fmt.Errorf("commit %s is not here: a source archive or a shallow clone lacks the git history", commit)
	}

	return nil
}

// PreviousProgram returns the program of the previous release. It skips the test unless CanBuildPrevious.
func PreviousProgram(t *testing.T) string {
	t.Helper()
	if !CanBuildPrevious() {
		t.Skip(checkCommit(t.Context(), Previous))
	}

	_, program, err := Release(t.Context(), Previous)
	if err != nil {
		t.Fatal(err)
	}

	return program
}

// Release returns the folder with the source of a commit, and in it the program dapple-release. It
// builds them with the release's Go if they are not in the user's cache.
func Release(ctx context.Context, commit string) (source, program string, err error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", "", err
	}
	tools, err := FindToolchain(ctx, commit)
	if err != nil {
		return "", "", err
	}

	source = filepath.Join(cache, "dapple", "releases", commit+"-"+version.Lang(tools.version))
	program = filepath.Join(source, releaseProgram)
	if _, err = os.Stat(program); err == nil {
		return source, program, nil
	}
	lock, err := lockFolder(filepath.Dir(source))
	if err != nil {
		return "", "", err
	}
	defer lock.Close()
	if _, err = os.Stat(program); err == nil { // another test has built it meanwhile
		return source, program, nil
	}
	work, err := os.MkdirTemp(filepath.Dir(source), commit+".")
	if err != nil {
		return "", "", err
	}
	defer func() { _ = os.RemoveAll(work) }()
	if err = build(ctx, tools, commit, work); err != nil {
		return "", "", err
	}
	if os.Rename(work, source) != nil { // the source is there already
		err = os.Rename(filepath.Join(work, releaseProgram), program)
	}
	return source, program, err
}

// lockFolder makes a folder, and locks it until the returned file is closed. The tests of several packages run at once,
// and would otherwise compile the same release side by side.
func lockFolder(dir string) (*os.File, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, err
	}
	folder, err := os.Open(dir)
	if err != nil {
		return nil, err
	}
	if err := syscall.Flock(int(folder.Fd()), syscall.LOCK_EX); err != nil {
		return nil, errors.Join(fmt.Errorf("lock %s: %w", dir, err), folder.Close())
	}
	return folder, nil
}

const releaseProgram = "dapple-release"

// build unpacks a commit into a folder, and builds its program there.
func build(ctx context.Context, tools Toolchain, commit, dir string) error {
	if err := checkCommit(ctx, commit); err != nil {
		return err
	}

	const unpack = `git -C "$(git rev-parse --show-toplevel)" archive "$0" | tar -x -C "$1"`
	if _, err := output(exec.CommandContext(ctx, "sh", "-c", unpack, commit, dir)); err != nil {
		return err
	}

	cmd := tools.Command(ctx, "go", "build", "-trimpath", "-buildvcs=false", "-ldflags=-s -w", "-o", releaseProgram, "./cmd/dapple")
	cmd.Dir = dir
	_, err := output(cmd)
	return err
}

// output runs a command that is not to read this process's settings, and returns what it prints.
func output(cmd *exec.Cmd) (string, error) {
	var out, problems bytes.Buffer
	cmd.Env, cmd.Stdout, cmd.Stderr = environ.Dapple(), &out, &problems
	if err := cmd.Run(); err != nil {
		return out.String(), fmt.Errorf("%s: %w: %s", strings.Join(cmd.Args, " "), err, problems.String())
	}
	return out.String(), nil
}
