package diagnosis

import "time"

// DebugTime is the time after which a member sends the debug files that it has, without the others. Clients wait 30 s
// for a response by default.
const DebugTime = 17 * time.Second

// The paths in a debug archive.
const (
	ArchiveFolder = "dapple-debug"
	SummaryFile   = ArchiveFolder + "/summary.json"
)

// Summary is the content of SummaryFile.
type Summary struct {
	Time time.Time `json:"time"`
	// Node is the member that has collected the files, and Version its version.
	Node    string `json:"node"`
	Version string `json:"version"`
	// Members names the members whose files the archive has.
	Members []string `json:"members"`
	// Missed has the reason for each other member, by its name.
	Missed map[string]string `json:"missed"`
}
