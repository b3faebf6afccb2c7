//go:build !windows

package program

import (
	"fmt"
	"io"
	"log/slog"
	"os"

	"github.com/alecthomas/kong"
)

// levelReloader is the level of a node's log, which follows the configuration file.
type levelReloader struct {
	slog.LevelVar
	file configFile
	args []string // the command line
}

func newLevelReloader(level slog.Level, file configFile, args []string) *levelReloader {
	r := &levelReloader{file: file, args: args}
	r.Set(level)
	return r
}

// reload sets the level with which the node would start now. If the file is unusable, it only logs a warning.
func (r *levelReloader) reload(logger *slog.Logger) {
	if r.file == "" {
		return
	}

	old := r.Level()
	level, err := r.readLevel()
	if err != nil {
		logger.Warn("the configuration file cannot be used, so the log level stays", "file", string(r.file), "log_level", old, "error", err)
		return
	}
	if level == old {
		return
	}

	r.Set(min(old, level)) // the next line appears if either level shows it
	logger.Info("the log level has changed", "from", old, "to", level)
	r.Set(level)
}

// readLevel parses the command line again, so a flag or variable wins over the file as it did at the start.
func (r *levelReloader) readLevel() (slog.Level, error) {
	info, err := os.Stat(string(r.file))
	if err != nil {
		return 0, err
	}
	if !info.Mode().IsRegular() { // a pipe would block, or be empty
		return 0, fmt.Errorf("%s is not a regular file", r.file)
	}

	var c commandLine
	parser, err := newParser(&c, buildOnlyNamedCommand(r.args), kong.Writers(io.Discard, io.Discard), kong.Exit(func(int) {}))
	if err != nil {
		return 0, err
	}
	_, err = parser.Parse(r.args)
	return c.Serve.LogLevel, err
}
