//go:build unix && !linux

package testnode

import "syscall"

// Pause stops the process until it gets SIGCONT.
func (p *Process) Pause() error { return p.Process.Signal(syscall.SIGSTOP) }
