// Package compat tests the promises to those who run a release, which DESIGN.md describes:
//
//   - What any release has stored opens whole. testdata has the data folders, backups, log archives, dumps, saved logins
//     and trash folders of each release, with the answers that the release gave.
//   - What was written for the previous release keeps working. testdata lists what that release offers, and has the
//     outcomes of the requests and command lines in the folder scripts, which the tests replay.
//
// scripts/record-release makes these records from a commit. PreviousProgram builds the previous release for the tests
// of other packages.
package compat
