// Package allocator tunes the C allocator and asks for huge pages, on Linux with cgo. Importing it changes the whole
// process, so only package main does.
package allocator
