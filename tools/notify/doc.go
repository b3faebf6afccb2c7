// Package notify reports the changes of a catalogue to other systems. It follows the change feed, and sends the
// messages of Rucio's Hermes to a webhook, to a STOMP broker, and by mail.
//
// It uses only the API, through package client. Each target has its own cursor in the feed, so a target that is
// down delays no other.
//
// Start with notifier.go. follow_feed.go reads the feed, the files *_messages.go turn events into messages, and
// send_and_retry.go delivers them to a target.
package notify
