// Package geo sorts the replicas of a file for a client: by geographic distance, by the distances that
// operators configure between sites, or at random.
//
// Read pfn_order.go first. client_location.go reads the location that a client reports, and geoip.go looks up
// addresses and hosts in a GeoIP database. Without a database, or if the client's location is unknown, replicas
// keep the order of their priorities.
//
// Each list has a short time budget for resolving host names, so that a slow name server cannot delay a
// response. The package does not depend on HTTP.
package geo
