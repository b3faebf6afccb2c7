// Package vitals measures a node for its operators: its uptime, its disk, its memory, its certificates and its
// failing requests. It warns of the faults that last. No decision of the cluster depends on a report or a warning.
package vitals

import "time"

// Report holds a node's measurements of itself. It is part of the protocol between nodes, and must not be modified.
type Report struct {
	Uptime time.Duration `json:"uptime"`
	// FreeDisk is the free space of the data folder's file system in bytes, or nil if it cannot be measured.
	FreeDisk *uint64 `json:"free_disk,omitempty"`
	Memory   Memory  `json:"memory,omitzero"`
	// LogSync is the mean duration of the latest appends to the Raft log, or nil before the first one. While a
	// slow append runs, it is at least the age of that append.
	LogSync *time.Duration `json:"log_sync,omitempty"`
	// Crashed says whether the previous process of the node did not close its log. It is nil without a journal.
	Crashed *bool `json:"crashed,omitempty"`
	// Certificates has the Unix time at which each certificate expires, by its use. 0 stands for one that cannot be used.
	Certificates map[string]int64 `json:"certificates,omitempty"`
	Warnings     []Warning        `json:"warnings,omitempty"`
}

// Memory has the resident memory of a node's process, and the most that it may use, in bytes. Each is 0 if unknown.
type Memory struct {
	Used  uint64 `json:"used,omitempty"`
	Limit uint64 `json:"limit,omitempty"`
}

// Warning is a lasting fault that needs an operator. Unlike an alarm, it does not affect which node leads.
type Warning struct {
	Reason  string `json:"reason"`
	Message string `json:"message"`
	// Since is the start of the fault, on the node's own clock.
	Since time.Time `json:"since"`
}

// The reasons of warnings.
const (
	SlowDisk        = "slow_disk"
	CertificateEnds = "certificate_ends"
	FailingRequests = "failing_requests"
)
