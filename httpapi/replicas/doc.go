// Package replicas serves the core of the API: it registers, changes, deletes and lists the replicas of files. It also
// serves bad and quarantined files, tombstones, the replicas of datasets, the list of a scope's files, and redirects.
//
// Start with routes.go, which declares every route. replica_writes.go has the handlers of POST, PUT and DELETE
// /replicas, and replica_list.go those of the lookups.
package replicas
