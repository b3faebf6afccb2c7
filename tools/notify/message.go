package notify

import (
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/dapple-catalogue/dapple/client"
)

// Message is a notification for a target, such as a message broker or a webhook, in the format of Hermes, Rucio's
// daemon for delivering messages.
type Message struct {
	// Type is the kind of message, such as rule_ok.
	Type string `json:"event_type"`
	// Payload has the fields of the message's type. For an email, it is a Mail.
	Payload any `json:"payload"`
	// Created is the time of the catalogue change that the message reports.
	Created string `json:"created_at"`

	// resume is the position (revision) in the change feed from which reading must resume to produce this message
	// again, if it is not delivered.
	resume uint64
	at     time.Time
}

// UnmarshalJSON decodes an undelivered message that the notifier has saved in its state file for a later retry.
func (m *Message) UnmarshalJSON(text []byte) (err error) {
	type fields Message
	if err = json.Unmarshal(text, (*fields)(m)); err == nil {
		m.at, err = time.Parse(timeLayout, m.Created)
	}
	return err
}

// timeLayout is Rucio's format for times in messages, in UTC.
const timeLayout = "2006-01-02 15:04:05.000000"

func timeText(t time.Time) string { return t.UTC().Format(timeLayout) }

// apiTime converts a time from the API's format to that of messages. It returns nil if the value is not a time.
func apiTime(value any) any {
	text, _ := value.(string)
	t, err := time.Parse(time.RFC1123, text)
	if err != nil {
		return nil
	}
	return timeText(t)
}

// emit queues a message. kind is its type as Rucio's tables name it, such as CREATE_DTS.
type emit func(kind string, payload any) error

// writer turns events of the change feed into messages.
type writer interface {
	// eventKinds returns the kinds of events that the writer needs, for client.ChangeQuery.Kinds.
	eventKinds() string
	// writeMessages emits the messages of an event. It may collect several events for one message, and returns
	// settled == false until that message is emitted. If it fails, it is called again for the same event.
	writeMessages(ctx context.Context, e *client.Change, emit emit) (settled bool, err error)
}

func newMessage(e *client.Change, kind string, payload any, resume uint64) *Message {
	return &Message{Type: strings.ToLower(kind), Payload: payload, Created: timeText(e.Time), resume: resume, at: e.Time}
}
