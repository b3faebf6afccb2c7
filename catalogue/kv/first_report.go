package kv

// systemFirstReport is the stored name of the system key of FirstReport.
const systemFirstReport = "first-report"

// FirstReport returns the revision from which reports about suspicious replicas can make the leader
// declare a replica bad. It is 0 unless the cluster rose from below Level9, where reports had no
// such effect, straight to Level10 or higher.
func FirstReport(v View) (uint64, error) { return systemNumber(v, systemFirstReport) }

// PutFirstReport stores the revision that FirstReport returns.
func PutFirstReport(tx Writer, revision uint64) { putSystemNumber(tx, systemFirstReport, revision) }
