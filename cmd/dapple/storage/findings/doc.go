// Package findings prints what dapple add, free and verify find about single files.
package findings
