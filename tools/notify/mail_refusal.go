package notify

import (
	"errors"
	"regexp"
	"slices"
	"strings"
	"time"

	gomail "github.com/wneessen/go-mail"
)

var (
	// enhancedStatus finds an enhanced status code (RFC 3463), such as 5.1.1, after the three-digit code of an SMTP
	// reply. Some servers send one without announcing that extension.
	enhancedStatus = regexp.MustCompile(`\b[45]\d\d[ -]"?[45]\.(\d{1,3}\.\d{1,3})\b`)
	// addresses matches mail addresses, which are removed from an SMTP reply before it is searched for words that
	// blame the sender or the recipient.
	addresses = regexp.MustCompile(`\S+@\S+`)
	// senderWords and recipientWords show whether a reply without an RFC 3463 status blames the sender or the recipient.
	senderWords    = regexp.MustCompile(`(?i)sender|relay|authenticat|client host|helo|ehlo|\bspf\b|dmarc|blocklist|blacklist`)
	recipientWords = regexp.MustCompile(`(?i)(unknown|no such|invalid) (user|recipient|mailbox)|user unknown|unrouteable address`)
)

// provenFor is the time for which, after the SMTP server has accepted a mail, the mailer assumes that the server
// accepts the sender and relays to that recipient's domain. This helps to decide whether a refusal is the fault of
// the sender or of the recipient.
const provenFor = time.Minute

// acceptedDomains says for each domain of recipients when the server last accepted a mail.
type acceptedDomains struct{ at map[string]time.Time }

// classifyError turns an SMTP error into a Refusal that says whether the recipient, the mail or the sender is
// at fault. It returns a failure of the server unchanged. Servers often report a fault of the sender only in
// the reply to the recipient.
func (m *Mailer) classifyError(err error, domain string) error {
	failed, ok := errors.AsType[*gomail.SendError](err)
	if !ok {
		return err
	}
	code, atRecipient := failed.ErrorCode(), failed.Reason == gomail.ErrSMTPRcptTo
	atData := slices.Contains([]gomail.SendErrReason{gomail.ErrSMTPData, gomail.ErrSMTPDataClose, gomail.ErrWriteContent}, failed.Reason)
	// Only some replies are about this mail. For example, 421 means that the server is closing the connection.
	if aboutMail := atRecipient && code > 421 || atData && code >= 500; !aboutMail {
		return err
	}
	refusal, status := &Refusal{Reason: failed.Error()}, ""
	if found := enhancedStatus.FindStringSubmatch(refusal.Reason); found != nil {
		status = found[1]
	}
	words := addresses.ReplaceAllString(refusal.Reason, "")
	ofRecipient := isOfRecipient(status)
	ofSender := status == "1.7" || status == "1.8" || senderWords.MatchString(words) && (!ofRecipient || strings.Contains(strings.ToLower(words), "sender"))
	switch {
	case ofSender:
		refusal.Keep = true
	case code < 500:
		refusal.Later, refusal.Keep = true, status != "" && !ofRecipient
	case ofRecipient:
		refusal.Final = true
	case status != "":
		// Keep the mail queued for a retry, unless the server's RFC 3463 status code blames its content (X.6.Y) or
		// its size (X.3.4).
		refusal.Keep = !strings.HasPrefix(status, "6.") && status != "3.4"
	default:
		refusal.Keep = !recipientWords.MatchString(words) && time.Since(m.accepted.at[domain]) > provenFor
	}
	return refusal
}

// isOfRecipient reports whether an SMTP status code (RFC 3463) blames the recipient's address or mailbox. status
// lacks the code's first number: it is "1.1" for 5.1.1.
func isOfRecipient(status string) bool {
	return slices.Contains([]string{"1.1", "1.2", "1.3", "1.6", "1.10"}, status) || strings.HasPrefix(status, "2.")
}

// domainOf returns the domain of the recipient of a mail.
func domainOf(letter *gomail.Msg) (domain string) {
	for _, to := range letter.GetTo() {
		domain = strings.ToLower(to.Address[strings.LastIndexByte(to.Address, '@')+1:])
	}
	return domain
}
