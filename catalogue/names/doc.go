// Package names defines which names, paths and metadata keys are valid. The cluster setting
// name-schema selects the syntax of new names (Schema).
//
// It never looks up whether something with a name exists, and it writes nothing.
//
// A schema never changes, because apply depends on it: a new syntax is a new schema and needs a new
// feature level. Existing names stay valid when a cluster selects another schema. No valid name
// contains a zero byte, which ends names in keys. Below feature level 8 apply checks no names, so
// that old logs replay to the same state.
//
// Start with name_schema.go.
package names
