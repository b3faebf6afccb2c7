package compat

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"
)

// storedArchive is the name of the archive with all kinds of data that one node of a release and its commands store.
const storedArchive = "stored.tar.gz"

// The content of that archive. Each data folder has the release's answers beside it, as in stopped.json.
const (
	// stoppedFolder is the data folder after an orderly stop, which has flushed the state into table files.
	stoppedFolder = "stopped"
	// killedFolder is the same folder after a restart, laterStory and kill -9. Those writes are only in its log.
	killedFolder = "killed"
	// backupsFolder has a backup of the state in stoppedFolder, and the archive of the log up to the kill.
	backupsFolder = "backups"
	// homeFolder has the user's configuration in config, and the dumps and the stored files in work.
	homeFolder = "home"
	// factsFile has the facts.
	factsFile = "facts.json"
)

// facts is what the tests need to know about the recording.
type facts struct {
	// URL and Home are the node's address and the path of homeFolder, which the stored data contains.
	URL  string `json:"url"`
	Home string `json:"home"`
	// End is the last state before the kill.
	End digest `json:"end"`
}

// digest is the checksum of a node's state at an index.
type digest struct {
	Index  uint64 `json:"index"`
	Digest string `json:"digest"`
}

// RecordStored writes storedArchive into the folder of a release, and heldArchive if the release has one.
func RecordStored(ctx context.Context, commit, folder string) error {
	r, err := findRelease(commit)
	if err != nil {
		return err
	}
	_, program, err := Release(ctx, commit)
	if err != nil {
		return err
	}

	err = recordArchive(filepath.Join(folder, storedArchive), func(dir string) error { return recordStored(ctx, r, program, dir) })
	if err != nil || commit != holdingRelease {
		return err
	}
	return recordArchive(filepath.Join(folder, heldArchive), func(dir string) error { return recordHeld(ctx, program, dir) })
}

func recordStored(ctx context.Context, r release, program, dir string) error {
	c, err := Start(ctx, program, dir, 1)
	if err != nil {
		return err
	}
	defer c.Kill()

	said, err := c.fill(ctx, r, program)
	if err != nil {
		return err
	}
	root, err := c.logInAsRoot(ctx)
	if err != nil {
		return err
	}
	if said, err = root.settle(ctx, said); err != nil {
		return err
	}
	if err = c.playCommands(ctx, program, r.dumpStory()); err != nil {
		return err
	}
	if err = c.stop(); err != nil {
		return err
	}
	if err = c.keepFolder(stoppedFolder, said); err != nil {
		return err
	}

	if err = c.restartWithBackups(ctx, r); err != nil {
		return err
	}
	return c.recordKill(ctx, r, root, said)
}

// restartWithBackups starts the stopped node again. If the release can, the node makes a backup, and archives its log.
func (c *Cluster) restartWithBackups(ctx context.Context, r release) error {
	if !r.hasBackups() {
		return c.nodes.Start(ctx)
	}

	backups := filepath.Join(c.Dir, backupsFolder)
	if err := os.Mkdir(backups, 0o700); err != nil {
		return err
	}
	node := c.nodes.Members[0]
	node.Flags = append(node.Flags, "--backup-to", backups, "--archive", "--archive-interval", "1s")
	if err := c.nodes.Start(ctx); err != nil {
		return err
	}
	return await(ctx, "a backup", func() (bool, error) {
		names, err := filepath.Glob(filepath.Join(backups, "*.backup"))
		return len(names) > 0, err
	})
}

// recordKill plays laterStory, asks the questions again, and kills the node before it flushes these writes.
func (c *Cluster) recordKill(ctx context.Context, r release, root client, asked []Answer) error {
	flushed, err := tableFiles(c.nodes.Members[0].Dir)
	if err != nil {
		return err
	}
	if err = root.tell(ctx, laterStory, c.URLs); err != nil {
		return err
	}
	said, err := root.settle(ctx, slices.Concat(asked, eachOf(laterQuestions)))
	if err != nil {
		return err
	}

	known := facts{URL: c.URLs[0], Home: filepath.Join(c.Dir, homeFolder)}
	if known.End, err = root.digest(ctx, ""); err != nil {
		return err
	}
	if r.hasBackups() {
		if err = awaitArchive(ctx, filepath.Join(c.Dir, backupsFolder), known.End.Index); err != nil {
			return err
		}
	}

	c.nodes.Kill()
	tables, err := tableFiles(c.nodes.Members[0].Dir)
	if err != nil {
		return err
	}
	if !slices.Equal(flushed, tables) {
		return fmt.Errorf("the node has flushed before the kill: %v became %v", flushed, tables)
	}
	return errors.Join(
		c.keepFolder(killedFolder, said), os.RemoveAll(c.nodes.Members[0].Dir),
		os.WriteFile(filepath.Join(c.Dir, factsFile), []byte(text(known)+"\n"), 0o600),
	)
}

// keepFolder copies the folder of the only node, which must not run, to name/n1, and writes its answers to name.json.
func (c *Cluster) keepFolder(name string, said []Answer) error {
	if err := cutReserves(c.Dir); err != nil {
		return err
	}

	node := c.nodes.Members[0]
	return errors.Join(
		os.CopyFS(filepath.Join(c.Dir, name, node.Name), os.DirFS(node.Dir)),
		writeAnswers(filepath.Join(c.Dir, name+".json"), said),
	)
}

// tableFiles returns the paths of the files into which a node has flushed its state.
func tableFiles(dataDir string) ([]string, error) {
	return filepath.Glob(filepath.Join(dataDir, "state", "store-*", "*.sst"))
}

// awaitArchive waits until a folder has the log up to an index. The name of each file ends with its last index.
func awaitArchive(ctx context.Context, folder string, index uint64) error {
	return await(ctx, "the end of the archive", func() (bool, error) {
		names, err := filepath.Glob(filepath.Join(folder, "*.log"))
		return slices.ContainsFunc(names, func(name string) bool {
			last, _ := strconv.ParseUint(strings.TrimSuffix(name[strings.LastIndex(name, "-")+1:], ".log"), 10, 64)
			return last >= index
		}), err
	})
}

// settle asks questions until the node's background work changes no answer any more, and returns these answers.
func (c client) settle(ctx context.Context, questions []Answer) (said []Answer, err error) {
	err = await(ctx, "steady answers", func() (bool, error) {
		if said != nil {
			time.Sleep(backgroundTime)
		}

		before := said
		said, err = c.askAll(ctx, questions)
		return reflect.DeepEqual(before, said), err
	})
	return said, err
}

// digest returns the digest of the node's state. query may name an index.
func (c client) digest(ctx context.Context, query string) (digest, error) {
	a, _, err := c.ask(ctx, Answer{Method: http.MethodGet, Path: "/cluster/digest" + query})
	if err != nil {
		return digest{}, err
	}
	if a.Status != http.StatusOK {
		return digest{}, fmt.Errorf("digest: %d %s", a.Status, text(a.Values))
	}

	answer := fields(a.Values[0])
	index, err := strconv.ParseUint(fmt.Sprint(answer["index"]), 10, 64)
	return digest{index, fmt.Sprint(answer["digest"])}, err
}

// patience bounds the wait for what must happen. It is much longer than that takes, also on a busy machine.
const patience = 2 * time.Minute

// await waits until a condition holds or fails.
func await(ctx context.Context, what string, holds func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()

	for {
		if done, err := holds(); done || err != nil {
			return err
		}
		select {
		case <-time.After(50 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("wait for %s: %w", what, ctx.Err())
		}
	}
}
