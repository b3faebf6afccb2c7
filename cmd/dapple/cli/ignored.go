package cli

import (
	"context"
	"slices"
	"sync"

	"github.com/dapple-catalogue/dapple/client"
)

// warningsPerKey bounds the warnings about one key, because a bulk command or a service may repeat its request for ever.
const warningsPerKey = 10

// keptRemedies says how to change a value that a registration has kept. It is never modified.
var keptRemedies = map[string]string{
	"pfn":       "keep the stored file at the URL that dapple replica list shows, or move the replica by sending its 'state' and the new 'path' to PUT /replicas",
	"state":     "if the stored file is complete, change the state with dapple replica state",
	"meta":      "change the metadata with dapple did meta",
	"tombstone": "change it with PUT /replicas/tombstone",
}

// describingKeys are in every export of RSEs, and are not settings. An import of that export must not warn of them. The
// list is never modified.
var describingKeys = []string{"id", "rse", "vo", "created_at", "updated_at", "credentials"}

// WarnOfIgnored returns a function for client.Config.OnIgnored that passes each different warning to warn.
func WarnOfIgnored(warn func(text string)) func(context.Context, client.Ignored) {
	var mu sync.Mutex
	shown := map[string][]string{}

	return func(_ context.Context, ignored client.Ignored) {
		if ignored.Path == "/import" && slices.Contains(describingKeys, ignored.Key) {
			return
		}

		text := ignored.String()
		if remedy := keptRemedies[ignored.Key]; remedy != "" && ignored.Path == "/replicas" {
			text += ": " + remedy
		}

		mu.Lock()
		defer mu.Unlock()
		earlier := shown[ignored.Key]
		if len(earlier) > warningsPerKey || slices.Contains(earlier, text) {
			return
		}

		shown[ignored.Key] = append(earlier, text)
		if len(earlier) == warningsPerKey {
			text = "further values of '" + ignored.Key + "' had no effect, and are not listed"
		}
		warn(text)
	}
}

// warnOfIgnored is WarnOfIgnored for standard error.
func (s *Streams) warnOfIgnored() func(context.Context, client.Ignored) {
	return WarnOfIgnored(func(text string) { s.PrintWarnings([]string{text}) })
}
