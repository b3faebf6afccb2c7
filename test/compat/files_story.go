package compat

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
)

// filesFolder holds the stored files of a recording, beside the data folders of its nodes.
const filesFolder = "files"

// filesStory is played in filesFolder by releases that have a trash. It leaves a catalogued folder, a copy of it, and a
// trash with the last copies of a deleted dataset. Each command must succeed.
var filesStory = []string{
	`DAPPLE_PASSWORD=$password dapple login --user ddmlab`,
	`mkdir -p lab/raw store upload && seq 100 >lab/raw/run1.csv && seq 200 >'lab/notes 1.txt' && seq 300 >upload/old1 && seq 400 >upload/old2`,
	`dapple add lab lab:all && dapple rse add STORE store && dapple rse attribute STORE trash_days=3650`,
	`dapple rule add lab:all 1 STORE --wait && dapple verify lab:all`,
	`dapple put upload lab:old --rse STORE && rm -r upload && dapple did meta lab:old1 quality=good && dapple did delete lab:old`,
	`for try in $(seq 60); do dapple mover --once --rses STORE --folder store && [ "$(dapple trash list -o '{{.name}}' | wc -l)" = 2 ] && exit; sleep 1; done; false`,
}

var filesQuestions = []question{
	{"GET", "/trash", "", nil},
	{"GET", "/trash/usage", "", nil},
	{"GET", "/rses/{}", "", []string{"LAB", "STORE"}},
	{"GET", "/rses/{}/attr", "", []string{"LAB", "STORE"}},
	{"GET", "/replicas/lab/all", "", nil},
	{"GET", "/dids/lab/all/{}", "", []string{"files", "rules"}},
}

// playFilesStory plays filesStory with a program as the command, and moves the files into the cluster's folder.
func (c *Cluster) playFilesStory(ctx context.Context, program string) error {
	home, err := os.MkdirTemp(c.Dir, "home")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(home) }()
	p, err := newPlayer(ctx, c.URLs[0], program, home)
	if err != nil {
		return err
	}
	for _, line := range filesStory {
		code, _, stderr, err := p.run(ctx, line)
		if err != nil {
			return fmt.Errorf("%s: %w", line, err)
		}
		if code != 0 {
			return fmt.Errorf("%s: exit code %d: %s", line, code, stderr)
		}
	}
	return os.Rename(p.variables["dir"], filepath.Join(c.Dir, filesFolder))
}
