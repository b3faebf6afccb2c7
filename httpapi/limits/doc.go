// Package limits decides which requests a node admits, and bounds the memory that they hold.
//
// Every limit is a Pool. A Gate has the pools of a node, and divides the node's memory among them (gate.go). A Ticket
// has the holds of one request. It takes them in this order, and never waits for one while it has a later one:
//
//	every request   the header while it arrives (header_conn.go), Enter, ChargeBody
//	a read          AdmitRead, and a slot if the read turns out to be long (long_read.go)
//	a write         BeginWrite before its body, AdmitWrite, AwaitRate
//
// The package heapgate watches the memory that a long read takes beyond its turn.
package limits
