package program

import (
	"os/signal"
	"slices"
	"syscall"
)

// isService reports whether the arguments name a command that runs until it is stopped. It does
// not parse them, so that signals are handled before any file is read.
func isService(args []string) bool {
	return len(args) > 0 && slices.Contains([]string{"serve", "dev", "mover", "notify", "shadow"}, args[0])
}

// surviveSignals keeps SIGPIPE and SIGHUP from ending the process, from now until it exits.
func surviveSignals() { signal.Ignore(syscall.SIGPIPE, syscall.SIGHUP) }
