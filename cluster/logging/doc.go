// Package logging passes the messages of Raft to slog, and finds messages that repeat.
//
// It decides no levels: package cluster/watch knows which messages are expected during a healthy
// start, join or stop.
package logging
