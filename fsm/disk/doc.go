// Package disk has the file systems that lie between Pebble and the operating system. Each wraps
// another one. Fence stops all writes once the store has failed, Throttle makes compactions sleep,
// Private hides files from other users of the host, and ReadOnly refuses all changes.
//
// CompactionScheduler starts compactions without waking an idle node.
//
// The package knows nothing of the catalogue or the log. Start with write_fence.go.
package disk
