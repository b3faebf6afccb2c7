// Package bench drives a server with a workload, and reports throughput and latency
// (test/MEASUREMENTS.md).
//
// It uses only Rucio's REST API, so it measures Dapple and Rucio alike. It never reads the server's metrics or
// its data folder.
//
// Start with runner.go. setup.go creates the data that a workload needs, and workload.go lists the workloads.
// Package tools/bench/httpload sends the requests and measures them.
//
// It often shares its processors with the servers, so it builds requests cheaply and does not decode responses.
package bench
