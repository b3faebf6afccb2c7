// Package world lives through whole clusters from a seed. Nodes with their API, consensus and state,
// users, movers and storages run in one process, on a simulated network, with simulated disks and
// clocks. test/README.md lists what happens in a run, and what is checked.
//
// A run forms a cluster of three nodes, lets clients work while faults come and go, ends all faults,
// and checks what is left. Start with world.go. clients.go has who uses the cluster, disturb.go what
// goes wrong, plan.go the parts that only some runs have, and check.go what must hold afterwards.
//
// Three of eight seeds are field runs instead (field.go). Their nodes may be far apart, and an operator
// works on them beside a fault that lasts. truth.go has what must hold meanwhile.
//
// Each seed also has a run of a single server (single.go), and one that tests the claim that a node may fail (spare.go).
//
//	go test ./test/world                                  some runs
//	go test ./test/world -args -runs 1000 -seed 7         the runs from seed 7 to 1006
//	go test ./test/world -v -args -runs 1 -seed 7 -log    one of them, with the log of its nodes
//	scripts/mutants world                                 bugs that are planted, and what catches them
//	scripts/seeds world 10000                             many runs, with a report
//
// In the log, search for PLAN, FAULT, STEP, DAMAGE and CHECK FAILED.
//
// Time is that of testing/synctest. It stands still while any goroutine works, so a busy machine
// changes nothing, and nothing sleeps for real. Each run has a process of its own, because Raft leaves
// goroutines behind.
//
// If a run stands still until the test times out, look at the goroutines in its output:
//   - One may be in sync.Mutex.Lock while the holder of the mutex waits. That stops the clock. Such a
//     lock must be a channel, which also lets its callers give up.
//   - One may be in a loop that never waits.
//
// Raft's log and the node's small files are real files, so a power cut does not tear them. It does
// take from the state what was not synced.
//
// A seed decides on the plan, on all faults and on what clients want to do. It does not control Go's
// scheduler, the order of maps or Raft's own random times. So it brings back the same kind of run, not
// the same run.
package world
