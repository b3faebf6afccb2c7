// Package kills tests that a command may stop at any step without losing a file.
//
// Each row of the table in rows_test.go has a command and a scene. The command first runs to its end, and a proxy records
// its writes to the catalogue. For each of these writes, a new site with its own node then gets the same scene, and the
// command's process is killed before that write. Greedy movers run, the leases end, and the trash expires. No RSE has
// keep_last_copies. The node's clock jumps ahead, so no case waits for a lease or for a day.
//
// The oracle (oracle_test.go) reads the disks, and demands that:
//
//   - an RSE still has the file's old or new content, in its trash or outside;
//   - the manual's command brings the file back, with its metadata and datasets;
//   - the file also outlives the next expiry of the trash;
//   - after a run that was not killed, the content that the command has given up does expire;
//   - a file that would outlive its rules before the command still does afterwards, unless the command deletes it. To find
//     out, the test ends all rules and evicts greedily (protection_test.go), once also in a site that only gets the scene;
//   - a temporary file is still evicted once its rules have ended.
//
// A new command that deletes or replaces files needs a row. TestEveryCommandIsClassified fails until it has one, or is
// listed with the reason why it needs none.
//
// Commands:
//
//	go test ./test/kills                                     all rows, and the rollback on nginx
//	DAPPLE_LONG=1 go test ./test/kills                       also with the programs of 0.10.0
//	go test ./test/kills -v -run 'TestKills/free'            one row; -v prints each command and its output
//	go test ./test/kills -args -all                          more rows in each setting, and kills before leases without jobs
//	go test ./test/kills -args -stop after                   kill after each write, before its response arrives
//	go test ./test/kills -args -stop interrupt               send the signal of Ctrl-C instead
//	go test ./test/kills -args -early                        run the manual's command before the trash expires
//	go test ./test/kills -args -level 18 -program PATH       with the level and the program of an earlier release
package kills
