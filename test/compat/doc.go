// Package compat keeps the two promises to those who run a release:
//
//   - What it has stored opens whole. testdata has data folders of each release, one node and three
//     nodes killed with kill -9, with the answers that the release gave. From 0.3.0 on, it also has
//     the stored files of a catalogued folder and of a trash.
//   - What was written for it keeps working. testdata has lists of what each release offers: flags,
//     variables, the OpenAPI document, metrics, exit codes and the exported names of package client.
//     It also has the outcomes of the requests and command lines in the folder scripts, which the
//     tests replay. allowed_test.go lists each difference with its reason.
//
// With DAPPLE_LONG, old_nodes_test.go builds each release, and runs today's commands at its node.
//
// scripts/record-release makes all of it from a commit.
package compat
