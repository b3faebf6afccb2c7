package kv

// systemFirstReport names the key that stores the revision from which reports of suspicious replicas count towards
// declaring a replica bad automatically.
const systemFirstReport = "first-report"

// FirstReport returns the revision from which reports of suspicious replicas count towards declaring a replica
// bad automatically. It is 0, so all reports count, unless the cluster rose from below feature level 9 straight to
// Level10 or higher. Such a cluster ignores its earlier reports, because they were made before reports could
// have that effect.
func FirstReport(v View) (uint64, error) { return systemNumber(v, systemFirstReport) }

// PutFirstReport stores the revision from which reports of suspicious replicas count towards declaring a replica
// bad automatically.
func PutFirstReport(tx Writer, revision uint64) { putSystemNumber(tx, systemFirstReport, revision) }
