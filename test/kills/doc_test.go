// Package kills tests that a command may stop at any step without losing a file.
//
// Each row of the table in rows_test.go has a command and a scene. The command first runs to its end, and a proxy records
// its writes to the catalogue. For each of these writes, a new site with its own node then gets the same scene, and the
// command's process is killed before that write. Greedy movers run, the leases end, and the trash expires. No RSE has
// the attribute keep_last_copies. The node's clock jumps ahead, so no case waits for a lease or for a day.
//
// The oracle (oracle_test.go) reads the disks. Its main property is that no mover or command destroys the last good copy of
// a file that nobody has deleted or replaced. So after the kill, an RSE must still have the file's old or new content, in
// its trash or outside. At the end of each case, all copies but one rot, all rules end, movers evict greedily, and the trash
// expires (protection_test.go). The good copy must survive that, as must the content that a rollback has displaced.
//
// The other checks say that the files stay usable, and that their space can be freed:
//
//   - the manual's command brings the file back, with its metadata and datasets;
//   - after a run that was not killed, the content that the command has replaced does expire;
//   - after dapple did delete and the trash's time, no disk has a copy of the file;
//   - a file that would outlive its rules before the command still stays outside the trash, unless the command deletes it;
//   - a temporary file still goes to the trash once its rules have ended.
//
// last_copies_test.go has the short stories in which a default RSE or a volatile one could lose a file. upgrade_test.go
// upgrades a cluster of the previous release with a trash, two caches, a tape and two sites, and runs the movers of both releases.
//
// A new command that deletes or replaces files needs a row. TestEveryCommandIsClassified fails until it has one, or is
// listed with the reason why it needs none.
//
// Commands:
//
//	go test ./test/kills                                     all rows, and the rollback on nginx
//	DAPPLE_LONG=1 go test ./test/kills                       also the upgrade from the previous release
//	go test ./test/kills -v -run 'TestKills/free'            one row; -v prints each command and its output
//	go test ./test/kills -args -all                          more rows in each setting, and kills before leases without jobs
//	go test ./test/kills -args -stop after                   kill after each write, before its response arrives
//	go test ./test/kills -args -stop interrupt               send the signal of Ctrl-C instead
//	go test ./test/kills -args -early                        run the manual's command before the trash expires
//	go test ./test/kills -args -level 18 -program PATH       with the level and the program of an earlier release
package kills
