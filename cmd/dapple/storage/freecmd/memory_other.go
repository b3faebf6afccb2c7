//go:build !linux

package freecmd

func isInMemory(string) bool { return false }
