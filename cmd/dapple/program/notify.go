//go:build !windows

package program

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/url"
	"time"

	"github.com/dapple-catalogue/dapple/client"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/service"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/internal/connlimit"
	"github.com/dapple-catalogue/dapple/tools/notify"
)

// notifyCmd forwards the catalogue's changes to a webhook, a message broker or email.
type notifyCmd struct {
	Login      cli.Caller `embed:""`
	StateFile  string     `required:"" help:"File that records the last revision that each target has received." placeholder:"FILE"`
	Since      *uint64    `env:"-" help:"Start the given targets after this revision, instead of the one in the state file. 0 starts with the oldest retained event." placeholder:"REVISION"`
	Once       bool       `env:"-" help:"Exit when all existing events are delivered."`
	Metrics    string     `name:"metrics-addr" help:"Address at which to serve metrics for Prometheus, at /metrics." placeholder:"HOST:PORT"`
	PlainLogin bool       `name:"login-without-tls" help:"Send passwords and tokens without TLS too, where others can read them."`

	Webhook       string       `help:"URL that gets the messages, as JSON." placeholder:"URL"`
	WebhookAccess targetAccess `embed:"" prefix:"webhook-" set:"secret=the password of --webhook-user or, without that flag, a bearer token for the webhook"`

	Stomp            string       `help:"STOMP broker that gets the messages: stomps://HOST:PORT, or stomp:// without TLS." placeholder:"URL"`
	StompDestination string       `help:"Queue or topic at the broker, such as /topic/rucio." placeholder:"NAME"`
	StompVHost       string       `name:"stomp-vhost" default:"/" help:"Virtual host at the broker."`
	StompAccess      targetAccess `embed:"" prefix:"stomp-" set:"secret=the password of --stomp-user at the broker"`

	SMTP       string       `name:"smtp" help:"Mail server for the notifications of rules: smtps://HOST:PORT, smtp+starttls://, or smtp:// without TLS." placeholder:"URL"`
	SMTPFrom   string       `name:"smtp-from" help:"Sender address of the emails." placeholder:"ADDRESS"`
	SMTPAccess targetAccess `embed:"" prefix:"smtp-" set:"secret=the password of --smtp-user at the mail server"`
}

// targetAccess holds the flags with the credentials and certificates of a notification target. Each target that
// embeds it defines the kong variable ${secret}, which names the secret in the help of --password-file.
type targetAccess struct {
	User         string `help:"User name to log in with."`
	PasswordFile string `help:"File with ${secret}." placeholder:"FILE"`
	CA           string `name:"ca" help:"File with CA certificates for the target. The default is the system's CAs." placeholder:"FILE"`
	Cert         string `help:"Client certificate." placeholder:"FILE"`
	Key          string `help:"Key of the client certificate. By default, it is read from the certificate's file." placeholder:"FILE"`
}

// Run sends messages until it is interrupted.
func (c *notifyCmd) Run(ctx context.Context, s *cli.Streams, v *service.Output) error {
	logger := v.StartLog(slog.LevelInfo, "text")
	targets, err := c.openTargets()
	if err != nil {
		return cli.WithCode(exitUsage, err)
	}
	return c.Login.DoAtAnyLevel(s, func(catalogue *client.Client) error { return c.deliverEvents(ctx, v, logger, catalogue, targets) })
}

func (c *notifyCmd) deliverEvents(ctx context.Context, v *service.Output, logger *slog.Logger, catalogue *client.Client, targets []notify.Target) error {
	work, err := notify.New(notify.Config{
		Client: catalogue, Targets: targets, State: c.StateFile, Since: c.Since, Once: c.Once, Logger: logger,
	})
	if err != nil {
		return cli.WithCode(exitUsage, err)
	}
	if c.Metrics != "" {
		listener, err := listenLimited(c.Metrics, service.MetricsConnections)
		if err != nil {
			return fmt.Errorf("--metrics-addr: %w", err)
		}
		mux := http.NewServeMux()
		mux.Handle("/metrics", v.MetricsHandler(work, nil))
		server := &http.Server{Handler: mux, ReadHeaderTimeout: time.Minute, ConnState: connlimit.NoteState}
		defer func() { _ = server.Close() }()
		go func() { _ = server.Serve(listener) }()
	}
	err = work.Run(ctx)
	for _, p := range work.Progress() {
		fmt.Fprintf(v.Out, "%s: %d sent, %d refused\n", p.Target, p.Sent, p.Refused)
	}
	return err
}

// openTargets returns the notification targets that the flags configure.
func (c *notifyCmd) openTargets() (all []notify.Target, err error) {
	for _, t := range [...]struct {
		flag, url string
		access    *targetAccess
		open      func(notify.Address) (notify.Target, error)
	}{
		{"webhook", c.Webhook, &c.WebhookAccess, func(a notify.Address) (notify.Target, error) { return notify.NewWebhook(a) }},
		{"stomp", c.Stomp, &c.StompAccess, func(a notify.Address) (notify.Target, error) {
			return notify.NewBroker(a, c.StompDestination, c.StompVHost)
		}},
		{"smtp", c.SMTP, &c.SMTPAccess, func(a notify.Address) (notify.Target, error) { return notify.NewMailer(a, c.SMTPFrom) }},
	} {
		if t.url == "" {
			continue
		}
		address := notify.Address{User: t.access.User, Plain: c.PlainLogin}
		if address.URL, err = url.Parse(t.url); err != nil {
			// Do not wrap the parse error: it quotes the URL, which may contain a secret.
			return nil, fmt.Errorf("--%s is not a URL", t.flag)
		}
		if t.access.PasswordFile != "" {
			if address.Password, err = cli.ReadSecret(t.access.PasswordFile); err != nil {
				return nil, fmt.Errorf("--%s-password-file: %w", t.flag, err)
			}
		}
		var certificate *certfiles.Loader
		if address.TLS, certificate, err = certfiles.OpenClient(t.flag+"-", t.access.CA, t.access.Cert, t.access.Key); err != nil {
			return nil, err
		}
		target, err := t.open(address)
		if err != nil {
			return nil, fmt.Errorf("--%s: %w", t.flag, err)
		}
		all = append(all, reconnectAfterRenewals(target, certificate))
	}
	if len(all) == 0 {
		return nil, errors.New("no target: give --webhook, --stomp or --smtp")
	}
	return all, nil
}
