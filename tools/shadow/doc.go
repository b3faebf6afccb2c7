// Package shadow compares a Dapple cluster with the Rucio server that it is to replace, request by request.
//
// Shadow is an HTTP proxy in front of Rucio. Clients get Rucio's responses unchanged. Each request is replayed
// at Dapple in the background, and Report counts the differences between the two responses. A client never
// waits for Dapple: if Dapple is slow or down, requests are dropped from the comparison.
//
// Start with shadow.go. proxy.go and recorder.go record the requests, replay.go replays them in order,
// compare.go and known_differences.go compare the responses, and report.go counts.
package shadow
