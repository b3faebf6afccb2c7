// Package overload decides whether a node accepts another command, so that under overload the
// accepted ones still finish quickly and memory stays bounded.
//
// It counts and measures; it never queues, sends or completes a command. Start with admission.go,
// which refuses a write when the queue is full. limiter.go lowers the bound while responses are slow,
// by additive increase and multiplicative decrease.
package overload
