package notify

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/mail"
	"strconv"
	"time"

	gomail "github.com/wneessen/go-mail"
)

// Mail is the payload of an email message.
type Mail struct {
	To      []string `json:"to"`
	Subject string   `json:"subject"`
	Body    string   `json:"body"`
}

// Mailer sends mail through an SMTP server.
type Mailer struct {
	from     string
	client   *gomail.Client
	open     bool
	accepted *acceptedDomains
}

// NewMailer returns a Mailer that sends notifications through the server at an smtp, smtp+starttls or smtps URL.
// from is the sender's address.
func NewMailer(a Address, from string) (*Mailer, error) {
	if err := a.checkURL("smtp", "smtp+starttls", "smtps"); err != nil {
		return nil, err
	}
	if _, err := mail.ParseAddress(from); err != nil {
		return nil, fmt.Errorf("%w: the sender %q is not a mail address", ErrConfig, from)
	}
	port, policy, login := "25", gomail.NoTLS, gomail.SMTPAuthPlainNoEnc
	options := []gomail.Option{gomail.WithTimeout(cmp.Or(a.Timeout, sendTimeout)), gomail.WithTLSConfig(a.tlsConfig())}
	switch a.URL.Scheme {
	case "smtp+starttls":
		port, policy, login = "587", gomail.TLSMandatory, gomail.SMTPAuthAutoDiscover
	case "smtps":
		port, login = "465", gomail.SMTPAuthAutoDiscover
		options = append(options, gomail.WithSSL())
	}
	number, err := strconv.Atoi(cmp.Or(a.URL.Port(), port))
	if err != nil {
		return nil, fmt.Errorf("%w: %s: %w", ErrConfig, a.URL.Host, err)
	}
	options = append(options, gomail.WithPort(number), gomail.WithTLSPolicy(policy))
	if a.User != "" {
		options = append(options, gomail.WithSMTPAuth(login), gomail.WithUsername(a.User), gomail.WithPassword(a.Password))
	}
	client, err := gomail.NewClient(a.URL.Hostname(), options...)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrConfig, err)
	}
	return &Mailer{from: from, client: client, accepted: &acceptedDomains{map[string]time.Time{}}}, nil
}

// Name returns "mail".
func (m *Mailer) Name() string { return "mail" }

// Close ends the connection.
func (m *Mailer) Close() {
	if m.open {
		_ = m.client.Close()
		m.open = false
	}
}

// Send sends mails one after the other, and then closes the connection.
func (m *Mailer) Send(ctx context.Context, messages []Message) (taken int, err error) {
	defer m.Close()
	for i := range messages {
		letter, err := m.composeMail(&messages[i])
		if err != nil {
			return i, &Refusal{Reason: err.Error(), Final: true}
		}
		if !m.open {
			if err := m.client.DialWithContext(ctx); err != nil {
				return i, err
			}
			m.open = true
		}
		if err := m.client.Send(letter); err != nil && !letter.IsDelivered() {
			return i, m.classifyError(err, domainOf(letter))
		}
		m.accepted.at[domainOf(letter)] = time.Now()
		if ctx.Err() != nil {
			return i + 1, ctx.Err()
		}
	}
	return len(messages), nil
}

func (m *Mailer) composeMail(message *Message) (*gomail.Msg, error) {
	var content Mail
	text, err := json.Marshal(message.Payload) // convert through JSON: a payload restored from disk is a map, not a Mail
	if err == nil {
		err = json.Unmarshal(text, &content)
	}
	letter := gomail.NewMsg()
	letter.SetDateWithValue(message.at)
	letter.SetMessageID()
	letter.SetGenHeader("Auto-Submitted", "auto-generated") // no automatic replies
	letter.Subject(content.Subject)
	letter.SetBodyString(gomail.TypeTextPlain, content.Body)
	return letter, errors.Join(err, letter.From(m.from), letter.To(content.To...))
}
