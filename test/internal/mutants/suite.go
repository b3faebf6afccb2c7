package main

import (
	"fmt"
	"slices"
)

// suite is a package of tests that must catch its mutants.
type suite struct {
	folder string
	flags  []string // of the test program
	// report matches the line in which the tests report a failed check. %s stands for the check.
	report string
	// unchanged, if set, matches a line that the tests must print alike with and without a mutant. baseline caches
	// the line without a mutant.
	unchanged, baseline string
	// seeds is the number of seeds that a mutant may survive, or 0 if the tests run only once.
	// One process runs batch seeds.
	seeds, batch int
}

var suites = map[string]*suite{
	"world": {
		// TestWorld indents the output of a run by 12 spaces.
		folder: "test/world", flags: []string{"-test.run", "^TestWorld$"}, report: `(?m)^ {12}(?:%s): .*`, seeds: 32, batch: 1,
	},
	"custody": {folder: "test/custody", flags: []string{"-test.run", "^TestCustody$"}, report: `seed \d+ FAILED (?:%s): .*`, seeds: 500, batch: 5},
	"effects": {folder: "test/effects", report: `forbidden: (?:%s).*`},
	"growth":  {folder: "test/growth", flags: []string{"-long"}, report: `GROWTH (?:%s).*`},
	"replay": {
		folder: "fsm", flags: []string{"-test.v", "-test.run", "^(TestReplayOfReleases|TestReadsDecideNothing)$"}, report: ` (?:%s): entry .*`,
		unchanged: `outcomes at the newest level: \w+`,
	},
	"node":    {folder: "node", flags: []string{"-test.run", "^TestHeldFeatureLevel$"}, report: `--- FAIL: (?:%s).*`},
	"raftlog": {folder: "cluster/raftlog", flags: []string{"-test.failfast", "-journal-seeds", "6"}, report: `--- FAIL: (?:%s).*`},
	"system":  {folder: "test/system", flags: []string{"-test.run", "^TestHistory"}, report: `Messages:\s+(?:%s).*`},
}

// attempts returns the flags of each process that may catch a mutant.
func (s *suite) attempts() (all [][]string) {
	flags := slices.Concat([]string{"-test.timeout", "1h"}, s.flags)
	if s.seeds == 0 {
		return [][]string{flags}
	}
	for seed := 1; seed <= s.seeds; seed += s.batch {
		all = append(all, slices.Concat(flags, []string{"-seed", fmt.Sprint(seed), "-runs", fmt.Sprint(s.batch)}))
	}
	return all
}
