package program

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"net/http"
	"slices"
	"text/tabwriter"
	"time"

	"github.com/dapple-catalogue/dapple/catalogue/apikey"
	"github.com/dapple-catalogue/dapple/cmd/dapple/cli"
	"github.com/dapple-catalogue/dapple/cmd/dapple/service"
	"github.com/dapple-catalogue/dapple/internal/certfiles"
	"github.com/dapple-catalogue/dapple/internal/connlimit"
	"github.com/dapple-catalogue/dapple/internal/logfile"
	"github.com/dapple-catalogue/dapple/internal/logqueue"
	"github.com/dapple-catalogue/dapple/internal/loopback"
	"github.com/dapple-catalogue/dapple/internal/openfiles"
	"github.com/dapple-catalogue/dapple/tools/shadow"
)

const (
	// shadowHeaderTimeout bounds how long a client may take to send the headers of a request.
	shadowHeaderTimeout = time.Minute
	// shadowShutdownTimeout is the time allowed at shutdown for finishing responses to clients, and
	// for replaying the pending requests against Dapple.
	shadowShutdownTimeout = 30 * time.Second
	// shadowFilesPerClient is the number of open files per client: its connection, one to Rucio and
	// one to Dapple.
	shadowFilesPerClient = 3
)

// shadowCmd compares a cluster with the Rucio server that it is to replace.
type shadowCmd struct {
	Upstream     string        `required:"" help:"Base URL of the Rucio server whose responses the clients get." placeholder:"URL"`
	Target       []string      `required:"" help:"Base URLs of Dapple's nodes. If one does not respond, the proxy tries the next." placeholder:"URL"`
	HTTPAddr     string        `name:"http-addr" default:":8090" help:"Address for clients." placeholder:"HOST:PORT"`
	HTTPTLSCert  string        `name:"http-tls-cert" help:"Certificate for clients. Without one, --http-addr must be a loopback address, unless you give --http-insecure." placeholder:"FILE"`
	HTTPTLSKey   string        `name:"http-tls-key" help:"Key of the certificate." placeholder:"FILE"`
	HTTPInsecure bool          `name:"http-insecure" help:"Serve other hosts without a certificate. Passwords and tokens then cross the network unencrypted."`
	ReadsOnly    bool          `help:"Replay only reads on Dapple. Use this if dapple migrate keeps the copy up to date."`
	RecheckAfter time.Duration `default:"10s" help:"If the responses to a read differ, repeat the read after this time, and report it only if they still differ. 0 reports it at once."`
	Differences  string        `help:"File for the pairs of responses that differ, one JSON object per line. The file is rotated." placeholder:"FILE"`
	ReportAddr   string        `help:"Address of the report as JSON, and of metrics for Prometheus at /metrics." placeholder:"HOST:PORT"`

	User         string `help:"Dapple user that replays the requests of clients that did not log in through the proxy, or that Dapple does not know."`
	cli.Password `embed:""`
}

// Run proxies requests until it is interrupted, and prints the report.
func (c *shadowCmd) Run(ctx context.Context, s *cli.Streams, v *service.Output) error {
	if c.User == "" && c.PasswordFile+c.Password.Password != "" {
		secret, err := c.ReadPassword(s, "")
		if c.User = apikey.Account(secret); err != nil {
			fmt.Fprintln(s.Err, "dapple: warning:", err)
		}
	}
	cfg := shadow.Config{
		Upstream: c.Upstream, Targets: c.Target, User: c.User, ReadsOnly: c.ReadsOnly, RecheckAfter: c.RecheckAfter,
		Logger: v.StartLog(slog.LevelInfo, "text"),
	}
	if (c.HTTPTLSCert == "") != (c.HTTPTLSKey == "") {
		return cli.WithCode(exitUsage, errors.New("--http-tls-cert and --http-tls-key go together"))
	}
	if c.HTTPTLSCert == "" && !c.HTTPInsecure && !loopback.IsAddress(c.HTTPAddr) {
		return cli.WithCode(exitUsage, fmt.Errorf("--http-addr is %s, but without a certificate, the proxy serves clients on loopback only: "+
			"set --http-tls-cert and --http-tls-key, or --http-addr 127.0.0.1:8090, "+
			"or --http-insecure to let passwords cross the network unencrypted", c.HTTPAddr))
	}

	var err error
	if c.User != "" {
		if cfg.Password, err = c.ReadPassword(s, c.User); err != nil {
			return cli.WithCode(exitUsage, err)
		}
	}
	files := logqueue.Metrics{}
	if c.Differences != "" {
		file, openErr := logfile.Open(c.Differences, nil, cfg.Logger, nil)
		if openErr != nil {
			return fmt.Errorf("--differences: %w", openErr)
		}
		defer func() { _ = file.Close() }()
		cfg.Differences, files["differences"] = file, file.Queue
	}
	between, err := shadow.New(cfg)
	if err != nil {
		return cli.WithCode(exitUsage, err)
	}
	reports := http.NewServeMux()
	reports.Handle("GET /metrics", v.MetricsHandler(between.Report(), files))
	reports.Handle("/", between.Report().Handler())
	if err := c.serveProxy(ctx, between, reports, cfg.Logger); err != nil {
		return err
	}
	var report bytes.Buffer
	if err := printShadowReport(&report, between.Report().Summary()); err != nil {
		return err
	}
	if err := v.Out.WriteWait(report.Bytes(), service.FlushTimeout); err != nil {
		return fmt.Errorf("cannot print the report: %w", err)
	}
	return nil
}

