// Package custody tests that movers destroy no file by mistake. Each seed is one run with a real node, real movers and real
// folders. Two owners, a stranger and root act at random. Servers fail, movers die or see only their own site, and root restores
// older backups. Disks are unmounted, lost, swapped, mounted twice or return errors. The catalogue learns of that only from
// movers and commands, most of which run as real processes (commands_test.go). Every fifth seed has a mover of the previous release, and
// every seventh one has exFAT disks, which ignore case. Mounts need root; without it, the runs leave them out.
//
// The seeds take turns with the usual value of keep_last_copies: not set, false (scratch space), and true. In some, one disk has
// another value. TestLastCopies has a cache and two RSEs that keep last copies, by default or by the attribute. It plays scenes
// (scenes_test.go): renames, free, other accounts' rules, unknown files, a cache, a server that ignores case, restored snapshots and
// old catalogues. Wherever last copies are kept, a second oracle (guarantee_test.go) uses only the disks and the test's record of its acts.
// Each history has a last phase (last_phase_test.go): all lifetimes pass, all storage evicts what it may, and all trash falls due.
//
// TestPutReplace runs dapple put --replace, and movers work between its requests. With -runs or DAPPLE_LONG, a mover of the previous release takes part.
//
// TestUpkeep has only default RSEs. Its property is that no mover or command destroys the last good copy of a file that nobody has
// deleted or replaced (the checks guarantee and deposit). Copies rot, also after rule move, and files lose their rules in each way
// that deletes no file (unwanted_test.go). In the end, all rules end, and every RSE evicts greedily. Conversely, no copy of a
// file outlasts dapple did delete and the trash's time (deliberate_test.go).
//
// Meanwhile, two teams replace and delete files. Every seed runs check with the quarantine, restores by name, a rollback and
// free (upkeep_test.go). It also has a rollback beside a mover and a killed one (rollback_test.go), and a put of files that a mover
// is deleting (put_beside_mover_test.go). After restores and rollbacks, all rules of the file end (protection_test.go).
// With -runs or DAPPLE_LONG, a mover of the previous release takes part in every third seed.
//
// TestTeams has two confined teams, and an admin who puts the files of each into the collections of the other (teams_test.go).
//
// The oracle (ledger_test.go, purge_test.go, damage_test.go) reads the disks and keeps its own record of who wants which content.
// A run fails with one of these checks:
//
//	guarantee  a stored file is gone without trash empty or, at a default RSE, did delete, and no other one has its bytes or the file's latest content
//	deposit    after the last phase, a content that a keeping RSE once had is on none with as much protection, and in no catalogued folder
//	removal    a mover has removed content from a disk, and none of the three reasons for a purge applied
//	loss       a purge other than that of trash empty has taken the last copy of a wanted file
//	edit       a mover has destroyed an owner's edit without an order to replace or delete it, and without the trash
//	identity   a replica was written into the mount point of a disk with a marker, or a second mount has become a new location
//	restore    the trash does not bring back a last copy, or a file that root has deleted by mistake with its metadata and datasets
//	drain      rse drain has given its all-clear, and has silently relied on a disk that is dead or not mounted
//	copies     a rule lacks copies although all storages work again
//	deletion   a file that everybody has given up stays on a disk, or in the trash after its time
//	content    an available replica lacks the present content of a file that an application replaces (TestReplacements, TestPutReplace, TestUpkeep)
//	dark       check has missed an unknown file, or it or the quarantine has taken an outdated copy for one (TestUpkeep)
//	protection an application's file has not outlived its rules, after a restore, a rollback or new content (TestUpkeep)
//	teams      a team has changed or received a file of the other, or has removed a copy that was registered for it (TestTeams)
//	harness    a request that must succeed has failed, or a mover does not end
//
// The check guarantee exempts only temporary files, and an unreadable copy that was lost after its verification.
// The check deposit exempts new content, and a last kept copy that the test has emptied from the trash, deleted, damaged or freed.
// The check removal has no excuse. The check loss has the limits that the manual states: a purge can rely on a damaged copy that
// has the right size, or at which its mover cannot look. Both excuses end when a command has shown the damage, or when the catalogue
// stops calling the replica available. For a lost disk with a marker, they end after 25 hours. Both checks exempt an old mover's
// own deletions, but not what it takes from the trash.
//
// A file is wanted while a rule locks it, or while it has a replica that no rule has taken over and no order has given up. After the
// restore of a backup, the rules of the backup count, and those that root adds again. Eve's uploads and dark files are not copies
// that a purge must keep.
//
// The checks of progress leave these cases to an operator:
//
//   - Files that were damaged, edited or declared bad, or whose path another name or an unknown file has, need not be copied,
//     deleted or restored. The same holds for files that a restored catalogue or an old mover has got wrong.
//   - Files need not leave the folder of a scratch RSE, where a replica of eve makes a mover leave the file, or one that two RSEs share.
//   - A replica that was not available may need a second order to delete it, because a mover keeps such a last copy if it is intact.
//
// Owners edit only while no mover runs, because a storage cannot check a file and delete it in one step.
//
// Commands:
//
//	go test ./test/custody                                    some seeds
//	go test ./test/custody -v -args -runs 1 -seed 7           one seed, with its history
//	go test ./test/custody -args -runs 1 -seed 7 -shrink      a failing seed, without the steps that it does not need
//	go test ./test/custody -v -args -runs 1 -seed 7 -log      the same, with every request and log line of the movers
//	go test ./test/custody -args -without shortRule,edit      seeds without some actions, to look behind a known fault
//	scripts/seeds custody 2000                                many seeds
//	scripts/mutants custody                                   planted bugs, which the test must catch
//
// Time is that of testing/synctest, so days pass at once and a busy machine changes nothing. Every request of a mover, to the node
// or to a WebDAV server, waits until the run lets it pass. The seed therefore decides how movers and users interleave. It does not
// control the order in which the workers of one mover use a folder, or that of an old mover's requests. So a few failures need
// several attempts to appear again.
//
// If a run hangs, look for a goroutine in sync.Mutex.Lock: a mover that holds a mutex during a request stops the simulated clock.
package custody
