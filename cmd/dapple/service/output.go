package service

import (
	"io"
	"log/slog"
	"maps"
	"net/http"
	"os"
	"os/signal"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promhttp"

	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/internal/filetree"
	"github.com/dapple-catalogue/dapple/internal/logfile"
	"github.com/dapple-catalogue/dapple/internal/logqueue"
)

const (
	// FlushTimeout is the maximum time that an exiting service waits for the reader of its output.
	FlushTimeout = 2 * time.Second
	// MetricsConnections bounds the connections of a port that serves only metrics and reports.
	MetricsConnections = 32
)

// Output is the output of a long-running command. Everything goes through queues, so a reader
// that stalls or exits cannot stop the command.
type Output struct {
	Stderr   io.Writer // the real standard error, which bypasses the queue
	Out, Err *logqueue.Queue
	handler  atomic.Pointer[slog.Handler] // formats the log for stderr; nil before StartLog

	hangups chan os.Signal
	reopens sync.WaitGroup
}

// NewOutput returns the output of a command with these streams. The caller must close it.
func NewOutput(stdout, stderr io.Writer) *Output {
	v := &Output{Stderr: stderr, hangups: make(chan os.Signal, 1)}
	v.Err = logqueue.New(logqueue.Config{Out: stderr, Bytes: logqueue.LogBytes, Resumed: func(dropped int) {
		if handler := v.handler.Load(); handler != nil {
			logqueue.ReportDropped(*handler, dropped)
		}
	}})
	v.Out = v.Err // one queue keeps the order of lines that go to the same reader
	if !sameOutput(stdout, stderr) {
		v.Out = logqueue.New(logqueue.Config{Out: stdout, Bytes: logqueue.LogBytes})
	}
	return v
}

// sameOutput reports whether two writers lead to the same file, pipe or terminal.
func sameOutput(a, b io.Writer) bool {
	fileA, okA := a.(*os.File)
	fileB, okB := b.(*os.File)
	if !okA || !okB {
		return a == b
	}
	infoA, errA := fileA.Stat()
	infoB, errB := fileB.Stat()
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}

// QueuedStreams returns standard output and standard error, each behind a queue so that a stalled reader cannot
// block the command. If standard error is a terminal, it bypasses the queue, so that the password prompt works.
func (v *Output) QueuedStreams() *cli.Streams {
	if cli.IsTerminal(v.Stderr) {
		return &cli.Streams{Out: v.Out, Err: v.Stderr}
	}
	return &cli.Streams{Out: v.Out, Err: v.Err}
}

// StartLog returns the command's logger, and reopens the log files on each SIGHUP from now on. It then
// calls each of onHangup. Call it once, before the command opens a log file.
func (v *Output) StartLog(level slog.Leveler, format string, onHangup ...func(*slog.Logger)) *slog.Logger {
	options := &slog.HandlerOptions{Level: level}
	var handler slog.Handler = slog.NewTextHandler(v.Stderr, options)
	if format == "json" {
		handler = slog.NewJSONHandler(filetree.Escaping(v.Stderr), options)
	}
	v.handler.Store(&handler)
	logger := slog.New(v.Err.Handler(handler))
	// Route package log through the queue too: net/http and other libraries use it to write to os.Stderr.
	if v.Stderr == os.Stderr {
		slog.SetDefault(logger)
		slog.SetLogLoggerLevel(slog.LevelWarn)
	}
	signal.Notify(v.hangups, syscall.SIGHUP)
	v.reopens.Go(func() {
		for range v.hangups {
			logger.Info("received SIGHUP: reopening log files")
			logfile.ReopenAll()
			for _, reload := range onHangup {
				reload(logger)
			}
		}
	})
	return logger
}

// Close flushes the queued output. It returns within a few seconds, even if the reader is blocked.
func (v *Output) Close() {
	if v.handler.Load() != nil {
		// Register another channel first. Otherwise signal.Stop restores the default action of
		// SIGHUP, which ends the process.
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP)
		signal.Stop(v.hangups)
		close(v.hangups)
		v.reopens.Wait()
	}
	var flushes sync.WaitGroup
	for _, q := range [...]*logqueue.Queue{v.Out, v.Err} {
		flushes.Go(func() { _ = q.Flush(FlushTimeout) }) // there is nowhere to report a failure
	}
	flushes.Wait()
}

// MetricsHandler serves the metrics of a command together with those of its logs.
func (v *Output) MetricsHandler(command prometheus.Collector, files logqueue.Metrics) http.Handler {
	registry, logs := prometheus.NewRegistry(), logqueue.Metrics{"main": v.Err}
	maps.Copy(logs, files)
	registry.MustRegister(command, logs)
	return promhttp.HandlerFor(registry, promhttp.HandlerOpts{})
}
