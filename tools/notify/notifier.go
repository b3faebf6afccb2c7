package notify

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// Config names the catalogue to follow and the targets to notify. Client, Targets and State are required.
type Config struct {
	Client  *client.Client
	Targets []Target
	// State is the path of the file that stores each target's position in the feed.
	State string
	// Since, if set, is the change feed revision at which delivery starts, instead of each target's saved position.
	// 0 starts at the oldest event that the feed still has.
	Since *uint64
	// Once ends the run when everything that has happened so far is delivered. It fails if no node has fresh data.
	Once bool
	// Logger gets warnings and errors. The default is slog.Default().
	Logger *slog.Logger
}

// Target is a destination for messages. It is used by one goroutine at a time.
type Target interface {
	// Name is the target's key in the state file and in metrics.
	Name() string
	// Send delivers messages in order, and returns how many the target has accepted. If the target refused the next
	// message, the error is a *Refusal.
	Send(ctx context.Context, messages []Message) (taken int, err error)
	// Close ends the connection. Send opens it again.
	Close()
}

// Refusal is the error for a message that a reachable target does not accept.
type Refusal struct {
	Reason string
	// Final is set if the refusal is certainly caused by the message itself, not by a problem at the target.
	Final bool
	// Later is set if the target may accept the message at a later time.
	Later bool
	// Keep is set if the fault is not in the message, as when a mail server refuses the sender. Such a message is never dropped.
	Keep bool
}

// Error returns the reason.
func (r *Refusal) Error() string { return "refused: " + r.Reason }

var (
	// ErrConfig is wrapped by the errors for an invalid configuration.
	ErrConfig = errors.New("notify")
	// ErrGone is wrapped by the error that ends delivery to a target if the change feed has already discarded events
	// that were not yet sent to that target.
	ErrGone = errors.New("messages are missing")
)

// Notifier sends the messages for a catalogue's changes to its targets. Create it with New, and call Run once.
type Notifier struct {
	cfg     Config
	cursors *cursors
	senders []*sender
}

// New checks the configuration and reads the state file, which is locked until Run returns. It does not connect yet.
func New(cfg Config) (*Notifier, error) {
	if cfg.Client == nil || len(cfg.Targets) == 0 || cfg.State == "" {
		return nil, fmt.Errorf("%w: no client, target or state file", ErrConfig)
	}
	if cfg.Once { // a node that is cut off would end the feed before the latest changes
		cfg.Client = cfg.Client.Reading(client.Reads{Level: client.Linearizable})
	}
	cfg.Logger = cmp.Or(cfg.Logger, slog.Default())
	kept, err := openCursors(cfg.State)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	n := &Notifier{cfg: cfg, cursors: kept}
	for _, target := range cfg.Targets {
		n.senders = append(n.senders, newSender(target, kept, cfg.Logger.With("target", target.Name()), cfg.Once))
	}
	return n, nil
}

// Run sends messages until the context ends or, with Once, until all are delivered. A target that fails
// permanently stops without affecting the others. Run returns when all targets have stopped.
func (n *Notifier) Run(ctx context.Context) error {
	defer n.cursors.lock.Close()
	var all sync.WaitGroup
	errs := make([]error, len(n.senders))
	for i, s := range n.senders {
		all.Go(func() {
			if errs[i] = n.serveTarget(ctx, s); errs[i] != nil && ctx.Err() == nil {
				s.stopped.Store(true)
				s.logger.Error("no more messages are sent to this target", "error", errs[i])
			}
		})
	}
	all.Wait()
	return errors.Join(errs...)
}

// serveTarget follows the feed for one target.
func (n *Notifier) serveTarget(ctx context.Context, s *sender) error {
	start, err := n.startCursor(ctx, s.target.Name())
	if err != nil {
		return fmt.Errorf("%s: %w", s.target.Name(), err)
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	f := &follower{
		api: n.cfg.Client, writer: newCatalogueWriter(n.cfg.Client), items: make(chan item, queuedItems), settled: start.Revision, once: n.cfg.Once,
		logger: s.logger, heard: &s.heard,
	}
	if _, mails := s.target.(*Mailer); mails {
		f.writer = newMailWriter(n.cfg.Client)
	}
	ended := make(chan error, 1)
	go func() {
		defer close(f.items)
		ended <- f.followFeed(ctx)
	}()
	err = s.deliverAll(ctx, f.items, start)
	cancel()
	if stopped := <-ended; !errors.Is(stopped, context.Canceled) {
		err = cmp.Or(stopped, err)
	}
	var gone *client.Error
	if errors.Is(err, client.ErrChangesGone) && errors.As(err, &gone) {
		err = fmt.Errorf("%w: the catalogue no longer has the changes from revision %d to %d, "+
			"because its feed was trimmed, or the cluster was restored or recovered. "+
			"To resume after them, stop the command, run it without the other targets and with --once --since 0, and start it again as before",
			ErrGone, f.read+1, gone.Oldest)
	}
	if err != nil {
		err = fmt.Errorf("%s: %w", s.target.Name(), err)
	}
	return err
}

// startCursor determines the position at which a target starts, and stores it.
func (n *Notifier) startCursor(ctx context.Context, target string) (start cursor, err error) {
	newest, err := n.firstRevision(ctx, client.ChangeQuery{OnlyNew: true})
	if err != nil {
		return start, err
	}
	start, known := n.cursors.getCursor(target)
	if n.cfg.Since != nil {
		start.Revision, known = *n.cfg.Since, true
	}
	if !known {
		start.Revision = newest
		n.cfg.Logger.Info("messages start with what happens from now on", "target", target, "revision", newest)
	}
	// The start position is beyond the newest revision that the node reported. The node may only be lagging, so fail
	// only if the change feed also rejects that position.
	if start.Revision > newest {
		if _, err := n.firstRevision(ctx, client.ChangeQuery{Since: start.Revision}); err != nil {
			return start, fmt.Errorf("the catalogue has no revision %d, where %s says that this target is; its newest is %d. "+
				"Is the file of another cluster, or was this one restored from a backup? To continue from here, remove the file: %w",
				start.Revision, n.cfg.State, newest, err)
		}
	}
	return start, n.cursors.saveCursor(target, start)
}

// firstRevision opens the change feed with the query q, and returns the revision of the first event or heartbeat
// that it receives.
func (n *Notifier) firstRevision(ctx context.Context, q client.ChangeQuery) (uint64, error) {
	q.Present, q.Heartbeats = true, true
	for e, err := range n.cfg.Client.Changes(ctx, q) {
		return e.Revision, err
	}
	return 0, errors.New("the change feed ended without a response")
}

// Progress reports the delivery status of the messages to a target.
type Progress struct {
	Target string
	// Sent counts the messages that the target has accepted, Refused those that were dropped, and Failures the failed attempts.
	Sent, Refused, Failures int64
	// Waiting is the age of the oldest message that is not delivered, 0 if there is none.
	Waiting time.Duration
	// Heard is the time at which the catalogue last sent an event or a heartbeat.
	Heard time.Time
	// Stopped is set if delivery to the target has ended because of a permanent error.
	Stopped bool
}

// Progress returns the progress of all targets. It may be called while Run runs.
func (n *Notifier) Progress() (all []Progress) {
	for _, s := range n.senders {
		all = append(all, s.readProgress())
	}
	return all
}
