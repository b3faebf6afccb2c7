package compat

import (
	"context"
	"errors"
	"os"
	"path/filepath"
)

const loginStep = `$ DAPPLE_PASSWORD=$password dapple login --user ddmlab`

// filesStory leaves a catalogued folder, a copy of it, and a trash with the last copies of a deleted dataset.
var filesStory = []string{
	`$ mkdir -p lab/raw store upload && seq 100 >lab/raw/run1.csv && seq 200 >'lab/notes 1.txt' && seq 300 >upload/old1 && seq 400 >upload/old2`,
	`$ dapple add lab lab:all && dapple rse add STORE store && dapple rse attribute STORE trash_days=3650`,
	`$ dapple rule add lab:all 1 STORE --wait && dapple verify lab:all`,
	`$ dapple put upload lab:old --rse STORE && rm -r upload && dapple did meta lab:old1 quality=good && dapple did delete lab:old`,
	`$ for try in $(seq 60); do dapple mover --once --rses STORE --folder store && [ "$(dapple trash list -o '{{.name}}' | wc -l)" = 2 ] && exit; sleep 1; done; false`,
}

var filesQuestions = []question{
	{"GET", "/trash", "", nil},
	{"GET", "/trash/usage", "", nil},
	{"GET", "/rses/{}", "", []string{"LAB", "STORE"}},
	{"GET", "/rses/{}/attr", "", []string{"LAB", "STORE"}},
	{"GET", "/replicas/rse/{}", "", []string{"LAB", "STORE"}},
	{"GET", "/replicas/lab/all", "", nil},
	{"GET", "/dids/lab/all/{}", "", []string{"files", "rules"}},
}

// commandStory returns the commands that the release runs before the requests of its story.
func (r release) commandStory() (story []string) {
	if r.hasCommands() {
		story = append(story, loginStep)
	}
	if r.hasFiles() {
		story = append(story, filesStory...)
	}
	return story
}

// The dumps of a release: of all files, of these with their metadata, and of the replicas at all RSEs.
const filesDump, metadataDump, replicasDump = "files.ndjson.zst", "metadata.ndjson", "replicas.tsv.gz"

// dumpStory returns the commands that write the release's dumps.
func (r release) dumpStory() (story []string) {
	if r.hasCommands() {
		story = append(story, "$ dapple dump "+filesDump, "$ dapple dump --rse '*' "+replicasDump)
	}
	if r.dumpsMetadata() {
		story = append(story, "$ dapple dump --meta "+metadataDump)
	}
	return story
}

// playCommands plays steps that must succeed, with a program as the command, and homeFolder as its user's home.
func (c *Cluster) playCommands(ctx context.Context, program string, story []string) error {
	home := filepath.Join(c.Dir, homeFolder)
	if err := os.MkdirAll(home, 0o700); err != nil {
		return err
	}
	p, err := newPlayer(ctx, c.URLs[0], program, home)
	if err != nil {
		return err
	}
	return errors.Join(p.succeed(ctx, story...), p.leave())
}
