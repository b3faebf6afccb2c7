package rucio

import (
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/dapple-catalogue/dapple/catalogue/query"
)

// appendKeepers appends the field "keepers" to the open JSON object of a file.
func appendKeepers(b []byte, k *query.Keepers) []byte {
	b = append(b, `, "keepers": {"rules": [`...)
	for i := range k.Rules {
		b = appendKeepingRule(AppendComma(b, i), &k.Rules[i])
	}
	b = append(b, `], "originals": {`...)
	for i, original := range k.Originals {
		b = AppendJSONString(AppendComma(b, i), original.RSE)
		b = AppendJSONString(append(b, ": "...), original.Account)
	}
	b = append(b, '}')
	if k.OutlivesRules {
		b = append(b, `, "outlives_rules": true`...)
	}
	return append(b, '}')
}

func appendKeepingRule(b []byte, r *query.KeepingRule) []byte {
	b = AppendJSONString(append(b, `{"id": `...), r.ID)
	b = AppendJSONString(append(b, `, "account": `...), r.Account)
	b = AppendJSONString(append(b, `, "state": `...), r.State.String())
	b = strconv.AppendUint(append(b, `, "copies": `...), uint64(r.Copies), 10)
	b = append(b, `, "rses": [`...)
	for i, name := range r.RSEs {
		b = AppendJSONString(AppendComma(b, i), name)
	}
	b = strconv.AppendBool(append(b, `], "trusted": `...), r.Trusted)
	if r.Until == 0 {
		return append(b, `, "until": null}`...)
	}
	return append(AppendJSONTime(append(b, `, "until": `...), r.Until), '}')
}

// The numbers of the fields in the messages of docs/reference/replicas.proto that describe keepers.
const (
	fileKeepers                                                                  = 10
	keepersRule, keepersOriginal, keepersOutlivesRules                           = 1, 2, 3
	ruleID, ruleAccount, ruleState, ruleCopies, ruleRSE, ruleTrusted, ruleExpiry = 1, 2, 3, 4, 5, 6, 7
	originalRSE, originalAccount                                                 = 1, 2
)

// encodeKeepers appends the field keepers to the Protocol Buffers message of a file. It appends the field even if it
// is empty, so that clients can tell a file without keepers from a response without the field.
func encodeKeepers(file []byte, k *query.Keepers) []byte {
	var m, part []byte
	for i := range k.Rules {
		r := &k.Rules[i]
		part = appendText(appendText(appendText(part[:0], ruleID, r.ID), ruleAccount, r.Account), ruleState, r.State.String())
		part = appendNumber(part, ruleCopies, uint64(r.Copies))
		for _, name := range r.RSEs {
			part = appendText(part, ruleRSE, name)
		}
		part = appendNumber(part, ruleTrusted, protowire.EncodeBool(r.Trusted))
		part = appendNumber(part, ruleExpiry, uint64(max(r.Until, 0)))
		m = appendText(m, keepersRule, part)
	}
	for _, original := range k.Originals {
		part = appendText(appendText(part[:0], originalRSE, original.RSE), originalAccount, original.Account)
		m = appendText(m, keepersOriginal, part)
	}
	m = appendNumber(m, keepersOutlivesRules, protowire.EncodeBool(k.OutlivesRules))
	return protowire.AppendBytes(protowire.AppendTag(file, fileKeepers, protowire.BytesType), m)
}
