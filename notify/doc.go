// Package notify tells other systems what happens to a catalogue: it follows the change feed, and sends the
// messages that Rucio's Hermes sends to a webhook, a STOMP broker, and by mail.
//
// It uses only the API, through package client. Each target has its own cursor in the feed, so that one that
// is down holds up no other.
//
// Start with run.go. follow.go reads the feed, the files named after events make messages of them, and
// sender.go delivers them to a target.
package notify
