// Package dids serves the routes for DIDs: datasets and containers, their content, and the metadata and lifetimes of
// all DIDs. Package replicas registers files.
//
// Start with routes.go. Each resource lists its routes beside its handlers.
package dids
