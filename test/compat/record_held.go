package compat

import (
	"context"
	"fmt"
	"hash/adler32"
	"os"
	"slices"
	"strings"
)

// While 0.4.0 holds the level of 0.3.0, it stores other debts of work for a mover's leases than any other version.
// heldArchive, in the folder of 0.4.0, has such a data folder as stoppedFolder, and the mover's files in homeFolder.
const (
	heldRelease, holdingRelease = "d985b5e1", "4fd6846e"
	heldArchive                 = "held.tar.gz"
)

// heldRSEs is the number of RSEs with a trash. With so many, each lease costs enough to be stored as a debt.
const heldRSEs = 16

// heldStory sets up the ordinary account ann and a site's mover, and leaves a file at each RSE for the mover to delete.
// The content of each file is its name, which is also that of its RSE.
func heldStory() []string {
	story := []string{`PUT /cluster/settings/share/work {"value": "2000"}`, `POST /accounts/root/scopes/s`, `POST /rses/A_SCRATCHDISK {}`}
	for _, account := range []string{"ann", "site"} {
		story = append(story,
			fmt.Sprintf(`POST /accounts/%s {"type": "USER", "email": "a@example.org"}`, account),
			fmt.Sprintf(`POST /accounts/%s/identities {"identity": %[1]q, "authtype": "USERPASS", "email": "a@example.org", "password": %q}`, account, userPassword))
	}
	story = append(story, `POST /accounts/ann/scopes/user.ann`)

	for _, rse := range heldNames() {
		story = append(story,
			fmt.Sprintf(`$ mkdir -p %s/s && printf %[1]s >%[1]s/s/%[1]s`, rse),
			fmt.Sprintf(`POST /rses/%s {}`, rse),
			fmt.Sprintf(`POST /rses/%s/attr/lfn2pfn_algorithm {"value": "identity"}`, rse),
			fmt.Sprintf(`POST /rses/%s/attr/mover_accounts {"value": "site"}`, rse),
			fmt.Sprintf(`POST /rses/%s/attr/trash_days {"value": "3650"}`, rse),
			fmt.Sprintf(`POST /rses/%s/protocols/file {"hostname": "localhost", "port": 0, "prefix": "${dir}/%[1]s", "impl": "posix", "domains": %s}`, rse, everyDomain),
			fmt.Sprintf(`PUT /rses/%s/limits {"name": "MinFreeSpace", "value": %d}`, rse, 1<<52),
			fmt.Sprintf(`POST /replicas {"rse": %q, "files": [{"scope": "s", "name": %[1]q, "bytes": %d, "adler32": "%08x", "tombstone": "1970-01-01T00:00:00"}]}`,
				rse, len(rse), adler32.Checksum([]byte(rse))))
	}
	return story
}

func heldNames() (names []string) {
	for i := range heldRSEs {
		names = append(names, fmt.Sprint("R", i))
	}
	return names
}

// heldWork lets ann and the mover exceed their shares of work.
func heldWork() []string {
	var files []string
	for i := range 60 {
		files = append(files, fmt.Sprintf(`{"scope": "user.ann", "name": "f%d", "bytes": 1}`, i))
	}

	mover := fmt.Sprintf(`DAPPLE_PASSWORD=%q dapple mover --once --user site --account site --folder "$dir"`, userPassword)
	return []string{
		`as ann: POST /replicas {"rse": "A_SCRATCHDISK", "files": [` + strings.Join(files, ", ") + `]}`,
		fmt.Sprintf(`$ for try in $(seq 60); do %s; ls R*/s/R* || exit 0; sleep 1; done; false`, mover),
		"$ " + mover,
	}
}

var heldQuestions = []question{
	{"GET", "/accounts", "", nil},
	{"GET", "/cluster/settings", "", nil},
	{"GET", "/dids/user.ann/", "", nil},
	{"GET", "/replicas/rse/{}", "", append(heldNames(), "A_SCRATCHDISK")},
	{"GET", "/trash", "", nil},
	{"GET", "/changes?since=0&follow=false", "", nil},
}

// recordHeld forms a cluster with 0.3.0, and lets its users work while the program holding holds the level.
func recordHeld(ctx context.Context, holding, dir string) error {
	_, held, err := Release(ctx, heldRelease)
	if err != nil {
		return err
	}
	c, err := Start(ctx, held, dir, 1)
	if err != nil {
		return err
	}
	defer c.Kill()
	if err = c.playCommands(ctx, held, heldStory()); err != nil {
		return err
	}
	if err = c.stop(); err != nil {
		return err
	}

	node := c.nodes.Members[0]
	node.Program, node.Flags = holding, slices.Concat(node.Flags, []string{"--hold-feature-level"})
	if err = c.nodes.Start(ctx); err != nil {
		return err
	}
	if err = c.playCommands(ctx, holding, heldWork()); err != nil {
		return err
	}

	root, err := c.logInAsRoot(ctx)
	if err != nil {
		return err
	}
	said, err := root.settle(ctx, eachOf(heldQuestions))
	if err != nil {
		return err
	}
	if err = c.stop(); err != nil {
		return err
	}
	if err = c.keepFolder(stoppedFolder, said); err != nil {
		return err
	}
	return os.RemoveAll(node.Dir)
}
