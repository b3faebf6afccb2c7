package node

import (
	"errors"
	"io"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/dapple-catalogue/dapple/internal/logfile"
	"github.com/dapple-catalogue/dapple/internal/logqueue"
	"github.com/dapple-catalogue/dapple/internal/pinned"
)

// logFlushTimeout is the maximum time that Close waits for a logger that is blocked.
const logFlushTimeout = 2 * time.Second

// logs are the node's main log and its log files. Each has a queue, so none can block the node.
type logs struct {
	queues logqueue.Metrics
	files  []*logfile.File
	// own is the queue that the node has created for its main log, and must flush at the end. It is nil if the
	// logger that was passed to the node already had a queue.
	own *logqueue.Queue
}

// start returns the logger that all parts of the node must use.
func (l *logs) start(to *slog.Logger) *slog.Logger {
	logger, queue, created := logqueue.Logger(to)
	l.queues = logqueue.Metrics{"main": queue}
	if created {
		l.own = queue
	}
	return logger
}

// openFiles opens the audit log and the access log. Each is nil if it is not configured.
func (l *logs) openFiles(cfg Config, folder *pinned.Folder) (audit, access io.Writer, err error) {
	if err := cfg.checkLogsNotReadOnly(); err != nil {
		return nil, nil, err
	}
	cfg.warnOfLogFolders()

	if cfg.AuditLog != "" {
		file, err := l.openFile("audit", cfg.AuditLog, folder, cfg.Logger)
		if err != nil {
			return nil, nil, err
		}
		audit = file.Confirmed()
	}
	if cfg.AccessLog != "" {
		if access, err = l.openFile("access", cfg.AccessLog, folder, cfg.Logger); err != nil {
			return nil, nil, err
		}
	}
	return audit, access, nil
}

func (l *logs) openFile(name, path string, folder *pinned.Folder, logger *slog.Logger) (*logfile.File, error) {
	file, err := logfile.Open(path, logCheck(folder, path), logger, nil)
	if err != nil {
		return nil, err
	}
	l.files, l.queues[name] = append(l.files, file), file.Queue
	return file, nil
}

// logCheck returns the check to run before each write to a log in the data folder. It returns nil for any other log.
func logCheck(folder *pinned.Folder, path string) logfile.Checker {
	if path == "" || logfile.IsStream(path) {
		return nil
	}
	if logfile.CheckRegular(path) != nil {
		return nil // the log cannot be opened, and its links may form a loop
	}

	isInFolder := folder.Contains(path) || folder.Contains(followLinks(path))
	hasLostFolder := folder.Check() != nil // Contains cannot tell then
	if isInFolder || hasLostFolder {
		return folder
	}
	return nil
}

// close writes the queued lines, within a few seconds.
func (l *logs) close() (err error) {
	for _, file := range l.files {
		err = errors.Join(err, file.Close())
	}
	if l.own != nil {
		_ = l.own.Flush(logFlushTimeout) // a blocked logger is no failure of the node
	}
	return err
}

// logStart logs the node's version, addresses and data folder.
func (c Config) logStart() {
	folder, err := filepath.Abs(c.DataDir)
	if err != nil {
		folder = c.DataDir
	}
	c.Logger.Info("the node starts", "node", c.NodeID, "version", c.Version, "http", c.HTTPAddr, "http_advertise", c.HTTPAdvertise,
		"cluster", c.ClusterAddr, "cluster_advertise", c.ClusterAdvertise, "data_dir", folder)
}
