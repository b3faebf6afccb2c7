package console

import (
	"crypto/rand"
	"net/http"
	"strings"

	"github.com/dapple-catalogue/dapple/console/form"
)

// joinPage shows the shell commands that start a new node.
type joinPage struct {
	Export, Serve string
	// Certificate is set if the new node needs a certificate.
	Certificate bool
	// Shortened lists the flags of Serve that may lack a secret.
	Shortened []shortenedFlag
}

// shortenedFlag is a flag from whose URL the cluster removes secrets. Advice tells how to restore them.
type shortenedFlag struct{ Name, Advice string }

const copyUserAdvice = "has a user name or a password, copy their value yourself: it must be the same."

// adviceOnSecrets maps each flag whose URL may have a secret to the end of a sentence about it.
var adviceOnSecrets = map[string]string{
	"--backup-to":     copyUserAdvice,
	"--oidc-issuer":   "has a user name, a password or a query, copy their value yourself: it must be the same.",
	"--otlp-endpoint": "has a user name, a password, a query or a path of its own, add those yourself.",
	"--s3-endpoint":   copyUserAdvice,
}

func shortenedFlags(flags []string) (shortened []shortenedFlag) {
	for _, flag := range flags {
		name, value, _ := strings.Cut(flag, "=")
		if advice, found := adviceOnSecrets[name]; found && strings.Contains(value, "://") {
			shortened = append(shortened, shortenedFlag{name, advice})
		}
	}
	return shortened
}

// addNode creates a join token, and responds with the only page that ever shows it.
func addNode(p *page) error {
	p.Title, p.Section, p.Command = "Add a node", "overview", dappleCommand("cluster", "join")
	status, err := p.clusterStatus()
	if err != nil {
		return err
	}
	addresses, https := status.WhereToJoin()
	if len(addresses) == 0 {
		return refuse(http.StatusServiceUnavailable, "the cluster does not know the address of a member yet; try again")
	}
	token := rand.Text()
	flags, err := p.api().LetNodeIn(p.ctx(), token, form.JoinLifetime)
	if err != nil {
		return err
	}
	if https {
		flags = append(flags, "--http-tls-cert=NAME.pem", "--http-tls-key=NAME-key.pem")
	}
	words := []string{"serve", "--node-id", "NAME", "--data-dir", "DATA_DIR", "--join", strings.Join(addresses, ",")}
	serve := dappleCommand(append(words, flags...)...)
	return p.renderPage("join", joinPage{
		Export: "export DAPPLE_JOIN_TOKEN=" + token, Serve: serve,
		Certificate: strings.Contains(serve, "NAME.pem"), Shortened: shortenedFlags(flags),
	})
}
