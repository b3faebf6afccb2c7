// Package reference generates the tables of docs/reference whose text stands in comments: exit codes,
// cluster settings, limits, RSE attributes and alerts. Its tests fail if a table is stale, and
// scripts/generate reference rewrites the tables.
package reference
