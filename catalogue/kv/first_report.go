package kv

// systemFirstReport is the stored name of the system key of FirstReport.
const systemFirstReport = "first-report"

// FirstReport returns the first revision whose reports of suspicious replicas count when the leader decides to declare
// a replica bad. It is 0, so all reports count, unless the cluster rose from below Level9 straight to Level10 or
// higher. Reports from below Level9 were made when they had no such effect.
func FirstReport(v View) (uint64, error) { return systemNumber(v, systemFirstReport) }

// PutFirstReport stores the revision that FirstReport returns.
func PutFirstReport(tx Writer, revision uint64) { putSystemNumber(tx, systemFirstReport, revision) }