// serveProxy runs two HTTP servers until ctx ends: the proxy in front of Rucio and, if configured, the pages that
// report how Dapple's responses differ from Rucio's. It then drains the requests in flight.
func (c *shadowCmd) serveProxy(ctx context.Context, between *shadow.Shadow, reportPages http.Handler, logger *slog.Logger) error {
	proxy := &http.Server{Handler: between, ReadHeaderTimeout: shadowHeaderTimeout, ConnState: connlimit.NoteState}
	report := &http.Server{Handler: reportPages, ReadHeaderTimeout: shadowHeaderTimeout, ConnState: connlimit.NoteState}
	if c.HTTPTLSCert != "" {
		certificate, err := certfiles.Open(certfiles.Files{Cert: c.HTTPTLSCert, Key: c.HTTPTLSKey}, logger)
		if err != nil {
			return fmt.Errorf("--http-tls-cert: %w", err)
		}
		proxy.TLSConfig = &tls.Config{
			MinVersion:     tls.VersionTLS12,
			GetCertificate: func(*tls.ClientHelloInfo) (*tls.Certificate, error) { return &certificate.Current().Pair, nil },
		}
	}

	connections := openfiles.Tasks(openfiles.Limit(), shadowFilesPerClient)
	listener, err := listenLimited(c.HTTPAddr, connections)
	if err != nil {
		return fmt.Errorf("--http-addr: %w", err)
	}
	defer listener.Close()
	failed := make(chan error, 2)
	if c.ReportAddr != "" {
		reports, err := listenLimited(c.ReportAddr, service.MetricsConnections)
		if err != nil {
			return fmt.Errorf("--report-addr: %w", err)
		}
		defer func() { _ = report.Close() }()
		go func() { failed <- report.Serve(reports) }()
	}
	go func() {
		if c.HTTPTLSCert != "" {
			failed <- proxy.ServeTLS(listener, "", "")
		} else {
			failed <- proxy.Serve(listener)
		}
	}()
	playing, stopPlaying := context.WithCancel(context.WithoutCancel(ctx))
	defer stopPlaying()
	played := make(chan struct{})
	go func() {
		defer close(played)
		between.Run(playing)
	}()
	logger.Info("clients may come", "address", listener.Addr().String(), "upstream", c.Upstream, "max_connections", connections)

	select {
	case <-ctx.Done():
	case err = <-failed:
	}
	ending, cancel := context.WithTimeout(context.WithoutCancel(ctx), shadowShutdownTimeout)
	defer cancel()
	_ = proxy.Shutdown(ending) // clients that are still there are cut off
	between.Stop()
	select {
	case <-played:
	case <-ending.Done():
		stopPlaying()
		<-played
	}
	return err
}

// printShadowReport prints the number of proxied requests per outcome, and a row for each kind of difference
// between Rucio's and Dapple's responses.
func printShadowReport(w io.Writer, summary shadow.Summary) error {
	rows := tabwriter.NewWriter(w, 0, 0, 2, ' ', 0)
	for _, outcome := range slices.Sorted(maps.Keys(summary.Requests)) {
		fmt.Fprintf(rows, "%s\t%d\n", outcome, summary.Requests[outcome])
	}
	if err := rows.Flush(); err != nil {
		return err
	}
	for i, d := range summary.Differences {
		if i == 0 {
			fmt.Fprintln(rows, "\nCOUNT\tROUTE\tWHAT DIFFERS\tKNOWN BECAUSE")
		}
		fmt.Fprintf(rows, "%d\t%s\t%s\t%s\n", d.Count, d.Route, d.What, d.Known)
	}
	return rows.Flush()
}
