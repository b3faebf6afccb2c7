// Package read finds the log index that a read must wait for, so that it misses no write that any client has
// seen.
//
// Start with linearizable_read_index.go. The leader has its leadership confirmed by the voters
// (confirm_leadership.go); the others ask the leader, which may count the asking voter (asking_voter.go).
// Callers share the calls (rounds.go).
package read
