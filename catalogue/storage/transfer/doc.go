// Package transfer stores the requests for copies, one for each replica that a rule waits for. It leases them
// to movers within the transfer limits, and counts the traffic between RSEs.
//
// It never decides which copies are wanted: package rule queues and cancels requests, and package job hands
// them to movers. A request exists only while its replica is COPYING. If it is canceled during a lease, it
// stays as "unwanted" until the mover can no longer write the file.
//
// Start with request.go.
package transfer
