package compat

import (
	"fmt"
	"slices"
)

// Previous is the commit of the previous release. It is the only release whose program the tests build, and the only
// one from which a cluster upgrades node by node.
const Previous = "c81cbcb5"

// release is a commit that counts as released. Its records are in testdata, in the folder with the name of the commit.
type release struct {
	commit string
	level  int
	// goVersion is the Go with which the release was made. Any patch release of it counts.
	goVersion string
}

// These patch releases are those that GOTOOLCHAIN downloads.
const (
	go126 = "go1.26.8"
	go127 = "go1.27.5"
)

// releases lists all releases, the oldest first.
var releases = []release{
	{"2344e2c", 0, go126},
	{"f97131b", 8, go126},
	{"cda8fd51", 9, go126},
	{"d985b5e1", 10, go126},
	{"4fd6846e", 11, go126},
	{"8e82ae73", 12, go126},
	{"d5a42ebd", 13, go126},
	{"3c958973", 14, go126},
	{"e597a4f4", 15, go126},
	{"79abfedb", 16, go126},
	{"caf9cbd2", 17, go126},
	{"7697adcb", 18, go126},
	{"a02e988d", 19, go126},
	{"c81cbcb5", 20, go127},
}

func findRelease(commit string) (release, error) {
	i := slices.IndexFunc(releases, func(r release) bool { return r.commit == commit })
	if i < 0 {
		return release{}, fmt.Errorf("%s is not a release: add it to test/compat/releases.go", commit)
	}

	return releases[i], nil
}

// hasRules reports whether the release has rules, limits and subscriptions.
func (r release) hasRules() bool { return r.level >= 8 }

// hasBackups reports whether the release makes backups, and archives its log.
func (r release) hasBackups() bool { return r.level >= 8 }

// hasCommands reports whether the release saves logins, and writes dumps.
func (r release) hasCommands() bool { return r.level >= 8 }

// hasFiles reports whether the release catalogues folders, lists them in the file folders, and has a trash.
func (r release) hasFiles() bool { return r.level >= 10 }

// dumpsMetadata reports whether the release has dapple dump --meta.
func (r release) dumpsMetadata() bool { return r.level >= 11 }
