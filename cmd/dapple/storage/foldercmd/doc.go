// Package foldercmd has the commands that tell the catalogue of a change on a storage: dapple did rename for a renamed
// file or folder, and dapple rse mark for a new disk.
package foldercmd
