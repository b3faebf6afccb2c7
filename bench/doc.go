// Package bench drives a server with a workload and reports how fast it answered
// (test/README.md).
//
// It uses only Rucio's REST API, so it measures Dapple and Rucio alike. It never reads the server's
// metrics or its data folder.
//
// Start with runner.go; setup.go creates what a workload needs, and workload.go lists the
// workloads. Package internal/httpload sends the requests and measures them.
//
// It often shares its processors with the servers, so requests are prepared cheaply and answers are
// not decoded.
package bench
